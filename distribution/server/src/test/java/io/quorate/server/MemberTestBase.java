package io.quorate.server;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Runs members without client ports, on the only backend and transport among the dependencies. */
abstract class MemberTestBase {
    static final ClientConfig CLIENT =
            ClientConfig.builder()
                    .connectTimeout(Duration.ofMinutes(1))
                    .callTimeout(Duration.ofMinutes(1))
                    .build();

    /** Below the ephemeral range, and those of the tests of other modules. */
    private static int nextPort = 9200;

    @TempDir Path directory;
    final List<String> peerUrls = Stream.generate(MemberTestBase::freeUrl).limit(3).toList();
    final List<QuorateServer> servers = new ArrayList<>();

    @AfterEach
    void closeServers() {
        servers.forEach(QuorateServer::closeWithoutLeadershipTransfer);
    }

    String[] flags(int index) {
        return new String[] {
            "--name=m" + index,
            "--data-dir=" + directory.resolve("m" + index),
            "--listen-client-urls=none",
            "--election-timeout=5000",
            "--listen-peer-urls=" + peerUrls.get(index),
            "--initial-advertise-peer-urls=" + peerUrls.get(index)
        };
    }

    QuorateServer.Builder member(int index) {
        return QuorateServer.builder().flags(flags(index));
    }

    QuorateServer.Builder clusterMember(int index) {
        return member(index)
                .set("initial-cluster", "m0=%s,m1=%s,m2=%s".formatted(peerUrls.toArray()));
    }

    /** Returns a member with automatic membership, whose size {@link #resize} sets. */
    QuorateServer.Builder automaticMember(int ordinal) throws IOException {
        Path secret = directory.resolve("secret");
        if (!Files.exists(secret)) Files.writeString(secret, "s".repeat(32));
        String pattern = peerUrls.getFirst().replace(".1:", ".1{ordinal}:");
        String url = pattern.replace("{ordinal}", Integer.toString(ordinal));
        return member(ordinal)
                .set("name", "etcd-" + ordinal)
                .set("listen-peer-urls", url)
                .set("initial-advertise-peer-urls", url)
                .set("membership-secret-file", secret)
                .set("discovery-plugin", "auto")
                .set("discovery-setting", "auto.peer-url=" + pattern)
                .set("discovery-setting", "auto.file=" + directory.resolve("membership"));
    }

    void resize(int size) throws IOException {
        Path next = Files.writeString(directory.resolve("next"), "size=" + size);
        Files.move(next, directory.resolve("membership"), StandardCopyOption.ATOMIC_MOVE);
    }

    static void awaitReadiness(QuorateServer server) {
        Wait.until(() -> server.readiness().ok(), () -> server.readiness().reason());
    }

    QuorateServer start(QuorateServer.Builder builder) {
        servers.add(builder.start());
        return servers.getLast();
    }

    static void put(QuorateServer server, String value) {
        try (Client client = server.client(CLIENT)) {
            client.kv().put("key", value);
        }
    }

    static String get(QuorateServer server) {
        try (Client client = server.client(CLIENT)) {
            return client.kv().get("key").orElseThrow().getValue().toStringUtf8();
        }
    }

    static void assertFails(Class<? extends Throwable> type, String text, Executable call) {
        String message = assertThrows(type, call).getMessage();
        assertTrue(message.contains(text), message);
    }

    static String freeUrl() {
        try (var socket = new ServerSocket(nextPort++, 1, InetAddress.getLoopbackAddress())) {
            return "http://127.0.0.1:" + socket.getLocalPort();
        } catch (BindException e) {
            return freeUrl();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}
