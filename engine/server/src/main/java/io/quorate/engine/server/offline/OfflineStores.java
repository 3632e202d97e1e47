package io.quorate.engine.server.offline;

import io.quorate.api.http.server.ConfigException;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.plugin.PluginRegistry.StoragePlugin;
import io.quorate.engine.server.storage.Stores;
import io.quorate.spi.storage.FormatMarker;
import io.quorate.spi.storage.NioFileIo;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageProvider.Part;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Opens logs and states while no member runs on them, each for itself. What it has opened its
 * callers close, before this.
 */
final class OfflineStores implements AutoCloseable {
    private final ServerConfig.Storage storage;
    private final PluginRegistry plugins;
    private final ExecutorService background =
            Executors.newCachedThreadPool(
                    Thread.ofPlatform().daemon().name("storage-background-", 0).factory());

    /**
     * @param storage the settings of all plugins, and where others are than ours
     */
    OfflineStores(ServerConfig.Storage storage) {
        this.storage = storage;
        this.plugins = PluginRegistry.load(storage.plugins());
    }

    /**
     * The plugin that wrote a directory.
     *
     * @throws ConfigException for a directory that does not tell, or a plugin that is not there
     */
    StoragePlugin pluginOf(Path directory, Part part) throws IOException {
        FormatMarker marker =
                FormatMarker.find(new NioFileIo(), directory)
                        .orElseThrow(() ->
                                new ConfigException(
                                        directory
                                                + " does not say which plugin wrote it; check"
                                                + " --data-dir, and --wal-dir if the log is"
                                                + " elsewhere"));
        return plugins.find(marker.plugin(), part);
    }

    /**
     * A plugin whose data outlives the process.
     *
     * @throws ConfigException for one that is not there, or is another
     */
    StoragePlugin durablePlugin(String name, Part part) {
        StoragePlugin plugin = plugins.find(name, part);
        if (plugin.provider().capabilities().durable()) return plugin;
        throw new ConfigException(
                "plugin \"" + name + "\" keeps nothing when the process ends; choose another");
    }

    RaftLog openLog(StoragePlugin plugin, Path directory) {
        return plugin.openLog(env(plugin, directory, Part.LOG));
    }

    StateStore openState(StoragePlugin plugin, Path directory) {
        return plugin.openState(env(plugin, directory, Part.STATE));
    }

    private Stores.Env env(StoragePlugin plugin, Path directory, Part part) {
        return new Stores.Env(
                directory,
                Stores.settings(storage, plugin, part),
                background,
                (timing, nanos) -> {},
                failure -> {});
    }

    @Override
    public void close() {
        background.shutdown();
    }
}
