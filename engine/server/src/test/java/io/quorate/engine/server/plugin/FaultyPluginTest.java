package io.quorate.engine.server.plugin;

import static io.quorate.engine.settings.PluginSettings.TRANSPORT;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.server.EtcdServer;
import io.quorate.engine.server.TestConfigs;
import io.quorate.engine.server.TestPluginBuilder;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.config.ServerConfig.Storage;
import io.quorate.spi.storage.StorageProvider;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/** Checks that a faulty or misconfigured plugin fails the start with a one-line explanation. */
@Timeout(120)
class FaultyPluginTest {
    private static final String OPEN_LOG_SIGNATURE = "public RaftLog openLog(StorageEnv env)";
    private static final String OPEN_STATE_SIGNATURE =
            "public StateStore openState(StorageEnv env)";

    @TempDir Path directory;

    @Test
    void missingNativeLibraryErrorNamesPluginAndJar() throws IOException {
        TestPluginBuilder.storage()
                .withMethod(
                        OPEN_STATE_SIGNATURE, "System.loadLibrary(\"acme-native\"); return null;")
                .install(pluginsDir(), "acme");
        String message = startError(storage("file", "acme", Map.of()));
        assertTrue(message.startsWith("storage plugin \"acme\" (version 2.5, "), message);
        assertTrue(message.contains("acme/acme.jar) cannot open the state store in "), message);
        assertTrue(message.contains("java.lang.UnsatisfiedLinkError: no acme-native"), message);
        assertTrue(message.contains("provide the native library for"), message);
        assertFalse(message.contains("\n"), message);
    }

    @Test
    @Tag("T32")
    void pluginExceptionIsReportedWithRootCause() throws IOException {
        TestPluginBuilder.storage()
                .withMethod(
                        OPEN_LOG_SIGNATURE,
                        "throw new IllegalStateException(\"no engine\", new Exception(\"no"
                                + " license\"));")
                .install(pluginsDir(), "acme");
        String message = startError(storage("acme", "file", Map.of()));
        assertTrue(message.contains("cannot open the raft log in "), message);
        assertTrue(
                message.contains("no engine, caused by java.lang.Exception: no license"), message);
    }

    @Test
    void unrelatedIllegalArgumentIsReportedAsPluginFailure() throws IOException {
        TestPluginBuilder.storage()
                .withMethod(
                        OPEN_LOG_SIGNATURE, "throw new IllegalArgumentException(\"no acme here\");")
                .install(pluginsDir(), "acme");
        String message = startError(storage("acme", "file", Map.of()));
        assertTrue(message.startsWith("storage plugin \"acme\" (version 2.5, "), message);
    }

    /**
     * A store left open would keep its lock, and the next start in this process would wait forever.
     */
    @Test
    void stateStoreIsClosedWhenLogFailsToOpen() throws Exception {
        TestPluginBuilder.storage()
                .withMethod(
                        OPEN_LOG_SIGNATURE, "throw new NoClassDefFoundError(\"com/acme/Engine\");")
                .install(pluginsDir(), "acme");
        assertTrue(startError(storage("acme", "file", Map.of())).contains("com/acme/Engine"));
        EtcdServer.start(config(storage("file", "file", Map.of()), "tcp")).close();
    }

    @Test
    void nullReturnedByPluginFailsStart() throws IOException {
        TestPluginBuilder.storage()
                .withMethod(OPEN_STATE_SIGNATURE, "return null;")
                .install(pluginsDir(), "acme");
        assertTrue(startError(storage("file", "acme", Map.of())).contains("it returned null"));
    }

    @Test
    void transportFailureNamesPluginAndJar() throws IOException {
        TestPluginBuilder.transport()
                .withMethod(
                        "public Transport open(TransportEnv env, TransportHandler handler)",
                        "throw new UnsatisfiedLinkError(\"missing native library\");")
                .install(pluginsDir(), "acme");
        String message = startError(config(storage("file", "file", Map.of()), "acme"));
        assertTrue(message.startsWith("transport plugin \"acme\" (version 2.5, "), message);
        assertTrue(message.contains("missing native library"), message);
    }

    @Test
    void unknownSettingErrorListsValidSettings() {
        var settings = Map.of("file", Map.of("state.cache-byte", "1MiB"));
        assertEquals(
                "state store file has no setting \"cache-byte\" (did you mean \"cache-bytes\"?);"
                        + " valid settings: block-bytes, cache-bytes, memtable-bytes, tables-max",
                startError(storage("memory", "file", settings)));
    }

    @Test
    void settingForUnusedPluginIsRejected() {
        var settings = Map.of("xodus", Map.of("state.cache-bytes", "1MiB"));
        assertTrue(
                startError(storage("file", "file", settings))
                        .startsWith(
                                "--storage-setting names plugin \"xodus\", which stores neither"));
    }

    @Test
    @Tag("T32")
    void duplicatePluginNameFailsStartEvenIfUnused() throws IOException {
        TestPluginBuilder.storage().install(pluginsDir(), "one");
        TestPluginBuilder.storage().install(pluginsDir(), "two");
        String message = startError(storage("file", "file", Map.of()));
        assertTrue(message.startsWith("two storage plugins are named \"acme\": "), message);
    }

    @Test
    @Tag("T32")
    void incompatibleSpiMajorVersionFailsStart() throws IOException {
        TestPluginBuilder.storage()
                .withMethod("public int spiMajor()", "return 2;")
                .install(pluginsDir(), "acme");
        String message = startError(storage("file", "acme", Map.of()));
        assertTrue(
                message.contains(
                        "was built for version 2."
                                + StorageProvider.SPI_MINOR
                                + " of the storage SPI"),
                message);
    }

    private Path pluginsDir() throws IOException {
        return Files.createDirectories(directory.resolve("plugins"));
    }

    private Storage storage(
            String logPlugin, String statePlugin, Map<String, Map<String, String>> settings) {
        return new Storage(
                logPlugin, statePlugin, settings, Optional.of(directory.resolve("plugins")));
    }

    private String startError(Storage storage) {
        return startError(config(storage, "tcp"));
    }

    private ServerConfig config(Storage storage, String transport) {
        return TestConfigs.withStorage(
                        TestConfigs.singleMember(directory.resolve("data"), "file"), storage)
                .with(TRANSPORT, transport);
    }

    private static String startError(ServerConfig config) {
        return assertThrows(ConfigException.class, () -> EtcdServer.start(config).close())
                .getMessage();
    }
}
