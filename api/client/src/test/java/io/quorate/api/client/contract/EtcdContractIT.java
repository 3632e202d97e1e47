package io.quorate.api.client.contract;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.api.client.Client;
import io.quorate.api.client.FencedLock;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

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

    @Nested
    final class KeyValues extends KeyValueContract {
        KeyValues() {
            super(new Etcd());
        }
    }

    @Nested
    final class Coordination extends CoordinationContract {
        Coordination() {
            super(new Etcd());
        }

        /** etcd's {@code etcdctl lock} is Go's {@code concurrency.Mutex}. */
        @Test
        void lockAndTheMutexOfGoExcludeEachOther() throws Exception {
            FencedLock first = client.lock(name);
            // The second key of one lease has a suffix.
            var second = forkWaiter(() -> client.lock(name));
            first.close();
            FencedLock held = second.get();
            String endpoints = "--endpoints=" + client.endpoints().getFirst();
            Process go =
                    new ProcessBuilder(TOOLS.resolve("etcdctl").toString(), endpoints, "lock", name)
                            .start();
            closeLater(go::destroyForcibly);
            KeyValue key = awaitQueue(2).getLast();
            assertFalse(
                    Wait.holdsWithin(
                            Duration.ofMillis(500), () -> go.getInputStream().available() > 0));

            held.close();

            assertEquals(key.getKey().toStringUtf8(), go.inputReader().readLine());
            assertEquals(Optional.empty(), client.tryLock(name, Duration.ofMillis(100)));
            go.destroy();
            client.lock(name).close();
        }
    }

    @Nested
    final class Load extends LoadContract {
        Load() {
            super(new Etcd());
        }
    }

    @Nested
    final class Operations extends OperationsContract {
        Operations() {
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
