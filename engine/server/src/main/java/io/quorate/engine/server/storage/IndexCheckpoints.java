package io.quorate.engine.server.storage;

import io.quorate.api.common.LogFields;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.BackupPlugins;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.plugin.StorageName;
import io.quorate.engine.state.checkpoint.CheckpointFiles;
import io.quorate.engine.state.checkpoint.CheckpointOptions;
import io.quorate.spi.storage.BackupDecorator;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.toolkit.NioFileIo;

import java.util.Optional;

/**
 * Places the checkpoints of the key index in {@code member/index}. They contain keys, so a storage
 * decorator encodes them as it does backup objects.
 */
public final class IndexCheckpoints {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");

    private IndexCheckpoints() {}

    /** Returns empty if the data is not durable, or if its decorator cannot encode objects. */
    public static Optional<CheckpointOptions> of(ServerConfig config, PluginRegistry plugins) {
        if (!Stores.isDurable(config.storage(), plugins)) return Optional.empty();
        StorageName name = StorageName.of(config.storage(), Part.STATE);
        Optional<BackupDecorator> decorator = Optional.empty();
        if (name.isDecorated()) {
            decorator =
                    BackupPlugins.findDecorator(
                            plugins, name.decorator(), config.storage().settings());
            if (decorator.isEmpty()) {
                LOG.log(
                        System.Logger.Level.INFO,
                        "the storage decorator cannot encode index checkpoints; each start rebuilds the key index",
                        LogFields.of("decorator", name.decorator()));
                return Optional.empty();
            }
        }
        var files =
                new CheckpointFiles(new NioFileIo(), MemberLayout.of(config).indexDir(), decorator);
        return Optional.of(new CheckpointOptions(files));
    }
}
