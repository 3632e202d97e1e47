package io.quorate.engine.server;

import static io.quorate.engine.node.settings.ClusteringSettings.INITIAL_CLUSTER;
import static io.quorate.engine.node.settings.MemberSettings.LISTEN_CLIENT_URLS;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.server.HttpListener;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.testing.CapturedLog;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Tests complete in-process members on ephemeral ports. */
@Timeout(120)
@Tag("ci")
class EtcdServerIT {
    private static final List<MemberUrl> ANY_PORT = MemberUrl.parseList("http://127.0.0.1:0");

    @TempDir Path directory;

    @Test
    void servesGrpcAndHttpOnOnePort() throws Exception {
        try (EtcdServer server = EtcdServer.start(config("memory", ANY_PORT))) {
            server.ready().get(60, TimeUnit.SECONDS);
            put(server, "a", "b");
            assertEquals("b", get(server, "a"));
            assertTrue(httpGet(server, "/version").startsWith("{\"etcdserver\":\"3.7."));
            assertTrue(httpGet(server, "/health").contains("\"true\""));
            assertTrue(httpGet(server, "/metrics").contains("etcd_server_has_leader 1"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"file", "xodus"})
    @Tag("DD-03")
    void dataSurvivesRestartAndIsOwnerOnly(String backend) throws Exception {
        ServerConfig config = config(backend, ANY_PORT);
        try (EtcdServer server = EtcdServer.start(config)) {
            server.ready().get(60, TimeUnit.SECONDS);
            put(server, "a", "b");
        }
        try (var paths = Files.walk(config.dataDir())) {
            for (Path path : paths.toList()) {
                assertEquals(
                        Files.isDirectory(path) ? "rwx------" : "rw-------",
                        PosixFilePermissions.toString(Files.getPosixFilePermissions(path)),
                        path::toString);
            }
        }
        try (EtcdServer server = EtcdServer.start(config)) {
            server.ready().get(60, TimeUnit.SECONDS);
            assertEquals("b", get(server, "a"));
        }
    }

    @Test
    void closeTerminatesMemberAndReleasesPorts() throws Exception {
        EtcdServer server = EtcdServer.start(config("memory", ANY_PORT));
        server.ready().get(60, TimeUnit.SECONDS);
        MemberUrl url = server.clientUrls().getFirst();
        server.close();
        server.close();
        server.terminated().get(60, TimeUnit.SECONDS);
        HttpListener.checkBindable(List.of(url), false);
    }

    /**
     * When a member is restarted, the new process often starts before the old one has exited, and
     * must wait for the lock.
     */
    @Test
    @Tag("DD-08")
    void lockedDataDirectoryLogsWarningAndWaits() throws Exception {
        EtcdServer first = EtcdServer.start(config("file", ANY_PORT));
        try (first;
                var log = new CapturedLog("io.quorate.engine")) {
            first.ready().get(60, TimeUnit.SECONDS);
            put(first, "key", "value");
            CompletableFuture<EtcdServer> second = new CompletableFuture<>();
            Thread.ofVirtual()
                    .start(() -> second.complete(EtcdServer.start(config("file", ANY_PORT))));
            Wait.until(() ->
                    log.contains("db file is flocked by another process, or taking too long"));
            assertFalse(second.isDone());
            first.close();
            try (EtcdServer successor = second.get(60, TimeUnit.SECONDS)) {
                successor.ready().get(60, TimeUnit.SECONDS);
                assertEquals("value", get(successor, "key"));
            }
        }
    }

    @Test
    void storageFailureTerminatesMember() throws Exception {
        EtcdServer server = EtcdServer.start(config("memory", ANY_PORT));
        try (server) {
            server.ready().get(60, TimeUnit.SECONDS);
            IllegalStateException injectedFailure = new IllegalStateException("disk");
            server.node().fail(injectedFailure);
            Exception failure =
                    assertThrows(
                            Exception.class, () -> server.terminated().get(60, TimeUnit.SECONDS));
            assertEquals(injectedFailure, failure.getCause());
        }
    }

    @Test
    @Tag("EX-10")
    void addressInUseFailsBeforeAnyWrite() throws IOException {
        try (ServerSocket occupiedSocket =
                new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            String address = "127.0.0.1:" + occupiedSocket.getLocalPort();
            List<MemberUrl> urls = MemberUrl.parseList("http://" + address);
            assertEquals(
                    "listen tcp " + address + ": bind: address already in use",
                    startError(config("file", urls)));
        }
        assertFalse(Files.exists(directory.resolve("data")));
    }

    @Test
    @Tag("EX-04")
    void initialClusterWithoutLocalMemberFailsBeforeAnyWrite() {
        ServerConfig config =
                config("file", ANY_PORT).with(INITIAL_CLUSTER, "b=http://127.0.0.1:2380");
        assertEquals(
                "couldn't find local name \"a\" in the initial cluster configuration",
                startError(config));
        assertFalse(Files.exists(config.dataDir()));
    }

    @Test
    void etcdDataWithoutWalIsRejectedUnmodified() throws IOException {
        ServerConfig config = config("file", ANY_PORT);
        Path snapDir = Files.createDirectories(MemberLayout.of(config).memberDir().resolve("snap"));
        Files.createFile(snapDir.resolve("0000000000000002-0000000000000009.snap"));
        assertTrue(startError(config).contains("use the same --wal-dir as etcd"));
        assertFalse(Files.exists(MemberLayout.of(config).configuredLogDir()));
    }

    @Test
    @Tag("DD-04")
    void proxyDataDirectoryIsRejected() throws IOException {
        ServerConfig config = config("file", ANY_PORT);
        Files.createDirectories(config.dataDir().resolve("proxy"));
        Files.createDirectories(MemberLayout.of(config).memberDir());
        assertEquals(
                "invalid datadir; both member and proxy directories exist", startError(config));
    }

    @Test
    void regularFileAsDataDirectoryIsRejected() throws IOException {
        Files.writeString(directory.resolve("data"), "");
        assertEquals(
                "failed to list data directory " + directory.resolve("data") + ": not a directory",
                startError(config("file", ANY_PORT)));
    }

    @Test
    void nonDurablePluginRejectsExistingData() throws Exception {
        try (EtcdServer server = EtcdServer.start(config("file", ANY_PORT))) {
            server.ready().get(60, TimeUnit.SECONDS);
        }
        assertTrue(
                startError(config("memory", ANY_PORT))
                        .contains(
                                "holds data of plugin \"file\", which plugin \"memory\" cannot"
                                        + " read"));
    }

    @Test
    void invalidListenUrlErrorIncludesCause() {
        for (String tlsUrl : List.of("https://127.0.0.1:0", "unixs:///x")) {
            assertTrue(
                    startError(config("memory", MemberUrl.parseList(tlsUrl)))
                            .startsWith(
                                    "TLS key/cert (--cert-file, --key-file) must be provided for"
                                            + " client url "
                                            + tlsUrl));
        }
        Path missingSocket = directory.resolve("missing").resolve("socket");
        assertEquals(
                "listen unix " + missingSocket + ": bind: no such file or directory",
                startError(config("memory", MemberUrl.parseList("unix://" + missingSocket))));
    }

    private ServerConfig config(String storagePlugin, List<MemberUrl> clientUrls) {
        return TestConfigs.singleMember(directory.resolve("data"), storagePlugin)
                .with(LISTEN_CLIENT_URLS, clientUrls);
    }

    private static String startError(ServerConfig config) {
        return assertThrows(ConfigException.class, () -> EtcdServer.start(config)).getMessage();
    }

    private static void put(EtcdServer server, String key, String value) throws Exception {
        ManagedChannel channel = channel(server);
        try {
            KVGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(30, TimeUnit.SECONDS)
                    .put(
                            PutRequest.newBuilder()
                                    .setKey(ByteString.copyFromUtf8(key))
                                    .setValue(ByteString.copyFromUtf8(value))
                                    .build());
        } finally {
            channel.shutdownNow().awaitTermination(10, TimeUnit.SECONDS);
        }
    }

    private static String get(EtcdServer server, String key) throws Exception {
        ManagedChannel channel = channel(server);
        try {
            return KVGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(30, TimeUnit.SECONDS)
                    .range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build())
                    .getKvs(0)
                    .getValue()
                    .toStringUtf8();
        } finally {
            channel.shutdownNow().awaitTermination(10, TimeUnit.SECONDS);
        }
    }

    private static ManagedChannel channel(EtcdServer server) {
        MemberUrl url = server.clientUrls().getFirst();
        return NettyChannelBuilder.forAddress(url.host(), url.port()).usePlaintext().build();
    }

    private static String httpGet(EtcdServer server, String path) throws IOException {
        URI uri = URI.create(server.clientUrls().getFirst() + path);
        try (InputStream body = uri.toURL().openStream()) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
