package io.quorate.e2e.javaclient;

import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.util.stream.Collectors.joining;

import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Processes;
import io.quorate.testing.TcpProxy;
import io.quorate.testing.Wait;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A client with default settings, which reaches each of three members through its own proxy. */
final class ProxiedClient implements AutoCloseable {
    static final String PASSWORD = "secret";

    /** How the client's configuration names the members. */
    enum Naming {
        THREE_ENDPOINTS,
        ONE_HOST_NAME,
        LOAD_BALANCER
    }

    private final Naming naming;
    private final Map<Member, TcpProxy> proxies = new LinkedHashMap<>();
    private final Client client;
    private Process loadBalancer;
    private volatile boolean cutOff;
    private volatile long reconnectedNanos = System.nanoTime();

    ProxiedClient(Naming naming, List<Member> members) throws IOException {
        this.naming = naming;
        int port = Member.freePort();
        for (Member member : members) {
            var address = ClusterHostResolver.ADDRESSES.get(proxies.size());
            proxies.put(member, new TcpProxy(address, port, member.clientPort()));
        }
        String all = proxies.values().stream().map(TcpProxy::endpoint).collect(joining(","));
        this.client =
                switch (naming) {
                    case THREE_ENDPOINTS -> connect(all.split(","));
                    case ONE_HOST_NAME -> connect(ClusterHostResolver.HOST + ":" + port);
                    case LOAD_BALANCER -> connect(startLoadBalancer(all));
                };
    }

    /** Returns a client with default settings and the credentials of root. */
    static Client connect(String... endpoints) {
        return Client.connect(
                ClientConfig.builder().endpoints(endpoints).credentials("root", PASSWORD).build());
    }

    /** Starts etcd's gateway, which distributes connections round-robin. Returns its endpoint. */
    private String startLoadBalancer(String endpoints) throws IOException {
        int port = Member.freePort();
        var builder = new ProcessBuilder(Binaries.etcd37().toString(), "gateway", "start");
        builder.command().add("--listen-addr=127.0.0.1:" + port);
        builder.command().add("--endpoints=" + endpoints);
        // By default, it avoids an endpoint for a minute after one refused connection.
        builder.command().add("--retry-delay=100ms");
        loadBalancer = builder.redirectError(ProcessBuilder.Redirect.DISCARD).start();
        assertTrue(Wait.listensInTime(loadBalancer, port), "etcd's gateway did not start");
        return "127.0.0.1:" + port;
    }

    Client client() {
        return client;
    }

    TcpProxy proxy(Member member) {
        return proxies.get(member);
    }

    List<TcpProxy> proxies() {
        return List.copyOf(proxies.values());
    }

    /** Records whether this client is cut off from all members. */
    void setCutOff(boolean value) {
        reconnectedNanos = System.nanoTime();
        cutOff = value;
    }

    /** Returns whether work that began at this {@link System#nanoTime} has a reason to fail. */
    boolean wasCutOffSince(long startNanos) {
        return cutOff || reconnectedNanos - startNanos > 0;
    }

    @Override
    public String toString() {
        return naming.name();
    }

    @Override
    public void close() {
        client.close();
        if (loadBalancer != null) Processes.kill(loadBalancer);
        proxies.values().forEach(TcpProxy::close);
    }
}
