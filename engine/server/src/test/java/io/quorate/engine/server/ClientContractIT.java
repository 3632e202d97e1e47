package io.quorate.engine.server;

import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER_TOKEN;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_URLS;
import static io.quorate.engine.settings.SecuritySettings.AUTH_TOKEN_TTL;
import static io.quorate.engine.settings.SecuritySettings.BCRYPT_COST;

import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.contract.ClientContract;
import io.quorate.api.client.contract.CoordinationContract;
import io.quorate.api.client.contract.KeyValueContract;
import io.quorate.api.client.contract.LoadContract;
import io.quorate.api.client.contract.OperationsContract;
import io.quorate.api.client.contract.TestServer;
import io.quorate.api.client.internal.Clients;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.http.grpc.server.InProcessChannel;

import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** Runs the contracts of the Java client against a member in this process. */
final class ClientContractIT {
    @Nested
    final class SocketBasics extends ClientContract {
        SocketBasics() throws IOException {
            super(new Member(false));
        }
    }

    @Nested
    @Tag("ci")
    final class InProcessBasics extends ClientContract {
        InProcessBasics() throws IOException {
            super(new Member(true));
        }
    }

    @Nested
    @Tag("ci")
    final class SocketKeyValues extends KeyValueContract {
        SocketKeyValues() throws IOException {
            super(new Member(false));
        }
    }

    @Nested
    @Tag("ci")
    final class InProcessKeyValues extends KeyValueContract {
        InProcessKeyValues() throws IOException {
            super(new Member(true));
        }
    }

    @Nested
    @Tag("ci")
    final class SocketLoad extends LoadContract {
        SocketLoad() throws IOException {
            super(new Member(false));
        }
    }

    @Nested
    @Tag("ci")
    final class InProcessLoad extends LoadContract {
        InProcessLoad() throws IOException {
            super(new Member(true));
        }
    }

    @Nested
    final class InProcessOperations extends OperationsContract {
        InProcessOperations() throws IOException {
            super(new Member(true));
        }
    }

    @Nested
    final class SocketCoordination extends CoordinationContract {
        SocketCoordination() throws IOException {
            super(new Member(false));
        }
    }

    @Nested
    @Tag("ci")
    final class InProcessCoordination extends CoordinationContract {
        InProcessCoordination() throws IOException {
            super(new Member(true));
        }
    }

    private static final class Member implements TestServer {
        private final boolean inProcess;
        private final int port = FreePorts.next();
        private volatile EtcdServer server;

        Member(boolean inProcess) throws IOException {
            this.inProcess = inProcess;
        }

        @Override
        public void start(Path dataDirectory, String clusterToken) throws Exception {
            stop();
            server =
                    EtcdServer.start(
                            TestConfigs.withShortTimeouts(
                                            TestConfigs.singleMember(dataDirectory, "memory"))
                                    .with(LISTEN_CLIENT_URLS, "http://127.0.0.1:" + port)
                                    .with(INITIAL_CLUSTER_TOKEN, clusterToken)
                                    .with(AUTH_TOKEN_TTL, 1)
                                    .with(BCRYPT_COST, 4));
            server.ready().get();
        }

        @Override
        public int port() {
            return port;
        }

        @Override
        public Client connect(ClientConfig.Builder config) {
            if (!inProcess) return TestServer.super.connect(config);
            var channel =
                    new InProcessChannel(
                            () -> server.channel().server().get(), () -> false, Optional::empty);
            return Clients.over(new RpcClient(config.build(), channel));
        }

        @Override
        public void stop() {
            if (server == null) return;
            // A graceful stop would wait for the streams of the clients.
            server.node().fail(new IllegalStateException("stopped by the test"));
            server.close();
        }
    }
}
