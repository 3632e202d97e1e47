package io.quorate.etcd.windows;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.api.client.Client;
import io.quorate.api.client.Watch;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.common.DurableFiles;
import io.quorate.server.QuorateServer;
import io.quorate.testing.Wait;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;

/**
 * A program that takes embedded members through each operation that rearranges their files. Its
 * arguments are a directory, which it creates and deletes, and two storage backends.
 */
final class MemberLife {
    /** Printed before each start of a durable member. */
    static final String STARTING = "starting a durable member";

    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final int KEYS = 8;
    private static final String VALUE = "v".repeat(128 << 10);

    private final Path directory;
    private final String backend;

    private MemberLife(Path directory, String backend) {
        this.directory = directory;
        this.backend = backend;
    }

    static void main(String[] arguments) {
        try {
            Path directory = Path.of(arguments[0]);
            new MemberLife(directory, arguments[1]).run(arguments[2]);
            // Fails if a file is still open.
            DurableFiles.deleteTree(directory);
        } catch (Exception | Error e) {
            e.printStackTrace();
            System.exit(1);
        }
        System.exit(0);
    }

    private void run(String otherBackend) throws Exception {
        Path snapshot = directory.resolve("snapshot.db");
        try (QuorateServer server = start(member("first", backend, unusedUrl()));
                Client client = connect(server)) {
            write(client);
            client.maintenance().defragment();
            client.maintenance().saveSnapshot(snapshot);
        }
        // A restart, and then a conversion.
        use(member("first", backend, unusedUrl()), MemberLife::assertHasKeys);
        use(member("first", otherBackend, unusedUrl()), MemberLife::assertHasKeys);
        restore(snapshot);
        formAutomatically();
        try (QuorateServer server = member("volatile", "memory", unusedUrl()).start()) {
            server.ready().join();
        }
    }

    /** Writes enough to rotate the log and to flush and merge tables, and then compacts. */
    private static void write(Client client) {
        try (Watch watch = client.watch("greeting")) {
            client.kv().put("greeting", "hello");
            assertEquals(1, watch.next().orElseThrow().getEventsCount());
        }
        long revision = 0;
        for (int i = 0; i < 6 * KEYS; i++) {
            revision = client.kv().put("key/" + i % KEYS, VALUE).getHeader().getRevision();
        }
        client.kv().compact(revision, true);
    }

    /** The log of a restored member lacks its data, so the learner needs a snapshot. */
    private void joinFromSnapshot(Client leader, String leaderUrl) throws IOException {
        String peerUrl = unusedUrl();
        leader.cluster().add(List.of(peerUrl), true);
        long revision = leader.maintenance().status().getHeader().getRevision();
        use(
                member("second", backend, peerUrl)
                        .set("initial-cluster-state", "existing")
                        .set("initial-cluster", "restored=" + leaderUrl + ",second=" + peerUrl),
                learner ->
                        Wait.until(() ->
                                learner.maintenance().status().getHeader().getRevision()
                                        == revision));
    }

    private void restore(Path snapshot) throws IOException {
        String peerUrl = unusedUrl();
        QuorateServer.Builder target = member("restored", backend, peerUrl);
        // A failed restore removes its directories.
        byte[] bytes = Files.readAllBytes(snapshot);
        bytes[bytes.length - 1] ^= 1;
        Path wrongDigest = Files.write(directory.resolve("wrong-digest.db"), bytes);
        assertThrows(IllegalStateException.class, () -> target.restore(wrongDigest, Instant.now()));
        assertFalse(Files.exists(directory.resolve("restored")));

        target.restore(snapshot, Instant.now());
        try (QuorateServer server = start(target);
                Client client = connect(server)) {
            assertHasKeys(client);
            joinFromSnapshot(client, peerUrl);
        }
    }

    /** Automatic membership renames its new member onto an empty directory. */
    private void formAutomatically() throws IOException {
        Files.createDirectories(directory.resolve("localhost/member"));
        String peerUrl = unusedUrl();
        Path secret = Files.writeString(directory.resolve("secret"), "s".repeat(32));
        use(
                common("localhost", backend, peerUrl)
                        .set("discovery-plugin", "auto")
                        .set("membership-secret-file", secret)
                        .flags(
                                "--discovery-setting=auto.size=1",
                                "--discovery-setting=auto.peer-url=" + peerUrl),
                client -> client.kv().put("greeting", "hello"));
    }

    private static void assertHasKeys(Client client) {
        assertEquals(KEYS, client.kv().prefix("key/").size());
    }

    private QuorateServer.Builder member(String name, String storage, String peerUrl) {
        return common(name, storage, peerUrl)
                .set("initial-advertise-peer-urls", peerUrl)
                .set("initial-cluster", name + "=" + peerUrl);
    }

    private QuorateServer.Builder common(String name, String storage, String peerUrl) {
        QuorateServer.Builder builder =
                QuorateServer.builder()
                        .set("name", name)
                        .set("data-dir", directory.resolve(name))
                        .set("listen-client-urls", "none")
                        .set("listen-peer-urls", peerUrl)
                        .set("storage-log", storage)
                        .set("storage-state", storage);
        List<String> smallFiles =
                switch (storage) {
                    case "file" ->
                            List.of(
                                    "log.segment-bytes=2MiB",
                                    "state.memtable-bytes=1MiB",
                                    "state.tables-max=3");
                    case "xodus" -> List.of("log.file-bytes=2MiB", "state.file-bytes=2MiB");
                    default -> List.of();
                };
        smallFiles.forEach(
                setting -> builder.flags("--storage-setting=" + storage + "." + setting));
        return builder;
    }

    private static void use(QuorateServer.Builder builder, Consumer<Client> action) {
        try (QuorateServer server = start(builder);
                Client client = connect(server)) {
            action.accept(client);
        }
    }

    private static QuorateServer start(QuorateServer.Builder builder) {
        System.out.println(STARTING);
        QuorateServer server = builder.start();
        server.ready().join();
        return server;
    }

    private static Client connect(QuorateServer server) {
        return server.client(ClientConfig.builder().callTimeout(TIMEOUT).build());
    }

    private static String unusedUrl() throws IOException {
        try (var socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return "http://127.0.0.1:" + socket.getLocalPort();
        }
    }
}
