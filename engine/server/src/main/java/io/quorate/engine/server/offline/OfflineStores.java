package io.quorate.engine.server.offline;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberScope;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.plugin.PluginRegistry.StoragePlugin;
import io.quorate.engine.server.plugin.StorageName;
import io.quorate.engine.server.storage.Stores;
import io.quorate.spi.storage.FormatMarker;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.toolkit.NioFileIo;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Opens Raft logs and state stores individually while no member is using them. Callers must close
 * the stores before closing this.
 */
final class OfflineStores implements AutoCloseable {
    /** The memory for the storage plugins, as in a member with this heap. */
    private final long storageBytes = MemoryBudget.ofMaxHeap().storageBytes();

    private final ServerConfig.Storage storage;
    private final PluginRegistry plugins;
    private final ExecutorService backgroundExecutor =
            Executors.newCachedThreadPool(
                    MemberScope.platformThread().daemon().name("storage-background-", 0).factory());

    /**
     * Loads the plugins.
     *
     * @param storage the plugin directory and the settings of all plugins
     */
    OfflineStores(ServerConfig.Storage storage) {
        this(storage, PluginRegistry.load(storage.plugins()));
    }

    OfflineStores(ServerConfig.Storage storage, PluginRegistry plugins) {
        this.storage = storage;
        this.plugins = plugins;
    }

    /**
     * Returns the plugin that wrote a directory.
     *
     * @throws ConfigException if the directory has no format marker or the plugin is not installed
     */
    StoragePlugin detectPlugin(Path directory, Part part) throws IOException {
        FormatMarker marker =
                FormatMarker.find(new NioFileIo(), directory)
                        .orElseThrow(() ->
                                new ConfigException(
                                        directory
                                                + " has no STAMP file to identify its storage"
                                                + " plugin; check --data-dir, and --wal-dir if the"
                                                + " log is stored separately"));
        try {
            return plugins.findStoragePlugin(StorageName.parse(marker.plugin()), part, storage);
        } catch (ConfigException e) {
            throw new ConfigException(
                    "cannot read %s without the plugin that wrote it: %s"
                            .formatted(directory, e.getMessage()),
                    e);
        }
    }

    /**
     * Returns the selected plugin for a part, which must persist its data.
     *
     * @throws ConfigException if it is not installed or not durable
     */
    StoragePlugin requireDurablePlugin(Part part) {
        StoragePlugin plugin = Stores.selectedPlugin(storage, plugins, part);
        if (plugin.provider().capabilities().durable()) return plugin;
        throw new ConfigException(
                "storage plugin \""
                        + plugin.name()
                        + "\" does not persist data; choose a durable plugin");
    }

    /** Rejects the settings of a storage decorator that the target would silently not use. */
    void rejectUnselectedDecorator() {
        Stores.rejectUnselectedDecorator(storage, plugins);
    }

    RaftLog openLog(StoragePlugin plugin, Path directory) {
        return plugin.openLog(createEnv(plugin, directory, Part.LOG, false));
    }

    /** Opens the valid prefix of a log. It must be a temporary copy, because the rest is lost. */
    RaftLog openLogPrefix(StoragePlugin plugin, Path directory) {
        return plugin.openLog(createEnv(plugin, directory, Part.LOG, true));
    }

    StateStore openState(StoragePlugin plugin, Path directory) {
        return plugin.openState(createEnv(plugin, directory, Part.STATE, false));
    }

    private Stores.Env createEnv(
            StoragePlugin plugin, Path directory, Part part, boolean acceptsLogPrefix) {
        return new Stores.Env(
                directory,
                Stores.settings(storage, plugins, plugin, part),
                Stores.memoryBudgetBytes(storageBytes, part),
                0,
                backgroundExecutor,
                (timing, nanos) -> {},
                failure -> {},
                acceptsLogPrefix);
    }

    /** Closes this, and waits for the background tasks of the closed stores. */
    void closeAndWait() {
        backgroundExecutor.close();
    }

    @Override
    public void close() {
        backgroundExecutor.shutdown();
    }
}
