package io.quorate.engine.server;

import static io.quorate.engine.server.LiveMember.httpGet;
import static io.quorate.engine.settings.ClusteringSettings.ADVERTISE_CLIENT_URLS;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER_TOKEN;
import static io.quorate.engine.settings.FeatureSettings.WARNING_APPLY_DURATION;
import static io.quorate.engine.settings.MemberSettings.ENABLE_GRPC_GATEWAY;
import static io.quorate.engine.settings.MemberSettings.ENABLE_V2;
import static io.quorate.engine.settings.MemberSettings.GRPC_KEEPALIVE_INTERVAL;
import static io.quorate.engine.settings.MemberSettings.GRPC_KEEPALIVE_MIN_TIME;
import static io.quorate.engine.settings.MemberSettings.GRPC_KEEPALIVE_TIMEOUT;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_URLS;
import static io.quorate.engine.settings.MemberSettings.LISTEN_PEER_URLS;
import static io.quorate.engine.settings.MemberSettings.MAX_CONCURRENT_STREAMS;
import static io.quorate.engine.settings.MemberSettings.MAX_REQUEST_BYTES;
import static io.quorate.engine.settings.MemberSettings.MAX_TXN_OPS;
import static io.quorate.engine.settings.MemberSettings.NAME;
import static io.quorate.engine.settings.MemberSettings.WAL_DIR;
import static io.quorate.engine.settings.ObservabilitySettings.METRICS;
import static io.quorate.engine.settings.ObservabilitySettings.WARNING_UNARY_REQUEST_DURATION;
import static io.quorate.engine.settings.SecuritySettings.AUTO_TLS;
import static io.quorate.engine.settings.SecuritySettings.BCRYPT_COST;
import static io.quorate.engine.settings.SecuritySettings.CERT_FILE;
import static io.quorate.engine.settings.SecuritySettings.CLIENT_CERT_AUTH;
import static io.quorate.engine.settings.SecuritySettings.HOST_WHITELIST;
import static io.quorate.engine.settings.SecuritySettings.KEY_FILE;
import static io.quorate.engine.settings.SecuritySettings.SELF_SIGNED_CERT_VALIDITY;
import static io.quorate.engine.settings.SecuritySettings.TRUSTED_CA_FILE;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.ByteString;

import io.grpc.Status;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.http2.frame.Http2Frames;
import io.quorate.api.proto.AuthEnableRequest;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthUserAddRequest;
import io.quorate.api.proto.AuthUserGrantRoleRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.tls.SelfSignedCertificates;
import io.quorate.api.tls.pem.Pem;
import io.quorate.engine.node.membership.MemberIds;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.settings.PluginSettings;
import io.quorate.engine.settings.SecuritySettings;
import io.quorate.engine.settings.SettingCatalog;
import io.quorate.testing.CapturedLog;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Tests that flags change the behavior of an in-process member. */
@Tag("ci")
final class ServerFlagsIT extends ClusterTestBase {
    @Test
    @Tag("FL-01")
    @Tag("FL-08")
    @Tag("FL-09")
    @Tag("FL-32")
    @Tag("FL-35")
    @Tag("FL-36")
    @Tag("PE-01")
    void memberListensOnItsListenUrlsAndPublishesItsAdvertisedUrls() throws Exception {
        MemberUrl peerUrl = reservePeerUrl("blue");
        MemberUrl clientUrl = MemberUrl.parse("http://127.0.0.1:" + FreePorts.next());
        start(
                        singleMember()
                                .with(NAME, "blue")
                                .with(LISTEN_PEER_URLS, peerUrl)
                                .with(LISTEN_CLIENT_URLS, clientUrl)
                                .with(INITIAL_ADVERTISE_PEER_URLS, "http://127.0.0.1:1")
                                .with(ADVERTISE_CLIENT_URLS, "http://127.0.0.1:2")
                                .with(INITIAL_CLUSTER_TOKEN, "token"))
                .awaitReady();

        long id = MemberIds.memberId(List.of("http://127.0.0.1:1"), "token");
        String response = sendGet(peerUrl, "/members", "localhost");
        assertTrue(
                response.contains(
                        "X-Etcd-Cluster-ID: %x\r\n".formatted(MemberIds.clusterId(List.of(id)))),
                response);
        assertEquals(
                """
                [{"id":%s,"peerURLs":["http://127.0.0.1:1"],"name":"blue",\
                "clientURLs":["http://127.0.0.1:2"]}]\
                """
                        .formatted(Long.toUnsignedString(id)),
                httpGet(peerUrl, "/members").strip());
        assertEquals("ok\n", httpGet(clientUrl, "/livez"));
    }

    @Test
    @Tag("FL-02")
    @Tag("FL-03")
    void walDirHoldsTheLogAndDataDirTheState() throws Exception {
        Path dataDir = directory.resolve("data");
        Path walDir = directory.resolve("wal");
        start(TestConfigs.singleMember(dataDir, "file").with(WAL_DIR, walDir)).awaitReady();
        assertTrue(Files.exists(dataDir.resolve("member/state/STAMP")));
        assertTrue(Files.exists(walDir.resolve("STAMP")));
        assertFalse(Files.exists(dataDir.resolve("member/log")));
    }

    @Test
    @Tag("DD-03")
    void dataDirThatOthersCanReadLogsWarning() throws Exception {
        Path dataDir = Files.createDirectory(directory.resolve("data"));
        Files.setPosixFilePermissions(dataDir, PosixFilePermissions.fromString("rwxr-xr-x"));
        try (var log = new CapturedLog("io.quorate.engine")) {
            start(TestConfigs.singleMember(dataDir, "file")).awaitReady();
            assertTrue(log.contains("check file permission"));
        }
    }

    @Test
    @Tag("FL-18")
    @Tag("FL-19")
    void requestsAboveTheConfiguredLimitsAreRejected() throws Exception {
        LiveMember server =
                start(singleMember().with(MAX_TXN_OPS, 2).with(MAX_REQUEST_BYTES, 1000))
                        .awaitReady();
        put(server, "k", "x".repeat(900));
        assertRejected(
                "etcdserver: request is too large",
                Status.Code.INVALID_ARGUMENT,
                () -> put(server, "k", "x".repeat(1000)));

        var kv = server.kv;
        var read =
                RequestOp.newBuilder()
                        .setRequestRange(
                                RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")));
        var txn = TxnRequest.newBuilder().addSuccess(read).addSuccess(read);
        assertEquals(2, kv.txn(txn.build()).getResponsesCount());
        txn.addSuccess(read);
        assertRejected(
                "etcdserver: too many operations in txn request",
                Status.Code.INVALID_ARGUMENT,
                () -> kv.txn(txn.build()));
    }

    @Test
    @Tag("FL-20")
    void maxConcurrentStreamsIsAnnounced() throws Exception {
        try (var client =
                new FrameClient(
                        start(singleMember().with(MAX_CONCURRENT_STREAMS, 7)).awaitReady())) {
            ByteBuffer payload = client.readUntil(Http2Frames.SETTINGS).payload();
            Map<Integer, Integer> settings = new HashMap<>();
            while (payload.hasRemaining()) settings.put((int) payload.getShort(), payload.getInt());
            assertEquals(7, settings.get(Http2Frames.SETTING_MAX_CONCURRENT_STREAMS));
        }
    }

    @ParameterizedTest
    @Tag("FL-21")
    @CsvSource({"1ns, true", "1h, false"})
    void keepaliveMinTimeLimitsClientPings(String minTime, boolean allowed) throws Exception {
        try (var client =
                new FrameClient(
                        start(singleMember().with(GRPC_KEEPALIVE_MIN_TIME, minTime))
                                .awaitReady())) {
            client.openWatch();
            boolean acknowledged = true;
            for (int i = 0; i < 10 && acknowledged; i++) {
                client.write(Http2Frames.ping(false, i));
                acknowledged = client.readUntil(Http2Frames.PING).type() == Http2Frames.PING;
            }
            assertEquals(allowed, acknowledged);
        }
    }

    @Test
    @Tag("FL-22")
    @Tag("FL-23")
    void serverPingsIdleClientAndDisconnectsItWithoutResponse() throws Exception {
        ServerConfig config =
                singleMember()
                        .with(GRPC_KEEPALIVE_INTERVAL, "100ms")
                        .with(GRPC_KEEPALIVE_TIMEOUT, "500ms");
        try (var client = new FrameClient(start(config).awaitReady())) {
            assertEquals(Http2Frames.PING, client.readUntil(Http2Frames.PING).type());
            // Just below the default timeout.
            client.socket.setSoTimeout(19_000);
            client.in.readAllBytes();
        }
    }

    @ParameterizedTest
    @Tag("FX-01")
    @CsvSource({"true, 200", "false, 404"})
    void enableV2ControlsTheV2Api(boolean enabled, int status) throws Exception {
        LiveMember server = start(singleMember().with(ENABLE_V2, enabled)).awaitReady();
        assertEquals(status, statusOf(server, "/v2/keys", "localhost"));
    }

    @ParameterizedTest
    @CsvSource({"false, 404", "true, 200"})
    void withoutTheGatewayTheV2ApiMustBeEnabledExplicitly(boolean explicit, int status)
            throws Exception {
        ServerConfig config = singleMember().with(ENABLE_GRPC_GATEWAY, false);
        if (explicit) config = config.with(ENABLE_V2, true);
        LiveMember server = start(config).awaitReady();

        assertEquals(status, statusOf(server, "/v2/keys", "localhost"));
        assertEquals(status, statusOf(server, "/v2/members", "localhost"));
        assertEquals(200, statusOf(server, "/version", "localhost"));
    }

    @Test
    @Tag("FL-74")
    @Tag("HT-20")
    void hostWhitelistAppliesToAllHttpApis() throws Exception {
        LiveMember server = start(singleMember().with(HOST_WHITELIST, "db.example")).awaitReady();
        assertEquals(200, statusOf(server, "/version", "db.example"));
        for (String path : List.of("/version", "/v2/keys", "/v3/kv/range")) {
            assertEquals(421, statusOf(server, path, "other.example"), path);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "other.example, User-Agent: Mozilla/5.0, 403",
        "other.example, Accept-Language: en, 403",
        "other.example, Accept-Language:, 403",
        "other.example, Referer: http://other.example/, 403",
        "other.example, User-Agent: curl/8, 200",
        "localhost, Accept-Language: en, 200",
        "127.0.0.1, User-Agent: Mozilla/5.0, 200"
    })
    void browserReadsV2KeysOnlyUnderANameOfTheMember(String host, String header, int status)
            throws Exception {
        LiveMember server = start(singleMember().with(ENABLE_V2, true)).awaitReady();
        assertEquals(status, statusOf(server, "/v2/keys/", host + "\r\n" + header));
        assertEquals(200, statusOf(server, "/version", host + "\r\n" + header));
    }

    @ParameterizedTest
    @CsvSource({
        "http, client-cert-auth=true, needs an https",
        "http, trusted-ca-file=ca.pem, needs an https",
        "http, auto-tls=true, needs an https",
        "http, peer-auto-tls=true listen-peer-urls=http://0.0.0.0:0, needs an https",
        "http, peer-client-cert-auth=true listen-peer-urls=http://0.0.0.0:0, needs an https",
        "http, peer-client-cert-auth=true initial-cluster-state=existing, needs an https",
        "http, client-cert-auth=true listen-metrics-urls=https://localhost:0, needs an https",
        "https, client-cert-auth=true auto-tls=true, needs --cert-file",
        "https, trusted-ca-file=ca.pem auto-tls=true, needs --cert-file",
        "https, client-crl-file=crl, needs --trusted-ca-file",
        "https, client-cert-allowed-hostname=a, needs --trusted-ca-file"
    })
    void tlsSettingWithoutEffectStopsTheStart(String scheme, String flags, String remedy)
            throws Exception {
        ServerConfig base =
                singleMember()
                        .with(LISTEN_CLIENT_URLS, scheme + "://127.0.0.1:0")
                        .with(PluginSettings.ALLOW_UNAUTHENTICATED_PEERS, true);
        for (String flag : flags.split(" ")) {
            base = base.with(SettingCatalog.get(flag.split("=")[0]), flag.split("=")[1]);
        }
        if (flags.contains("https") || scheme.equals("https") && !flags.contains("auto-tls")) {
            var files =
                    SelfSignedCertificates.loadOrGenerate(directory.resolve("k"), List.of("a"), 1);
            base = base.with(CERT_FILE, files.certificate()).with(KEY_FILE, files.key());
        }
        ServerConfig config = base;

        String message = assertThrows(StartException.class, () -> start(config)).toString();

        assertTrue(message.contains("--" + flags.split("=")[0] + " would have no effect"), message);
        assertTrue(message.contains(remedy), message);
    }

    @Test
    void singleMemberWithALoopbackPeerUrlMayHavePeerCertificates() throws Exception {
        var files = SelfSignedCertificates.loadOrGenerate(directory.resolve("k"), List.of("a"), 1);
        start(
                        singleMember()
                                .with(SecuritySettings.PEER_CERT_FILE, files.certificate())
                                .with(SecuritySettings.PEER_KEY_FILE, files.key())
                                .with(SecuritySettings.PEER_TRUSTED_CA_FILE, files.certificate())
                                .with(SecuritySettings.PEER_CLIENT_CERT_AUTH, true))
                .awaitReady();
    }

    @Test
    void plaintextUrlForOtherHostsIsRefusedBesideClientCertAuth() throws Exception {
        var files = SelfSignedCertificates.loadOrGenerate(directory.resolve("k"), List.of("a"), 1);
        ServerConfig config =
                singleMember()
                        .with(CERT_FILE, files.certificate())
                        .with(KEY_FILE, files.key())
                        .with(TRUSTED_CA_FILE, files.certificate())
                        .with(CLIENT_CERT_AUTH, true);
        ServerConfig open = config.with(LISTEN_CLIENT_URLS, "http://0.0.0.0:0,https://127.0.0.1:0");

        String message = assertThrows(StartException.class, () -> start(open)).toString();

        assertTrue(message.contains("would have no effect on http://0.0.0.0:0"), message);
        start(config.with(LISTEN_CLIENT_URLS, "http://127.0.0.1:0,https://localhost:0"))
                .awaitReady();
    }

    @Test
    @Tag("FL-71")
    void selfSignedCertificateHasTheConfiguredValidity() throws Exception {
        ServerConfig config =
                singleMember()
                        .with(LISTEN_CLIENT_URLS, "https://127.0.0.1:0")
                        .with(AUTO_TLS, true)
                        .with(SELF_SIGNED_CERT_VALIDITY, 3);
        start(config).awaitReady();
        X509Certificate certificate =
                Pem.certificates(config.dataDir().resolve("fixtures/client/cert.pem")).getFirst();
        assertEquals(
                Duration.ofDays(3 * 365),
                Duration.between(
                        certificate.getNotBefore().toInstant(),
                        certificate.getNotAfter().toInstant()));
    }

    @Test
    @Tag("TL-01")
    void httpUrlIgnoresCertificateWithWarning() throws Exception {
        var files =
                SelfSignedCertificates.loadOrGenerate(directory.resolve("keys"), List.of("a"), 1);
        try (var log = new CapturedLog("io.quorate.engine")) {
            LiveMember server =
                    start(
                                    singleMember()
                                            .with(
                                                    LISTEN_CLIENT_URLS,
                                                    "http://127.0.0.1:0,https://localhost:0")
                                            .with(CERT_FILE, files.certificate())
                                            .with(KEY_FILE, files.key()))
                            .awaitReady();
            assertEquals(200, statusOf(server, "/version", "localhost"));
            assertTrue(
                    log.contains(
                            "scheme is http or unix while key and cert files are present;"
                                    + " ignoring key and cert files"));
        }
    }

    @Test
    @Tag("FL-77")
    void passwordsAreHashedWithTheConfiguredCost() throws Exception {
        LiveMember server = start(singleMember().with(BCRYPT_COST, 5)).awaitReady();
        var auth = AuthGrpc.newBlockingStub(server.channel);
        auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword("p").build());
        auth.userGrantRole(
                AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
        auth.authEnable(AuthEnableRequest.getDefaultInstance());
        assertEquals(
                "$2a$05$",
                new String(server.node().state().auth().passwordHash("root"), 0, 7, US_ASCII));
    }

    @ParameterizedTest
    @Tag("FL-80")
    @CsvSource({"basic, false", "extensive, true"})
    void extensiveMetricsIncludeLatencyHistograms(String level, boolean included) throws Exception {
        LiveMember server = start(singleMember().with(METRICS, level)).awaitReady();
        put(server, "k", "v");
        String metrics = server.httpGet("/metrics");
        assertEquals(included, metrics.contains("\ngrpc_server_handling_seconds_bucket{"));
    }

    @Test
    @Tag("FL-88")
    @Tag("FL-97")
    void requestsAboveTheWarningDurationsAreLogged() throws Exception {
        LiveMember server =
                start(
                                singleMember()
                                        .with(WARNING_UNARY_REQUEST_DURATION, "1ns")
                                        .with(WARNING_APPLY_DURATION, "1ns"))
                        .awaitReady();
        // The first request may exceed even the default durations.
        put(server, "k", "v");
        try (var log = new CapturedLog("io.quorate.engine")) {
            put(server, "k", "w");
            Wait.until(() ->
                    log.contains("request stats") && log.contains("apply request took too long"));
            put(server, "slow", "secret");
            Wait.until(() -> log.contains("request content=key:\"slow\" value_size:6"));
            assertTrue(log.contains("request=put:<key:\"slow\" value_size:6>"));
        }
    }

    private ServerConfig singleMember() {
        return TestConfigs.singleMember(directory.resolve("data"), "memory");
    }

    private static int statusOf(LiveMember server, String path, String host) throws IOException {
        return Integer.parseInt(sendGet(server.clientUrl(), path, host).split(" ")[1]);
    }

    /** Returns the whole response. The JDK's HTTP clients cannot set the {@code Host} header. */
    private static String sendGet(MemberUrl url, String path, String host) throws IOException {
        try (Socket socket = new Socket(url.host(), url.port())) {
            socket.setSoTimeout(60_000);
            String request = "GET %s HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n";
            socket.getOutputStream().write(request.formatted(path, host).getBytes(US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), US_ASCII);
        }
    }

    private record Frame(int type, ByteBuffer payload) {}

    /** An HTTP/2 client that responds to nothing by itself. */
    private static final class FrameClient implements AutoCloseable {
        private final Socket socket;
        private final DataInputStream in;

        FrameClient(LiveMember server) throws IOException {
            MemberUrl url = server.clientUrl();
            socket = new Socket(url.host(), url.port());
            socket.setSoTimeout(60_000);
            in = new DataInputStream(socket.getInputStream());
            write(Http2Frames.preface());
            write(Http2Frames.settings());
        }

        /** Starts a call that stays open. The headers are literals (RFC 7541, section 6.2.2). */
        void openWatch() throws IOException {
            var block = new ByteArrayOutputStream();
            for (String header :
                    List.of(
                            ":method POST",
                            ":scheme http",
                            ":path /etcdserverpb.Watch/Watch",
                            ":authority localhost",
                            "content-type application/grpc",
                            "te trailers")) {
                block.write(0);
                for (String text : header.split(" ", 2)) {
                    block.write(text.length());
                    block.writeBytes(text.getBytes(US_ASCII));
                }
            }
            byte[] head = new byte[Http2Frames.HEADER_BYTES];
            Http2Frames.putHeader(
                    head, 0, block.size(), Http2Frames.HEADERS, Http2Frames.FLAG_END_HEADERS, 1);
            write(head);
            write(block.toByteArray());
        }

        void write(byte[] bytes) throws IOException {
            socket.getOutputStream().write(bytes);
        }

        /** Returns the next frame that has the given type or is a GOAWAY. */
        Frame readUntil(int type) throws IOException {
            while (true) {
                int lengthAndType = in.readInt();
                in.skipNBytes(Http2Frames.HEADER_BYTES - Integer.BYTES);
                var frame =
                        new Frame(
                                lengthAndType & 0xff,
                                ByteBuffer.wrap(in.readNBytes(lengthAndType >>> 8)));
                if (frame.type == type || frame.type == Http2Frames.GOAWAY) return frame;
            }
        }

        @Override
        public void close() throws IOException {
            socket.close();
        }
    }
}
