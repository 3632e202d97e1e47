package io.quorate.engine.server.storage;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.PluginArtifacts;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.plugin.StorageName;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider.Part;

import java.nio.file.Path;
import java.util.Optional;

/** The start-up checks for storage plugins and decorators. They modify nothing. */
public final class StoragePluginCheck {
    private StoragePluginCheck() {}

    /**
     * Checks that the selected decorator accepts its settings, and that both stores can be read
     * with the plugins that wrote them. Call this before anything is converted or recovered.
     *
     * @throws ConfigException if a plugin that wrote a store is not installed, or if a decorator is
     *     not installed, rejects its settings, or was neither selected nor explicitly removed
     * @throws StorageException if a decorator cannot read a store, for example without its key
     */
    public static void requireUsable(ServerConfig config, PluginRegistry plugins) {
        ServerConfig.Storage storage = config.storage();
        MemberLayout layout = MemberLayout.of(config);
        for (Part part : Part.values()) {
            Path directory = part == Part.LOG ? layout.logDir() : layout.stateDir();
            Optional<StorageName> recorded =
                    MemberLayout.pluginOf(directory).map(StorageName::parse);
            if (recorded.isEmpty()) continue;
            requireInstalled(recorded.get(), directory, plugins);
            if (!recorded.get().isDecorated()) continue;
            if (storage.decorator().isEmpty()) {
                throw new ConfigException(
                        ("%s was written with the storage decorator \"%s\"; use"
                                        + " --storage-decorator=%2$s, or --storage-decorator=none to"
                                        + " convert the data")
                                .formatted(directory, recorded.get().decorator()));
            }
            plugins.findStoragePlugin(recorded.get(), part, storage).needsRewrite(directory, part);
        }
        if (storage.decorator().isEmpty()) return;
        plugins.findStoragePlugin(StorageName.of(storage, Part.LOG), Part.LOG, storage);
    }

    private static void requireInstalled(StorageName name, Path directory, PluginRegistry plugins) {
        String missing;
        if (plugins.storagePlugins().stream().noneMatch(p -> p.name().equals(name.backend()))) {
            missing = name.backend();
        } else if (name.isDecorated() && !plugins.hasStorageDecorator(name.decorator())) {
            missing = name.decorator();
        } else {
            return;
        }
        throw new ConfigException(
                "%s was written with the plugin \"%s\", which is not installed; it is needed to read or convert the data. Install it, or set --plugins-dir%s"
                        .formatted(directory, missing, PluginArtifacts.hint("storage", missing)));
    }
}
