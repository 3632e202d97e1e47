package io.quorate.proxy;

import static io.quorate.engine.settings.FeatureSettings.WATCH_PROGRESS_NOTIFY_INTERVAL;
import static io.quorate.engine.settings.SecuritySettings.BCRYPT_COST;

import io.grpc.ServerServiceDefinition;
import io.helidon.webserver.http.HttpRouting;
import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.internal.Clients;
import io.quorate.api.client.rpc.ClientPolicy;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.grpc.server.GrpcServerSettings;
import io.quorate.api.http.server.HttpListener;
import io.quorate.api.http.server.http2.GrpcEndpoint;
import io.quorate.engine.auth.AuthenticationPlugins;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.service.pipeline.Pipeline;
import io.quorate.engine.service.policy.RequestPolicies;
import io.quorate.engine.service.v3.V3Services;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.state.command.Command;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A member for a proxy to connect to. It can have several {@link ClientListener}s, each of which a
 * test can close to simulate the failure of one member of a cluster.
 */
public final class UpstreamMember extends TestMember {
    private final List<ServerServiceDefinition> services;
    private final List<ClientListener> listeners = new ArrayList<>();

    public UpstreamMember() {
        awaitReady();
        startTicks();
        services =
                V3Services.create(
                        node.api(),
                        new Pipeline(node.api(), RequestPolicies.NONE),
                        Configuration.DEFAULT
                                .with(WATCH_PROGRESS_NOTIFY_INTERVAL, "100ms")
                                .with(BCRYPT_COST, 4),
                        Optional.empty(),
                        Optional.empty(),
                        metrics);
    }

    /** Returns the number of RPCs of this method that the member has received. */
    public double startedRpcCount(String method) {
        return metricsText()
                .lines()
                .filter(line -> line.startsWith("grpc_server_started_total{"))
                .filter(line -> line.contains("\"" + method + "\""))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.indexOf(' '))))
                .sum();
    }

    /** Returns the current number of watches on the member. */
    public int watcherCount() {
        return node.state().watches().watcherCount();
    }

    /** Returns the current number of watch streams on the member. */
    int watchStreamCount() {
        return node.state().watches().openStreamCount();
    }

    /** Sets the authentication plugins, and the protocol version that they need. */
    void delegateTo(AuthenticationPlugins plugins) {
        node.auth().tokens().delegateTo(plugins);
        node.kv().propose(new Command.ClusterVersion("3.7.0", OptionalInt.of(3))).join();
    }

    public long revision() {
        return node.state().revision();
    }

    public ClientListener openListener() {
        ClientListener listener = new ClientListener(services);
        listeners.add(listener);
        return listener;
    }

    public static Client connectClient(String... endpoints) {
        return Clients.over(connectTransport(endpoints));
    }

    /** Behaves like etcd's Go client, which is the usual client of a proxy. */
    static RpcClient connectTransport(String... endpoints) {
        Duration timeout = Duration.ofMinutes(1);
        return new RpcClient(
                ClientConfig.builder()
                        .endpoints(endpoints)
                        .connectTimeout(timeout)
                        .callTimeout(timeout)
                        .build(),
                ClientPolicy.TOOL);
    }

    @Override
    public void close() {
        listeners.forEach(ClientListener::close);
        super.close();
        assertNoFailure();
    }

    /** A client endpoint of the member. */
    public static final class ClientListener implements AutoCloseable {
        private final AtomicReference<GrpcEndpoint> grpcEndpoint = new AtomicReference<>();
        private final HttpListener listener;

        private ClientListener(List<ServerServiceDefinition> services) {
            listener =
                    HttpListener.start(
                            MemberUrl.parse("http://127.0.0.1:0"),
                            HttpRouting.builder()
                                    .get(
                                            "/metrics",
                                            (request, response) ->
                                                    response.send("member_metric 1\n")),
                            Optional.empty(),
                            false,
                            serverBuilder ->
                                    grpcEndpoint.set(
                                            GrpcEndpoint.install(
                                                    serverBuilder,
                                                    services,
                                                    GrpcServerSettings.DEFAULTS)));
        }

        public String endpoint() {
            return listener.boundUrl().text();
        }

        int connectionCount() {
            return grpcEndpoint.get().connectionCount();
        }

        /** Simulates a crash: closes all connections immediately and refuses new ones. */
        @Override
        public void close() {
            grpcEndpoint.get().close();
            listener.close();
        }
    }
}
