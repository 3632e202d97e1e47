package io.quorate.engine.server;

import static io.quorate.engine.settings.BackupSettings.BACKUP_SETTING;
import static io.quorate.engine.settings.BackupSettings.BACKUP_URL;
import static io.quorate.engine.settings.MemberSettings.DATA_DIR;
import static io.quorate.engine.settings.MemberSettings.ENABLE_V2;
import static io.quorate.engine.settings.MemberSettings.LISTEN_PEER_URLS;
import static io.quorate.engine.settings.MemberSettings.MAX_REQUEST_BYTES;
import static io.quorate.engine.settings.MemberSettings.MEMORY_MLOCK;
import static io.quorate.engine.settings.MemberSettings.NAME;
import static io.quorate.engine.settings.ObservabilitySettings.LISTEN_METRICS_URLS;
import static io.quorate.engine.settings.PluginSettings.MEMBERSHIP_SECRET_FILE;
import static io.quorate.engine.settings.PluginSettings.PLUGINS_DIR;
import static io.quorate.engine.settings.PluginSettings.STORAGE_LOG;
import static io.quorate.engine.settings.PluginSettings.STORAGE_STATE;
import static io.quorate.engine.settings.PluginSettings.TRANSPORT;
import static io.quorate.engine.settings.PolicySettings.AUDIT_LOG;
import static io.quorate.engine.settings.PolicySettings.MEMORY_LIMIT;
import static io.quorate.engine.settings.SecuritySettings.PEER_AUTO_TLS;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.common.CloseStack;
import io.quorate.api.common.MemberScope;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.proto.PutRequest;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.spi.storage.StorageException;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.StreamHandler;

/** Checks that an embedded member keeps to its budget, fails alone and leaves nothing behind. */
class EmbeddedMemberIT {
    private static final ByteString KEY = ByteString.copyFromUtf8("key");

    private final Logger logger = Logger.getLogger("io.quorate");
    private final Level originalLevel = logger.getLevel();
    @TempDir Path directory;
    private LeakDetector leaks;
    private volatile Consumer<LogRecord> onLog = _ -> {};
    private final Handler handler =
            new StreamHandler() {
                @Override
                public void publish(LogRecord record) {
                    onLog.accept(record);
                }
            };

    @BeforeEach
    void recordResources() throws Exception {
        leaks = new LeakDetector(directory);
        logger.setLevel(Level.INFO);
        logger.addHandler(handler);
    }

    @AfterEach
    void checkResources() throws Exception {
        logger.removeHandler(handler);
        logger.setLevel(originalLevel);
        leaks.assertNoLeaks();
    }

    @ParameterizedTest
    @ValueSource(strings = {"file", "xodus", "memory"})
    void repeatedStartsLeaveNothingBehind(String backend) throws Exception {
        for (int i = 0; i < 3; i++) {
            try (EtcdServer server = start(single(backend))) {
                assertEquals(backend.equals("memory") ? 2 : 2 + i, put(server));
                if (i == 1) Thread.currentThread().interrupt();
            }
            assertEquals(i == 1, Thread.interrupted());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void errorOnAnyThreadStopsOnlyItsMember(boolean virtual) throws Exception {
        var error = new OutOfMemoryError("injected");
        try (EtcdServer other = start(single("memory").with(DATA_DIR, directory.resolve("other")));
                EtcdServer server = start(single("file"))) {
            put(server);
            Thread.Builder threads =
                    server.scope.start(() ->
                            virtual ? MemberScope.virtualThread() : MemberScope.platformThread());
            for (Error contained : List.of(new StackOverflowError(), new LinkageError())) {
                threads.start(
                                () -> {
                                    throw contained;
                                })
                        .join();
            }
            assertTrue(server.scope.failure().isEmpty());
            threads.start(
                            () -> {
                                throw error;
                            })
                    .join();
            assertSame(
                    error,
                    assertThrows(ExecutionException.class, server.terminated()::get).getCause());
            assertEquals(2, put(other));
        }
        try (EtcdServer server = start(single("file"))) {
            assertEquals(3, put(server));
        }
    }

    @Test
    void secondMemberOnADirectoryWaitsUntilItIsInterrupted() throws Exception {
        try (EtcdServer first = start(single("file"))) {
            put(first);
            var second = new FutureTask<>(() -> start(single("file")));
            Thread thread = Thread.ofPlatform().daemon().start(second);
            Wait.until(() -> Arrays.toString(thread.getStackTrace()).contains("sleepBeforeRetry"));
            thread.interrupt();
            Throwable failure = assertThrows(ExecutionException.class, second::get).getCause();
            assertInstanceOf(StorageException.LockedException.class, failure.getCause());
            assertEquals(3, put(first));
        }
    }

    @Test
    void budgetIsTheMemoryLimit() throws Exception {
        ServerConfig config = single("memory").with(MEMORY_LIMIT, "70MiB");
        try (EtcdServer server = start(config)) {
            assertEquals(70 << 20, server.node().api().memory().heapBytes());
        }
        assertRejected(config.with(MEMORY_LIMIT, "63MiB"), "at least 64 MiB");
        assertRejected(config.with(MEMORY_LIMIT, "100000GiB"), "-Xmx");
        assertRejected(config.with(MAX_REQUEST_BYTES, 8 << 20), "--max-request-bytes");
        assertRejected(config.with(MEMORY_MLOCK, true), "whole JVM");
    }

    @Test
    @Tag("nightly")
    void stateThatExceedsTheBudgetFailsTheStart() throws Exception {
        try (EtcdServer server = start(single("file").with(MEMORY_LIMIT, "256MiB"));
                Client client = connect(server)) {
            for (int i = 0; i < 500; i++) {
                put(client, ByteString.copyFromUtf8(i + "k".repeat(100_000)));
            }
        }
        assertRejected(single("file").with(MEMORY_LIMIT, "64MiB"), "not enough memory");
    }

    @ParameterizedTest
    @Tag("nightly")
    @ValueSource(strings = {"file", "xodus"})
    void memberRestartsWithItsWritesAfterAStorageFailure(String backend) throws Exception {
        ServerConfig config = single(backend).with(MEMORY_LIMIT, "64MiB");
        var acknowledged = new AtomicLong();
        try (EtcdServer server = start(config);
                Client client = connect(server)) {
            // The open files still work, but no new one can be created.
            Files.move(config.dataDir(), directory.resolve("moved"));
            String value = "v".repeat(1 << 20);
            assertThrows(
                    RuntimeException.class,
                    () -> {
                        for (int i = 0; i < 500; i++) {
                            acknowledged.set(
                                    client.kv().put("key", value).getHeader().getRevision());
                        }
                    });
            Throwable failure = assertThrows(ExecutionException.class, server.terminated()::get);
            assertInstanceOf(StorageException.class, failure.getCause());
        }
        Files.move(directory.resolve("moved"), config.dataDir());
        try (EtcdServer server = start(config)) {
            assertTrue(put(server) > acknowledged.get());
        }
    }

    /** Each log record of the starting thread marks a step. */
    @ParameterizedTest
    @Tag("nightly")
    @CsvSource({"file,false", "file,true", "xodus,false", "xodus,true"})
    void startThatFailsAtAnyStepLeavesNothingBehind(String backend, boolean interrupt)
            throws Exception {
        ServerConfig config = withFeatures(single(backend));
        Thread starter = Thread.currentThread();
        var remaining = new AtomicInteger();
        for (int step = 1; remaining.get() <= 0; step++) {
            remaining.set(step);
            onLog =
                    _ -> {
                        if (Thread.currentThread() != starter || remaining.decrementAndGet() != 0) {
                            return;
                        }
                        if (!interrupt) throw new OutOfMemoryError("injected");
                        starter.interrupt();
                    };
            try {
                start(config).close();
            } catch (RuntimeException | OutOfMemoryError e) {
                if (remaining.get() > 0) throw e;
                System.out.println("step " + step + ": " + e);
            }
            Thread.interrupted();
            leaks.assertNoLeaks();
        }
        onLog = _ -> {};
        try (EtcdServer server = start(config)) {
            assertEquals(2, put(server));
        }
    }

    @ParameterizedTest
    @Tag("nightly")
    @CsvSource({"tcp,http,file", "tcp,https,xodus", "http2,https,file", "rafthttp,https,file"})
    void leaderThatFailsUnderLoadIsReplacedAndRestarts(
            String transport, String scheme, String backend) throws Exception {
        Map<String, MemberUrl> urls = new TreeMap<>();
        for (String name : List.of("a", "b", "c")) {
            urls.put(name, MemberUrl.parse(scheme + "://127.0.0.1:" + FreePorts.next()));
        }
        List<ServerConfig> configs = new ArrayList<>();
        for (String name : urls.keySet()) {
            configs.add(
                    withFeatures(TestConfigs.member(name, directory.resolve(name), urls))
                            .with(TRANSPORT, transport)
                            .with(STORAGE_LOG, backend)
                            .with(STORAGE_STATE, backend)
                            .with(PEER_AUTO_TLS, scheme.equals("https")));
        }
        start(configs.getFirst()).close(); // without a quorum
        try (var stack = new CloseStack()) {
            List<EtcdServer> servers = configs.stream().map(this::start).map(stack::add).toList();
            for (EtcdServer server : servers) put(server);
            EtcdServer leader = ClusterTestBase.awaitLeader(servers, EtcdServer::node);
            int index = servers.indexOf(leader);
            var acknowledged = new AtomicLong();
            try (Client client = connect(leader)) {
                Thread.startVirtualThread(
                        new FutureTask<Void>(() -> {
                            while (true) acknowledged.set(put(client, KEY));
                        }));
                Wait.until(() -> acknowledged.get() > 50);
                leader.node().fail(new StorageException.FatalException("injected", null));
                leader.close();
            }
            assertTrue(put(servers.get((index + 1) % 3)) > acknowledged.get());
            assertTrue(put(stack.add(start(configs.get(index)))) > acknowledged.get());
        }
    }

    @ParameterizedTest
    @Tag("ci")
    @ValueSource(ints = {1, 3})
    void managedServerHasReleasedItsPortWhenCloseReturns(int size) throws Exception {
        int port = FreePorts.next();
        Path secret = Files.writeString(directory.resolve("secret"), "s".repeat(32));
        var options = Map.of("size", "" + size, "peer-url", "http://127.0.{ordinal}.1:" + port);
        var settings =
                TestConfigs.withDiscovery(single("file"), "auto", options)
                        .with(NAME, "a-0")
                        .with(LISTEN_PEER_URLS, "http://127.0.0.1:" + port)
                        .with(MEMBERSHIP_SECRET_FILE, secret)
                        .settings();
        var config =
                new ServerConfig(
                        settings,
                        new ServerConfig.Launch(List.of(), Map.of("name", "a-0"), 0, true));
        for (int i = 0; i < 3; i++) {
            try (Server server = ManagedServer.start(config, leaks::track)) {
                if (size == 1 && i > 0) server.ready().get();
            }
            new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
            assertTrue(
                    Thread.getAllStackTraces().keySet().stream()
                            .noneMatch(thread -> thread.getName().equals("membership")));
        }
    }

    @Test
    @Tag("ci")
    void jarsOfPluginsAreClosed() throws Exception {
        Path plugins = Files.createDirectory(directory.resolve("plugins"));
        TestPluginBuilder.transport().install(plugins, "acme");
        ServerConfig config = single("file").with(PLUGINS_DIR, plugins);
        start(config).close();
        assertRejected(config.with(TRANSPORT, "acme"), "acme");
    }

    private ServerConfig single(String backend) {
        return TestConfigs.singleMember(directory.resolve("data"), backend);
    }

    private ServerConfig withFeatures(ServerConfig config) throws Exception {
        return config.with(ENABLE_V2, true)
                .with(LISTEN_METRICS_URLS, "http://127.0.0.1:0")
                .with(AUDIT_LOG, directory.resolve(config.get(NAME) + ".audit"))
                .with(BACKUP_URL, "file://" + Files.createDirectories(directory.resolve("backups")))
                .with(BACKUP_SETTING, "file.min-free-bytes=0");
    }

    private EtcdServer start(ServerConfig config) {
        EtcdServer server = EtcdServer.start(config);
        leaks.track(server.node().state());
        return server;
    }

    private void assertRejected(ServerConfig config, String message) {
        var failure = assertThrows(RuntimeException.class, () -> start(config).close());
        assertTrue(failure.getMessage().contains(message), failure.toString());
    }

    private static Client connect(EtcdServer server) throws Exception {
        server.ready().get();
        return Client.connect(ClientConfig.of(server.clientUrls().getFirst().text()));
    }

    /** Writes a key, and returns the new revision. */
    private static long put(EtcdServer server) throws Exception {
        try (Client client = connect(server)) {
            return ClusterTestBase.retryUnavailable(() -> put(client, KEY));
        }
    }

    private static long put(Client client, ByteString key) {
        return client.kv()
                .put(PutRequest.newBuilder().setKey(key).build())
                .getHeader()
                .getRevision();
    }
}
