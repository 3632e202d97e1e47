package io.quorate.e2e.javaclient;

import static io.quorate.e2e.javaclient.LockWorkload.TTL;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.proto.StatusResponse;
import io.quorate.e2e.framework.FaultInjectingCluster;
import io.quorate.e2e.framework.Member;
import io.quorate.testing.TcpProxy;
import io.quorate.testing.Wait;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/**
 * Injects one fault at a time. A fault lasts for at least a lease's TTL, and until every activity
 * has succeeded after that time. The clients must therefore recover while it lasts.
 */
final class FaultSchedule {
    enum MemberFault {
        FREEZE,
        ISOLATE,
        KILL,
        DELAY_RESPONSES,
        DROP_RESPONSES
    }

    private final FaultInjectingCluster cluster;
    private final boolean isEtcd;
    private final List<ProxiedClient> clients;
    private final WorkloadRunner runner;
    private final Random random;

    FaultSchedule(
            FaultInjectingCluster cluster,
            boolean isEtcd,
            List<ProxiedClient> clients,
            WorkloadRunner runner,
            long seed) {
        this.cluster = cluster;
        this.isEtcd = isEtcd;
        this.clients = clients;
        this.runner = runner;
        this.random = new Random(seed);
    }

    void injectRandomFault() throws InterruptedException {
        MemberFault[] faults = MemberFault.values();
        int choice = random.nextInt(faults.length + 1);
        if (choice == faults.length) cutOffClient();
        else inject(faults[choice], random.nextBoolean(), random.nextBoolean());
    }

    /**
     * Makes one member bad.
     *
     * @param pinned whether all streams of all clients are moved to that member first
     */
    void inject(MemberFault fault, boolean onLeader, boolean pinned) {
        Member member = awaitHealthyCluster(onLeader);
        if (pinned) pinClientsTo(member);
        List<TcpProxy> proxies = clients.stream().map(client -> client.proxy(member)).toList();
        Duration delay = Duration.ofMillis(random.nextInt(200, 1500));
        System.out.printf(
                "%s %s (leader: %b, pinned: %b)%n", fault, member.name(), onLeader, pinned);
        switch (fault) {
            case FREEZE -> member.pause();
            case ISOLATE -> cluster.network().isolate(member);
            case KILL -> member.kill();
            case DELAY_RESPONSES -> proxies.forEach(proxy -> proxy.responses().delay(delay));
            case DROP_RESPONSES -> proxies.forEach(proxy -> proxy.responses().drop());
        }
        System.out.println("  longest stalls in ms: " + runner.awaitProgress(TTL));
        switch (fault) {
            case FREEZE -> unfreeze(member, onLeader);
            case ISOLATE -> cluster.network().heal();
            case KILL -> member.start();
            case DELAY_RESPONSES ->
                    proxies.forEach(proxy -> proxy.responses().delay(Duration.ZERO));
            case DROP_RESPONSES -> {
                proxies.forEach(proxy -> proxy.responses().heal());
                proxies.forEach(TcpProxy::resetConnections);
            }
        }
        runner.awaitProgress(Duration.ZERO);
    }

    /**
     * A resumed leader of etcd can revoke leases that the new leader has renewed, which no client
     * can foresee (https://github.com/etcd-io/etcd/issues/15247). It is restarted instead.
     */
    private void unfreeze(Member member, boolean wasLeader) {
        if (isEtcd && wasLeader) {
            member.kill();
            member.start();
        } else {
            member.resume();
        }
    }

    /**
     * Makes a client lose its leases after a late response. The client sends a renewal within the
     * first 3.4 s, so its leases expire by 13.4 s. The response arrives at 5.5 s. A client that
     * counted the TTL from there would believe in its locks until 15.5 s.
     */
    void cutOffClient() throws InterruptedException {
        awaitHealthyCluster(true);
        ProxiedClient client = clients.get(random.nextInt(clients.size()));
        System.out.println("CUT_OFF " + client);
        client.setCutOff(true);
        client.proxies().forEach(proxy -> proxy.responses().block());
        Thread.sleep(3400);
        client.proxies().forEach(proxy -> proxy.requests().block());
        Thread.sleep(2100);
        client.proxies().forEach(proxy -> proxy.responses().heal());
        System.out.println("  longest stalls in ms: " + runner.awaitProgress(TTL));
        client.proxies().forEach(proxy -> proxy.requests().heal());
        client.setCutOff(false);
        runner.awaitProgress(Duration.ZERO);
    }

    /** Closes the routes to the other members for a random part of the interval of renewals. */
    private void pinClientsTo(Member member) {
        List<TcpProxy> others =
                clients.stream()
                        .flatMap(c -> c.proxies().stream().filter(p -> p != c.proxy(member)))
                        .toList();
        others.forEach(TcpProxy::refuse);
        others.forEach(TcpProxy::resetConnections);
        runner.awaitProgress(Duration.ofMillis(random.nextLong(TTL.toMillis() / 3)));
        others.forEach(TcpProxy::listen);
    }

    /** Waits until every member serves linearizable reads, and returns the leader or a follower. */
    private Member awaitHealthyCluster(boolean leader) {
        int choice = random.nextInt(2);
        return Wait.value(
                () -> {
                    var found = cluster.members().stream().filter(m -> leads(m) == leader).toList();
                    return found.size() == (leader ? 1 : 2)
                            ? Optional.of(found.get(choice % found.size()))
                            : Optional.empty();
                },
                () -> ": one leader");
    }

    private static boolean leads(Member member) {
        try (Client client = ProxiedClient.connect(member.endpoint())) {
            Wait.retry(StatusRuntimeException.class, () -> client.kv().get("health"));
            StatusResponse status = client.maintenance().status();
            return status.getLeader() == status.getHeader().getMemberId();
        }
    }
}
