package io.quorate.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.engine.node.Node;
import io.quorate.server.config.ConfigLoader;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;

/** Runs members without client ports, on the only backend and transport among the dependencies. */
class QuorateServerIT {
    private static final ClientConfig CLIENT =
            ClientConfig.builder()
                    .connectTimeout(Duration.ofMinutes(1))
                    .callTimeout(Duration.ofMinutes(1))
                    .build();

    /** Below the ephemeral range, and those of the tests of other modules. */
    private static int nextPort = 9200;

    @TempDir Path directory;
    private final List<String> peerUrls =
            Stream.generate(QuorateServerIT::freeUrl).limit(3).toList();
    private final List<QuorateServer> servers = new ArrayList<>();

    @AfterEach
    void closeServers() {
        servers.forEach(QuorateServer::closeWithoutLeadershipTransfer);
    }

    @Test
    void builderRestartsMemberWithItsData() {
        QuorateServer.Builder builder = member(0);
        QuorateServer first = start(builder);
        put(first, "value");
        first.ready().join();
        assertTrue(first.isServing() && first.leadership().isLeader());

        first.close();

        assertTrue(first.terminated().isDone());
        assertFalse(first.isServing() || first.leadership().isLeader());
        assertEquals("value", get(start(builder)));
    }

    @Test
    void flagsOverrideConfigFile() throws IOException {
        Path password = Files.writeString(directory.resolve("password"), "secret");
        Path file =
                Files.writeString(
                        directory.resolve("etcd.yml"),
                        "name: other\nroot-password-file: " + password);
        QuorateServer server = start(member(0).configFile(file));

        assertFails(StatusRuntimeException.class, "user name is empty", () -> put(server, "value"));
        try (Client root =
                server.client(CLIENT.toBuilder().credentials("root", "secret").build())) {
            var listed = root.cluster().list(true).getMembers(0);
            assertEquals("m0", listed.getName());
            assertEquals(List.of(), listed.getClientURLsList());
        }
    }

    @ParameterizedTest
    @CsvSource({
        "--data-dri=x, did you mean --data-dir",
        "--snapshot-count=many, invalid value",
        "--election-timeout=1, --election-timeout",
        "--config-file=missing.yml, missing.yml",
        "--help, not a setting",
        "--crypto-plugin=fips, providers of its application",
        "name=a, not a valid flag"
    })
    void invalidFlagIsRejectedBeforeAnythingIsWritten(String flag, String message) {
        assertFails(IllegalArgumentException.class, message, () -> start(member(0).flags(flag)));
        assertFalse(Files.exists(directory.resolve("m0")));
    }

    @ParameterizedTest
    @CsvSource({
        "--storage-state=file, quorate-backends-file",
        "--transport=tcp, quorate-transports-tcp",
        "--enable-v2, quorate-engine-v2",
        "--enable-distributed-tracing, quorate-engine-tracing"
    })
    void missingProviderNamesItsArtifact(String flag, String artifact) {
        assertFails(IllegalStateException.class, artifact, () -> start(member(0).flags(flag)));
    }

    @Test
    void blockedCallbacksDelayNeitherRequestsNorClose() {
        var released = new CompletableFuture<Void>();
        QuorateServer server = start(clusterMember(0).onLeaderChange(_ -> released.join()));
        // There is no quorum yet, so these do not run on this thread.
        server.ready().thenRun(released::join);
        server.terminated().thenRun(released::join);
        start(clusterMember(1));
        start(clusterMember(2));

        put(server, "value");
        server.close();
        released.complete(null);
    }

    @Test
    void listenerCanCloseMember() {
        var server = new CompletableFuture<QuorateServer>();
        server.complete(start(member(0).onLeaderChange(_ -> server.join().close())));
        server.join().terminated().join();
    }

    @Test
    void closeWithoutQuorumFailsReadiness() {
        QuorateServer server = start(clusterMember(0));
        server.close();
        assertThrows(CompletionException.class, server.ready()::join);
    }

    @Test
    void failedMemberReleasesItsDirectoryAndPortBeforeItReportsTheError() {
        var node = new CompletableFuture<Node>();
        var server =
                new QuorateServer(
                        ConfigLoader.loadEmbedded(List.of(flags(0))), node::complete, List.of());
        put(server, "value");

        node.join().fail(new OutOfMemoryError("thrown by the test"));

        assertFails(CompletionException.class, "thrown by the test", server.terminated()::join);
        assertFalse(server.leadership().isLeader());
        assertEquals("value", get(start(member(0))));
    }

    @Test
    @Tag("ci")
    void clusterReportsNewLeaderAndRefusesMemberThatLostItsData() throws InterruptedException {
        var elected = new LinkedBlockingQueue<Integer>();
        for (int index : List.of(0, 1, 2)) {
            start(
                    clusterMember(index)
                            .onLeaderChange(leadership -> {
                                if (leadership.isLeader()) elected.add(index);
                            }));
        }
        servers.forEach(server -> server.ready().join());
        int first = elected.take();
        put(servers.get(first), "value");

        servers.get(first).close();

        int second = first;
        while (second == first) second = elected.take();
        assertEquals("value", get(servers.get(second)));
        // It has published no client URLs, by which etcd tells that a member has run before.
        QuorateServer empty =
                start(clusterMember(first).set("data-dir", directory.resolve("empty")));
        assertFails(CompletionException.class, "member remove", empty.terminated()::join);
    }

    @Test
    @Tag("ci")
    void automaticMembershipNeedsNoClientPort() throws IOException {
        Path secret = Files.writeString(directory.resolve("secret"), "s".repeat(32));
        String pattern = peerUrls.getFirst().replace(".1:", ".1{ordinal}:");
        String url = pattern.replace("{ordinal}", "0");
        QuorateServer.Builder builder =
                member(0)
                        .set("name", "etcd-0")
                        .set("listen-peer-urls", url)
                        .set("initial-advertise-peer-urls", url)
                        .set("membership-secret-file", secret)
                        .set("discovery-plugin", "auto")
                        .set("discovery-setting", "auto.peer-url=" + pattern)
                        .set("discovery-setting", "auto.size=1");
        put(start(builder), "value");
        servers.getFirst().close();
        assertEquals("value", get(start(builder)));
    }

    private String[] flags(int index) {
        return new String[] {
            "--name=m" + index,
            "--data-dir=" + directory.resolve("m" + index),
            "--listen-client-urls=none",
            "--election-timeout=5000",
            "--listen-peer-urls=" + peerUrls.get(index),
            "--initial-advertise-peer-urls=" + peerUrls.get(index)
        };
    }

    private QuorateServer.Builder member(int index) {
        return QuorateServer.builder().flags(flags(index));
    }

    private QuorateServer.Builder clusterMember(int index) {
        return member(index)
                .set("initial-cluster", "m0=%s,m1=%s,m2=%s".formatted(peerUrls.toArray()));
    }

    private QuorateServer start(QuorateServer.Builder builder) {
        servers.add(builder.start());
        return servers.getLast();
    }

    private static void put(QuorateServer server, String value) {
        try (Client client = server.client(CLIENT)) {
            client.kv().put("key", value);
        }
    }

    private static String get(QuorateServer server) {
        try (Client client = server.client(CLIENT)) {
            return client.kv().get("key").orElseThrow().getValue().toStringUtf8();
        }
    }

    private static void assertFails(Class<? extends Throwable> type, String text, Executable call) {
        String message = assertThrows(type, call).getMessage();
        assertTrue(message.contains(text), message);
    }

    private static String freeUrl() {
        try (var socket = new ServerSocket(nextPort++, 1, InetAddress.getLoopbackAddress())) {
            return "http://127.0.0.1:" + socket.getLocalPort();
        } catch (BindException e) {
            return freeUrl();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}
