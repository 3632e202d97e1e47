package io.quorate.engine.server.offline;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.plugin.PluginRegistry.StoragePlugin;
import io.quorate.engine.server.plugin.StorageName;
import io.quorate.engine.server.storage.DataDirectory;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.spi.storage.FormatMarker;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.toolkit.NioFileIo;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** The state store of a stopped member, opened with the plugin that wrote it. Not thread-safe. */
public final class OfflineState implements AutoCloseable {
    private static final long LOCK_RETRY_MILLIS = 50;

    private final StateStore store;
    private final OfflineStores stores;

    private OfflineState(StateStore store, OfflineStores stores) {
        this.store = store;
        this.stores = stores;
    }

    /** Returns the state directory within a data directory. */
    public static Path directory(Path dataDir) {
        return MemberLayout.of(dataDir).stateDir();
    }

    /**
     * Opens the state store of a data directory.
     *
     * @param plugins the directory of additional plugins
     * @param settings plugin settings by plugin name; only those of the plugins that wrote the
     *     state store are used
     * @param lockTimeout how long to wait for a running member to release the directory; zero waits
     *     indefinitely
     * @throws ConfigException if the directory has no state store or its plugin is not installed
     * @throws StorageException.LockedException if the member is still running after the timeout
     * @throws StorageException if the store cannot be opened
     */
    public static OfflineState open(
            Path dataDir,
            Optional<Path> plugins,
            Map<String, Map<String, String>> settings,
            Duration lockTimeout)
            throws IOException {
        Path directory = directory(dataDir);
        DataDirectory.requireQuorateFormat(dataDir);
        if (!Files.isDirectory(directory)) {
            throw new ConfigException("stat " + directory + ": no such file or directory");
        }
        FormatMarker marker =
                FormatMarker.find(new NioFileIo(), directory)
                        .orElseThrow(() ->
                                new ConfigException(
                                        directory
                                                + " has no STAMP file to identify its storage"
                                                + " plugin; start the member once, or restore it"
                                                + " from a snapshot"));
        StorageName name = StorageName.parse(marker.plugin());
        var storage = new ServerConfig.Storage(name.backend(), name.backend(), settings, plugins);
        PluginRegistry registry = PluginRegistry.load(plugins);
        StoragePlugin plugin = registry.findStoragePlugin(name, Part.STATE, storage);
        var stores = new OfflineStores(storage, registry);
        try {
            return new OfflineState(
                    open(() -> stores.openState(plugin, directory), lockTimeout), stores);
        } catch (RuntimeException | Error e) {
            stores.close();
            throw e;
        }
    }

    private static StateStore open(Supplier<StateStore> opener, Duration timeout) {
        long start = System.nanoTime();
        while (true) {
            try {
                return opener.get();
            } catch (StorageException.LockedException e) {
                boolean waitIndefinitely = timeout.isZero();
                if (!waitIndefinitely && System.nanoTime() - start > timeout.toNanos()) throw e;
                sleepBeforeRetry(e);
            }
        }
    }

    private static void sleepBeforeRetry(StorageException.LockedException locked) {
        try {
            Thread.sleep(LOCK_RETRY_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw locked;
        }
    }

    /** Returns the store, which {@link #close} closes. */
    public StateStore store() {
        return store;
    }

    @Override
    public void close() {
        try {
            store.close();
        } finally {
            stores.closeAndWait();
        }
    }
}
