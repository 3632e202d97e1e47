package io.quorate.engine.server.offline;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.server.TestPluginBuilder;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.storage.IdentityFile;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.engine.server.storage.Stores;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.storage.WriteBatch;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

class StorageMigrationTest {
    private static final Keyspace KEYS = new Keyspace(1, "key");

    @TempDir Path directory;

    private static ServerConfig.Storage storageConfig(String logPlugin, String statePlugin) {
        return new ServerConfig.Storage(logPlugin, statePlugin, Map.of(), Optional.empty());
    }

    private static <T> T openStore(Path path, String plugin, Part part, Class<T> type)
            throws IOException {
        Files.createDirectories(path);
        var provider =
                PluginRegistry.load(Optional.empty()).findStoragePlugin(plugin, part).provider();
        var env =
                new Stores.Env(
                        path,
                        new io.quorate.spi.plugin.Settings(plugin, Map.of()),
                        16 << 20,
                        0,
                        Runnable::run,
                        (timing, nanos) -> {},
                        failure -> {},
                        false);
        return type.cast(part == Part.LOG ? provider.openLog(env) : provider.openState(env));
    }

    private void writeMemberData(Path dataDir, String plugin) throws IOException {
        RaftLog log =
                openStore(
                        MemberLayout.of(dataDir).configuredLogDir(),
                        plugin,
                        Part.LOG,
                        RaftLog.class);
        log.initialize(new LogIdentity(7, 8));
        for (long i = 1; i <= 40; i++) {
            byte[] data = new byte[(int) (1 + i * 5000 % 90_000)];
            data[0] = (byte) i;
            log.append(List.of(new LogEntry(i, 1 + i / 20, 0, data)), new HardState(3, 8, i - 1));
        }
        log.append(List.of(), new HardState(3, 8, 40)).join();
        log.compact(12);
        log.close();
        StateStore state =
                openStore(
                        MemberLayout.of(dataDir).stateDir(), plugin, Part.STATE, StateStore.class);
        for (int i = 0; i < 300; i++) {
            WriteBatch batch = new WriteBatch();
            byte[] key = "k%04d".formatted(i).getBytes();
            batch.put(KEYS, key, new byte[i * 10]);
            batch.put(new Keyspace(255, "last"), key, key);
            state.commit(batch, new LogPosition(i + 1, 2), Durability.LAZY);
        }
        state.commit(new WriteBatch(), new LogPosition(301, 2), Durability.SYNC).join();
        state.close();
    }

    @Test
    void migrationAcrossPluginsPreservesDigests() throws IOException {
        Path sourceDir = directory.resolve("a");
        Path intermediateDir = directory.resolve("b");
        Path finalDir = directory.resolve("c");
        writeMemberData(sourceDir, "file");
        ByteString identity = ByteString.copyFromUtf8("identity");
        new IdentityFile(sourceDir.resolve("member")).write(identity);
        ByteString timeline = ByteString.copyFromUtf8("timeline");
        IdentityFile.timeline(sourceDir.resolve("member")).write(timeline);
        var firstResult =
                StorageMigration.run(
                        new StorageMigration.Request(
                                sourceDir,
                                Optional.empty(),
                                intermediateDir,
                                storageConfig("xodus", "xodus")));
        var secondResult =
                StorageMigration.run(
                        new StorageMigration.Request(
                                intermediateDir,
                                Optional.empty(),
                                finalDir,
                                storageConfig("file", "xodus")));
        assertEquals(600, firstResult.records());
        assertEquals(28, firstResult.entries());
        assertEquals(firstResult, secondResult);
        assertEquals(identity, new IdentityFile(finalDir.resolve("member")).read());
        assertEquals(timeline, IdentityFile.timeline(finalDir.resolve("member")).read());
        RaftLog log =
                openStore(
                        MemberLayout.of(finalDir).configuredLogDir(),
                        "file",
                        Part.LOG,
                        RaftLog.class);
        assertEquals(new LogIdentity(7, 8), log.identity());
        assertEquals(12, log.baseIndex());
        assertEquals(new HardState(3, 8, 40), log.hardState());
        assertEquals(3, log.term(40));
        log.close();
        StateStore state =
                openStore(
                        MemberLayout.of(finalDir).stateDir(),
                        "xodus",
                        Part.STATE,
                        StateStore.class);
        assertEquals(new LogPosition(301, 2), state.applied());
        try (ReadView view = state.view()) {
            assertArrayEquals(new byte[2990], view.get(KEYS, "k0299".getBytes()));
        }
        state.close();
    }

    @Test
    void runningMemberAndNonEmptyTargetAreRejected() throws IOException {
        Path sourceDir = directory.resolve("a");
        writeMemberData(sourceDir, "file");
        var request =
                new StorageMigration.Request(
                        sourceDir,
                        Optional.empty(),
                        directory.resolve("b"),
                        storageConfig("xodus", "file"));
        RaftLog lockedLog =
                openStore(
                        MemberLayout.of(sourceDir).configuredLogDir(),
                        "file",
                        Part.LOG,
                        RaftLog.class);
        assertThrows(StorageException.LockedException.class, () -> StorageMigration.run(request));
        lockedLog.close();
        StorageMigration.run(request);
        assertTrue(
                assertThrows(ConfigException.class, () -> StorageMigration.run(request))
                        .getMessage()
                        .contains("is not empty"));
    }

    /** The Java source of a state store that accepts every call and is always empty. */
    private static final String LOSSY_STATE_STORE_SOURCE =
            """
            return (StateStore) new java.lang.reflect.InvocationHandler() {
                public Object invoke(Object on, java.lang.reflect.Method method, Object[] given) {
                    Class<?> type = method.getReturnType();
                    if (type == boolean.class) return false;
                    if (type == LogPosition.class) return new LogPosition(301, 2);
                    return type.isInterface() ? as(type) : null;
                }
                Object as(Class<?> type) {
                    return java.lang.reflect.Proxy.newProxyInstance(
                            type.getClassLoader(), new Class<?>[] {type}, this);
                }
            }.as(StateStore.class);
            """;

    @Test
    void mismatchedCopyIsRejected() throws IOException {
        Path sourceDir = directory.resolve("a");
        writeMemberData(sourceDir, "file");
        Path pluginDir = Files.createDirectory(directory.resolve("plugins"));
        TestPluginBuilder.storage()
                .withMethod("public StateStore openState(StorageEnv env)", LOSSY_STATE_STORE_SOURCE)
                .install(pluginDir, "acme");
        var targetStorage =
                new ServerConfig.Storage("file", "acme", Map.of(), Optional.of(pluginDir));
        var request =
                new StorageMigration.Request(
                        sourceDir, Optional.empty(), directory.resolve("b"), targetStorage);
        String message =
                assertThrows(
                                StorageException.CorruptionException.class,
                                () -> StorageMigration.run(request))
                        .getMessage();
        assertTrue(message.startsWith("the copy of the state has 0 items with digest "), message);
        assertTrue(message.contains(", expected 600 with digest "), message);
    }

    @Test
    void nonDurableTargetPluginIsRejected() throws IOException {
        Path sourceDir = directory.resolve("a");
        writeMemberData(sourceDir, "file");
        var request =
                new StorageMigration.Request(
                        sourceDir,
                        Optional.empty(),
                        directory.resolve("b"),
                        storageConfig("memory", "xodus"));
        assertThrows(ConfigException.class, () -> StorageMigration.run(request));
        assertTrue(Files.notExists(directory.resolve("b")));
    }
}
