package io.quorate.engine.service.host;

import static io.quorate.engine.settings.ClusteringSettings.ADVERTISE_CLIENT_URLS;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS;
import static io.quorate.engine.settings.MemberSettings.DATA_DIR;
import static io.quorate.engine.settings.MemberSettings.ENABLE_GRPC_GATEWAY;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_URLS;
import static io.quorate.engine.settings.MemberSettings.LISTEN_PEER_URLS;
import static io.quorate.engine.settings.MemberSettings.NAME;
import static io.quorate.engine.settings.PluginSettings.LISTEN_EXTENSION_URLS;
import static io.quorate.engine.settings.PluginSettings.SERVICE_PLUGIN;
import static io.quorate.engine.settings.PluginSettings.SERVICE_SETTING;
import static io.quorate.engine.settings.PluginSettings.SERVICE_TIMEOUT;
import static io.quorate.engine.settings.PluginSettings.STORAGE_LOG;
import static io.quorate.engine.settings.PluginSettings.STORAGE_STATE;
import static io.quorate.engine.settings.PolicySettings.MEMORY_LIMIT;
import static io.quorate.engine.settings.SecuritySettings.BCRYPT_COST;
import static io.quorate.engine.settings.SecuritySettings.HOST_WHITELIST;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ConnectivityState;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.quorate.api.common.ConfigException;
import io.quorate.api.common.GoDurations;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.http.hpack.HeaderBlockBuilder;
import io.quorate.api.http.http2.frame.Http2Frames;
import io.quorate.api.proto.AuthEnableRequest;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthRoleAddRequest;
import io.quorate.api.proto.AuthRoleGrantPermissionRequest;
import io.quorate.api.proto.AuthUserAddRequest;
import io.quorate.api.proto.AuthUserDeleteRequest;
import io.quorate.api.proto.AuthUserGrantRoleRequest;
import io.quorate.api.proto.AuthenticateRequest;
import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.auth.Permission;
import io.quorate.engine.server.EtcdServer;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.spi.service.StoreException;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;

/** Runs {@link ProbePlugin} in a member that has auth enabled. */
@Timeout(120)
@Tag("ci")
class ServiceHostIT {
    private static final Duration LONG_TIMEOUT = Duration.ofSeconds(25);
    private static final Map<String, String> TOKENS = new HashMap<>();

    private static EtcdServer server;
    private static int port;
    private static ManagedChannel clientPort;
    private static MemoryPool pool;
    private static long idleBytes;

    private final List<ManagedChannel> channels = new ArrayList<>();
    private final ManagedChannel channel = connect();

    @BeforeAll
    static void startMember(@TempDir Path directory) throws Exception {
        start(directory, LONG_TIMEOUT);
    }

    private static void start(Path directory, Duration timeout) throws Exception {
        try (ServerSocket probe = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = probe.getLocalPort();
        }
        server = EtcdServer.start(config(directory, port, Map.of(), timeout));
        server.ready().get(60, TimeUnit.SECONDS);
        clientPort =
                NettyChannelBuilder.forTarget(server.clientUrls().getFirst().hostPort())
                        .usePlaintext()
                        .build();
        var auth = AuthGrpc.newBlockingStub(clientPort);
        List<String> users = List.of("root", "alice", "bob", "leaver");
        for (String user : users) {
            auth.userAdd(
                    AuthUserAddRequest.newBuilder().setName(user).setPassword("secret").build());
            auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(user).build());
            auth.userGrantRole(
                    AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(user).build());
            auth.roleGrantPermission(
                    AuthRoleGrantPermissionRequest.newBuilder()
                            .setName(user)
                            .setPerm(
                                    Permission.newBuilder()
                                            .setPermType(Permission.Type.READWRITE)
                                            .setKey(ByteString.copyFromUtf8(user + "/"))
                                            .setRangeEnd(ByteString.copyFromUtf8(user + "0")))
                            .build());
        }
        auth.authEnable(AuthEnableRequest.getDefaultInstance());
        for (String user : users) {
            TOKENS.put(
                    user,
                    auth.authenticate(
                                    AuthenticateRequest.newBuilder()
                                            .setName(user)
                                            .setPassword("secret")
                                            .build())
                            .getToken());
        }
        TOKENS.put("forger", "forged.1");
        pool = server.node().api().memory().connections();
        idleBytes = pool.usedBytes();
    }

    private static ServerConfig config(
            Path directory, int extensionPort, Map<String, String> settings, Duration timeout) {
        ServerConfig config =
                ServerConfig.DEFAULT
                        .with(MEMORY_LIMIT, Runtime.getRuntime().maxMemory())
                        .with(NAME, "a")
                        .with(DATA_DIR, directory.resolve("data"))
                        .with(LISTEN_PEER_URLS, "http://127.0.0.1:0")
                        .with(LISTEN_CLIENT_URLS, "http://127.0.0.1:0")
                        .with(INITIAL_ADVERTISE_PEER_URLS, "http://127.0.0.1:2380")
                        .with(ADVERTISE_CLIENT_URLS, "http://127.0.0.1:2380")
                        .with(STORAGE_LOG, "memory")
                        .with(STORAGE_STATE, "memory")
                        .with(HOST_WHITELIST, "")
                        .with(ENABLE_GRPC_GATEWAY, false)
                        .with(BCRYPT_COST, 4)
                        .with(SERVICE_PLUGIN, "probe")
                        .with(SERVICE_TIMEOUT, GoDurations.format(timeout))
                        .with(LISTEN_EXTENSION_URLS, "http://127.0.0.1:" + extensionPort);
        for (var setting : settings.entrySet()) {
            config = config.with(SERVICE_SETTING, "probe." + setting);
        }
        return config;
    }

    @AfterAll
    static void stopMember() {
        clientPort.shutdownNow();
        server.close();
    }

    /** Whatever a test did, its connections, calls and watches must release their memory. */
    @AfterEach
    void allMemoryIsReleased() {
        channels.forEach(ManagedChannel::shutdownNow);
        Wait.until(
                () -> pool.usedBytes() <= idleBytes + 8192,
                () -> ": " + pool.usedBytes() + " bytes are in use, not " + idleBytes);
    }

    private ManagedChannel connect() {
        channels.add(
                NettyChannelBuilder.forAddress("127.0.0.1", port)
                        .usePlaintext()
                        .disableRetry()
                        .build());
        return channels.getLast();
    }

    private static Channel as(String user, Channel base) {
        Metadata headers = new Metadata();
        if (TOKENS.containsKey(user)) {
            headers.put(
                    Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), TOKENS.get(user));
        }
        return ClientInterceptors.intercept(
                base, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    private String grpc(String user, String command) {
        return ClientCalls.blockingUnaryCall(
                as(user, channel), ProbePlugin.RUN, CallOptions.DEFAULT, command);
    }

    private Iterator<String> stream(String user, String command) {
        return ClientCalls.blockingServerStreamingCall(
                as(user, channel), ProbePlugin.STREAM, CallOptions.DEFAULT, command);
    }

    private static Status assertFails(Status.Code code, Runnable call) {
        Status status = assertThrows(StatusRuntimeException.class, call::run).getStatus();
        assertEquals(code, status.getCode(), status::toString);
        return status;
    }

    /** Returns the status and the body. */
    private static String rest(String user, String command) {
        try {
            var connection =
                    (HttpURLConnection)
                            URI.create("http://127.0.0.1:" + port + "/probe/run")
                                    .toURL()
                                    .openConnection();
            connection.setRequestProperty("Connection", "close");
            if (TOKENS.containsKey(user)) {
                connection.setRequestProperty("Authorization", "Bearer " + TOKENS.get(user));
            }
            connection.setDoOutput(true);
            connection.getOutputStream().write(command.getBytes(StandardCharsets.UTF_8));
            int code = connection.getResponseCode();
            try (InputStream in =
                    code < 400 ? connection.getInputStream() : connection.getErrorStream()) {
                return code + " " + new String(in.readAllBytes(), StandardCharsets.UTF_8).strip();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void inParallel(int count, IntConsumer task) throws Exception {
        try (ExecutorService executor =
                Executors.newThreadPerTaskExecutor(Thread.ofPlatform().factory())) {
            List<Future<?>> futures = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                int index = i;
                futures.add(executor.submit(() -> task.accept(index)));
            }
            for (Future<?> future : futures) future.get();
        }
    }

    @Test
    void unauthenticatedCallsNeverReachThePlugin() {
        int instances = ProbePlugin.INSTANCES.get();
        Iterator<String> bystander = stream("alice", "watch alice/bystander 0");
        assertEquals("watching", bystander.next());
        for (String user : List.of("nobody", "forger")) {
            // Rejections before the request arrives must not end the connection (D9).
            for (int i = 0; i < 60; i++) {
                assertFails(
                        Status.Code.UNAUTHENTICATED,
                        () -> grpc(user, "echo " + "x".repeat(100_000)));
            }
            assertTrue(rest(user, "user").startsWith("401 "));
        }
        assertEquals(instances + 1, ProbePlugin.INSTANCES.get());
        grpc("alice", "put alice/bystander user");
        assertEquals("alice", bystander.next());
    }

    @Test
    void storeHasExactlyTheCallersPermissions() {
        assertEquals("true", grpc("alice", "create alice/own/1 one"));
        assertEquals("false", grpc("alice", "create alice/own/1 again"));
        assertEquals("200 true", rest("alice", "put alice/own/2 two"));
        assertEquals("one", grpc("alice", "async get alice/own/1"));
        assertEquals("alice/own/1,alice/own/2", grpc("alice", "list alice/own/ 1"));
        assertEquals("[600, true, false, 0, false]", grpc("alice", "lease alice/leased"));
        for (String command :
                List.of(
                        "get alice/own/1",
                        "put alice/own/1 x",
                        "create alice/new x",
                        "list alice/ 5")) {
            assertFails(Status.Code.PERMISSION_DENIED, () -> grpc("bob", command));
            assertEquals("403 etcdserver: permission denied", rest("bob", command));
        }
        assertFails(Status.Code.PERMISSION_DENIED, stream("bob", "watch alice/ 0")::next);
        assertFails(
                Status.Code.INVALID_ARGUMENT,
                () -> grpc("alice", "put alice/large " + "x".repeat(1_600_000)));
    }

    @Test
    void concurrentCallsKeepTheirIdentities() throws Exception {
        inParallel(
                16,
                index -> {
                    String user = index % 2 == 0 ? "alice" : "bob";
                    for (int i = 0; i < 10; i++) {
                        assertEquals(user, grpc(user, i % 2 == 0 ? "user" : "async user"));
                        assertEquals("200 none", rest(user, "get " + user + "/absent"));
                    }
                });
    }

    @Test
    void storeOfAnotherCallIsRefused() {
        assertEquals("watching", stream("root", "watch root/ 0").next());
        assertFails(Status.Code.INTERNAL, () -> grpc("bob", "kept alice/own/1"));
        channel.shutdownNow();
        allMemoryIsReleased();
        assertEquals(
                StoreException.Code.CANCELLED,
                assertThrows(StoreException.class, () -> ProbePlugin.keptStore.get("alice/own/1"))
                        .code());
    }

    @Test
    void openStreamEndsWhenItsUserIsDeleted() throws Exception {
        var chat =
                ClientCalls.blockingBidiStreamingCall(
                        as("leaver", channel), ProbePlugin.CHAT, CallOptions.DEFAULT);
        chat.write("user");
        assertEquals("leaver", chat.read());
        AuthGrpc.newBlockingStub(as("root", clientPort))
                .userDelete(AuthUserDeleteRequest.newBuilder().setName("leaver").build());
        chat.write("user");
        assertEquals(
                Status.Code.UNAUTHENTICATED,
                Status.fromThrowable(assertThrows(Exception.class, chat::read)).getCode());
    }

    @Test
    void pluginThatThrowsFailsOnlyThatRequest() {
        for (String command : List.of("throw", "error")) {
            assertEquals(
                    "service plugin \"probe\" failed",
                    assertFails(Status.Code.INTERNAL, () -> grpc("alice", command))
                            .getDescription());
            assertEquals("500 service plugin \"probe\" failed", rest("alice", command));
        }
        Iterator<String> watch = stream("alice", "watch alice/poison 0");
        assertEquals("watching", watch.next());
        grpc("alice", "put alice/poison throw");
        assertFails(Status.Code.INTERNAL, watch::next);
        assertEquals(
                "été:100%",
                assertFails(Status.Code.NOT_FOUND, () -> grpc("alice", "reject été:100%"))
                        .getDescription());
    }

    @Test
    @Timeout(30)
    void responseFieldsMayExceedTheHpackTable() throws Exception {
        String description = "€".repeat(500);
        assertEquals(
                description,
                assertFails(Status.Code.NOT_FOUND, () -> grpc("alice", "reject " + description))
                        .getDescription());

        byte[] block =
                new HeaderBlockBuilder()
                        .add(
                                HexFormat.of()
                                        .parseHex("8286040a")) // GET, http, and a path of 10 bytes
                        .add("/probe/run\1\1a".getBytes(StandardCharsets.US_ASCII))
                        .add("authorization", "Bearer " + TOKENS.get("alice"))
                        .build();
        try (Socket socket = sendHttp2(block)) {
            var response = new Scanner(socket.getInputStream(), StandardCharsets.ISO_8859_1);
            assertNotNull(response.findWithinHorizon("x{5000}", 0));
        }
    }

    @Test
    @Timeout(30)
    void requestFieldThatExceedsTheHpackTableEndsItsConnection() throws Exception {
        byte[] block = new HeaderBlockBuilder().add("large", "x".repeat(5000)).build();
        block[0] = 0x40; // with incremental indexing

        try (Socket socket = sendHttp2(block)) {
            assertDoesNotThrow(socket.getInputStream()::readAllBytes);
        }
    }

    private static Socket sendHttp2(byte[] headerBlock) throws IOException {
        byte[] header = new byte[Http2Frames.HEADER_BYTES];
        int flags = Http2Frames.FLAG_END_HEADERS | Http2Frames.FLAG_END_STREAM;
        Http2Frames.putHeader(header, 0, headerBlock.length, Http2Frames.HEADERS, flags, 1);
        var socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setSoTimeout(20_000);
        for (byte[] part :
                List.of(Http2Frames.preface(), Http2Frames.settings(), header, headerBlock)) {
            socket.getOutputStream().write(part);
        }
        return socket;
    }

    /** Runs after the other tests, on a new member. */
    @Nested
    class WithShortTimeout {
        @TempDir static Path nextDirectory;

        @BeforeAll
        static void replaceMember(@TempDir Path directory) throws Exception {
            stopMember();
            start(directory, Duration.ofSeconds(3));
        }

        @Test
        void stoppingMemberSendsGoAwayAndLetsCallsComplete() throws Exception {
            var chat =
                    ClientCalls.blockingBidiStreamingCall(
                            as("alice", channel), ProbePlugin.CHAT, CallOptions.DEFAULT);
            chat.write("echo before");
            assertEquals("before", chat.read());
            Iterator<String> watch = stream("alice", "watch alice/stop 0");
            assertEquals("watching", watch.next());
            var goAway = new CountDownLatch(1);
            channel.notifyWhenStateChanged(ConnectivityState.READY, goAway::countDown);

            Thread stopping = Thread.ofPlatform().start(ServiceHostIT::stopMember);
            try {
                goAway.await();
                // A closed socket keeps listening until a blocked accept returns, which can be
                // after GOAWAY. If it stayed open, the grace period would end the call below.
                Wait.until(WithShortTimeout::refusesConnections);
                assertFails(Status.Code.UNAVAILABLE, watch::next);
                chat.write("put alice/stop during");
                assertEquals("true", chat.read());
                chat.halfClose();
                assertNull(chat.read());
            } finally {
                stopping.join();
                start(nextDirectory, Duration.ofSeconds(3));
            }
        }

        private static boolean refusesConnections() {
            try (var _ = new Socket("127.0.0.1", port)) {
                return false;
            } catch (IOException e) {
                return e instanceof ConnectException;
            }
        }

        /** The cases run concurrently, because each one waits for a timeout. */
        @Test
        void hungPluginsAndStalledClientsTimeOutButQuietWatchesDoNot() throws Exception {
            ManagedChannel quietChannel = connect();
            Iterator<String> quiet =
                    ClientCalls.blockingServerStreamingCall(
                            as("alice", quietChannel),
                            ProbePlugin.STREAM,
                            CallOptions.DEFAULT,
                            "watch alice/quiet 0");
            assertEquals("watching", quiet.next());
            String stalledBody =
                    "POST /probe/run HTTP/1.1\r\nHost: a\r\nAuthorization: "
                            + TOKENS.get("alice")
                            + "\r\nContent-Length: 9\r\n\r\nus";
            inParallel(
                    5,
                    index -> {
                        switch (index) {
                            case 0 ->
                                    assertFails(
                                            Status.Code.DEADLINE_EXCEEDED,
                                            () -> grpc("alice", "hang"));
                            case 1 ->
                                    assertFails(
                                            Status.Code.DEADLINE_EXCEEDED,
                                            () -> grpc("alice", "silent"));
                            case 2 ->
                                    assertEquals(
                                            "504 service plugin \"probe\" timed out",
                                            rest("alice", "hang"));
                            case 3 -> exchange(stalledBody);
                            default -> exchange("");
                        }
                    });
            grpc("alice", "put alice/quiet user");
            assertEquals("alice", quiet.next());
        }
    }

    /** Sends text, and returns what the server sends until it closes the connection. */
    private static String exchange(String request) {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(60_000);
            socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void watchesEndWhenClientsCancelOrDisconnect() throws Exception {
        Iterator<String> survivor = stream("alice", "watch alice/survivor 0");
        assertEquals("watching", survivor.next());
        ProbePlugin.CANCELLATIONS.drainPermits();
        // More cancellations than Helidon's default limit (D5).
        for (int i = 0; i < 60; i++) {
            try (Context.CancellableContext context = Context.current().withCancellation()) {
                context.run(() ->
                        assertEquals("watching", stream("alice", "watch alice/other 0").next()));
            }
        }
        ProbePlugin.CANCELLATIONS.acquire(60);
        grpc("alice", "put alice/survivor user");
        assertEquals("alice", survivor.next());

        // The client's socket closes without a reset of its stream (D3).
        try (ServerSocket relay = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            channels.add(
                    NettyChannelBuilder.forAddress("127.0.0.1", relay.getLocalPort())
                            .usePlaintext()
                            .build());
            var watch =
                    ClientCalls.blockingServerStreamingCall(
                            as("alice", channels.getLast()),
                            ProbePlugin.STREAM,
                            CallOptions.DEFAULT,
                            "watch alice/other 0");
            try (Socket client = relay.accept();
                    Socket member = new Socket(InetAddress.getLoopbackAddress(), port)) {
                relay(client, member);
                relay(member, client);
                assertEquals("watching", watch.next());
            }
        }
        ProbePlugin.CANCELLATIONS.acquire();
    }

    private static void relay(Socket from, Socket to) {
        Thread.startVirtualThread(() -> {
            try {
                from.getInputStream().transferTo(to.getOutputStream());
            } catch (IOException e) {
                // The test has cut the connection.
            }
        });
    }

    @Test
    void watchReportsCompaction() {
        grpc("alice", "put alice/compacted user");
        var kv = KVGrpc.newBlockingStub(as("root", clientPort));
        long revision =
                kv.put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("other")).build())
                        .getHeader()
                        .getRevision();
        kv.compact(CompactionRequest.newBuilder().setRevision(revision).build());
        assertFails(
                Status.Code.OUT_OF_RANGE,
                () -> stream("alice", "watch alice/compacted 1").forEachRemaining(response -> {}));
    }

    /** Stock helidon-grpc loses the connection under this load (D1 and D2). */
    @Test
    void concurrentLargeMessagesShareAConnection() throws Exception {
        String payload = "x".repeat(300_000);
        inParallel(
                20,
                index -> {
                    for (int i = 0; i < 4; i++) {
                        assertEquals(payload, grpc("alice", "echo " + payload));
                    }
                });
    }

    @Test
    void deadlineIsVisibleToThePlugin() {
        CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(1, TimeUnit.MINUTES);
        assertEquals(
                "true",
                ClientCalls.blockingUnaryCall(
                        as("alice", channel), ProbePlugin.RUN, options, "deadline"));
    }

    @Test
    void messagesAndResultsAreBounded() {
        assertFails(
                Status.Code.RESOURCE_EXHAUSTED,
                () -> grpc("alice", "echo " + "x".repeat(3_000_000)));
        assertFails(Status.Code.RESOURCE_EXHAUSTED, () -> grpc("alice", "generate 3000000"));
        assertTrue(rest("alice", "generate 3000000").startsWith("400 the response is too large"));
        assertTrue(
                exchange("POST /probe/run HTTP/1.1\r\nHost: a\r\nContent-Length: 3000000\r\n\r\n")
                        .startsWith("HTTP/1.1 413"));
        assertFails(
                Status.Code.UNIMPLEMENTED,
                () ->
                        ClientCalls.blockingUnaryCall(
                                as("alice", channel),
                                ProbePlugin.RUN,
                                CallOptions.DEFAULT.withCompression("gzip"),
                                "user"));
        for (int i = 0; i < 5; i++) {
            assertEquals(
                    "200 true",
                    rest("bob", "put bob/large/" + i + " echo " + "x".repeat(1_000_000)));
        }
        assertFails(Status.Code.RESOURCE_EXHAUSTED, () -> grpc("bob", "list bob/large/ 5"));
        assertTrue(rest("bob", "list bob/large/ 5").startsWith("400 the result is too large"));
        assertEquals(5, grpc("bob", "list bob/large/ 2").split(",").length);
    }

    @Test
    void slowClientDelaysAWatchButEndsAFlood() {
        Iterator<String> flood = stream("alice", "flood");
        assertFails(
                Status.Code.RESOURCE_EXHAUSTED,
                () -> flood.forEachRemaining(response -> LockSupport.parkNanos(10_000_000)));

        // The events exceed the response queue, so none may be lost to its limit.
        Iterator<String> watch = stream("alice", "watch alice/slow 0");
        assertEquals("watching", watch.next());
        for (int i = 0; i < 7; i++) {
            assertEquals("200 true", rest("alice", "put alice/slow echo " + "x".repeat(900_000)));
        }
        for (int i = 0; i < 7; i++) assertEquals(900_000, watch.next().length());
    }

    @Test
    void callsAreRejectedWhileMemoryIsExhausted() {
        assertEquals("alice", grpc("alice", "user"));
        long taken = pool.capacityBytes() - pool.usedBytes() - (512 << 10);
        pool.forceAcquire(taken);
        try {
            assertFails(
                    Status.Code.RESOURCE_EXHAUSTED,
                    () -> grpc("alice", "echo " + "x".repeat(1_000_000)));
        } finally {
            pool.release(taken);
        }
        assertEquals("alice", grpc("alice", "user"));
    }

    @Test
    void oversizedHeadersEndTheConnection() {
        Metadata headers = new Metadata();
        headers.put(
                Metadata.Key.of("padding", Metadata.ASCII_STRING_MARSHALLER), "x".repeat(40_000));
        Channel padded =
                ClientInterceptors.intercept(
                        as("alice", channel), MetadataUtils.newAttachHeadersInterceptor(headers));
        assertThrows(
                StatusRuntimeException.class,
                () ->
                        ClientCalls.blockingUnaryCall(
                                padded, ProbePlugin.RUN, CallOptions.DEFAULT, "user"));
    }

    @Test
    void requestWithTooManyParametersIsRejected() {
        String request =
                "GET /probe/run?%s HTTP/1.1\r\nHost: a\r\nConnection: close\r\nAuthorization: %s\r\n\r\n";
        assertTrue(
                exchange(request.formatted("a&".repeat(1000), TOKENS.get("alice")))
                        .contains("the limit is 1000"));
    }

    @Test
    void crossSiteRequestsAreRejected() {
        String request =
                "POST /probe/run HTTP/1.1\r\nHost: localhost\r\nOrigin: http://evil.example\r\nConnection: close\r\nAuthorization: %s\r\nContent-Length: 4\r\n\r\nuser";
        assertTrue(exchange(request.formatted(TOKENS.get("alice"))).startsWith("HTTP/1.1 403"));
    }

    @Test
    void browserCannotReadUnderAForeignHostName() {
        String response =
                exchange(
                        "GET /probe/run HTTP/1.1\r\nHost: other.example\r\nAccept-Language: en\r\nConnection: close\r\n\r\n");
        assertTrue(response.contains("--host-whitelist"), response);
    }

    @Test
    void unknownSettingFailsTheStartBeforeDataIsWritten(@TempDir Path directory) {
        ServerConfig config = config(directory, 0, Map.of("colour", "red"), LONG_TIMEOUT);
        var error = assertThrows(ConfigException.class, () -> EtcdServer.start(config));
        assertTrue(
                error.getMessage().startsWith("service probe has no setting \"colour\""),
                error.getMessage());
        assertFalse(Files.exists(directory.resolve("data/member")));
    }
}
