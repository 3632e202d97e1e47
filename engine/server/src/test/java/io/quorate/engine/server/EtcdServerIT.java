package io.quorate.engine.server;

import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_URLS;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.server.HttpListener;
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
import java.net.InetAddress;
import java.net.ServerSocket;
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
        try (LiveMember server = new LiveMember(config("memory", ANY_PORT))) {
            server.put("a", "b");
            assertEquals("b", server.get("a"));
            assertTrue(server.httpGet("/version").startsWith("{\"etcdserver\":\"3.7."));
            assertTrue(server.httpGet("/health").contains("\"true\""));
            assertTrue(server.httpGet("/metrics").contains("etcd_server_has_leader 1"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"file", "xodus"})
    @Tag("DD-03")
    void dataSurvivesRestartAndIsOwnerOnly(String backend) throws Exception {
        ServerConfig config = config(backend, ANY_PORT);
        try (LiveMember server = new LiveMember(config)) {
            server.put("a", "b");
        }
        try (var paths = Files.walk(config.dataDir())) {
            for (Path path : paths.toList()) {
                assertEquals(
                        Files.isDirectory(path) ? "rwx------" : "rw-------",
                        PosixFilePermissions.toString(Files.getPosixFilePermissions(path)),
                        path::toString);
            }
        }
        try (LiveMember server = new LiveMember(config)) {
            assertEquals("b", server.get("a"));
        }
    }

    @Test
    void closeTerminatesMemberAndReleasesPorts() throws Exception {
        LiveMember server = new LiveMember(config("memory", ANY_PORT));
        MemberUrl url = server.clientUrl();
        server.close();
        server.close();
        server.terminated().get();
        HttpListener.checkBindable(List.of(url), false);
    }

    /**
     * When a member is restarted, the new process often starts before the old one has exited, and
     * must wait for the lock.
     */
    @Test
    @Tag("DD-08")
    void lockedDataDirectoryLogsWarningAndWaits() throws Exception {
        LiveMember first = new LiveMember(config("file", ANY_PORT));
        try (first;
                var log = new CapturedLog("io.quorate.engine")) {
            first.put("key", "value");
            CompletableFuture<LiveMember> second = new CompletableFuture<>();
            Thread.ofVirtual()
                    .start(() -> second.complete(LiveMember.start(config("file", ANY_PORT))));
            Wait.until(() ->
                    log.contains("db file is flocked by another process, or taking too long"));
            assertFalse(second.isDone());
            first.close();
            try (LiveMember successor = second.get(60, TimeUnit.SECONDS)) {
                successor.awaitReady();
                assertEquals("value", successor.get("key"));
            }
        }
    }

    @Test
    void storageFailureTerminatesMember() throws Exception {
        LiveMember server = new LiveMember(config("memory", ANY_PORT));
        try (server) {
            IllegalStateException injectedFailure = new IllegalStateException("disk");
            server.node().fail(injectedFailure);
            Exception failure = assertThrows(Exception.class, () -> server.terminated().get());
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
        new LiveMember(config("file", ANY_PORT)).close();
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
}
