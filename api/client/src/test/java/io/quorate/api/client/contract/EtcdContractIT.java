package io.quorate.api.client.contract;

import io.quorate.api.client.Client;

import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ServerSocket;
import java.nio.file.Path;

/** Runs the contracts against the etcd that {@code .ci/install-tools} has built. */
@Tag("ci")
final class EtcdContractIT {
    private static final Path TOOLS = Path.of(System.getenv("HOME"), ".cache/quorate/etcd-3.7.5");

    @Nested
    final class Basics extends ClientContract {
        Basics() {
            super(new Etcd());
        }
    }

    private static final class Etcd implements TestServer {
        private final int port = freePort();
        private final String peerUrl = "http://127.0.0.1:" + freePort();
        private Process process;

        private static int freePort() {
            try (var socket = new ServerSocket(0)) {
                return socket.getLocalPort();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void start(Path dataDirectory, String clusterToken) throws IOException {
            stop();
            String clientUrl = "http://127.0.0.1:" + port;
            process =
                    new ProcessBuilder(
                                    TOOLS.resolve("etcd").toString(),
                                    "--data-dir=" + dataDirectory,
                                    "--listen-client-urls=" + clientUrl,
                                    "--advertise-client-urls=" + clientUrl,
                                    "--listen-peer-urls=" + peerUrl,
                                    "--initial-advertise-peer-urls=" + peerUrl,
                                    "--initial-cluster=default=" + peerUrl,
                                    "--initial-cluster-token=" + clusterToken,
                                    "--auth-token-ttl=1",
                                    "--bcrypt-cost=4")
                            .redirectErrorStream(true)
                            .redirectOutput(Path.of(dataDirectory + ".log").toFile())
                            .start();
            try (Client client = connect(ContractBase.config())) {
                client.kv().get("ready");
            }
        }

        @Override
        public int port() {
            return port;
        }

        @Override
        public void stop() {
            if (process != null) process.destroyForcibly().onExit().join();
        }
    }
}
