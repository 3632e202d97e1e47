package io.quorate.engine.server.plugin;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.LogFields;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.http.server.ConfigException;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.backup.capture.ContinuousBackup;
import io.quorate.engine.server.config.BackupConfig;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.spi.backup.BackupStore;
import io.quorate.spi.storage.BackupDecorator;
import io.quorate.spi.storage.StorageProvider.Part;

import java.util.List;
import java.util.Optional;

/** Creates the continuous backup of a member from its plugins. */
public final class ContinuousBackupFactory {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.server");

    private ContinuousBackupFactory() {}

    /**
     * Opens the store without accessing it. The caller must close the result.
     *
     * @throws ConfigException if the URL or a setting is invalid, the URL is in the data directory,
     *     a plugin is missing, or the member's storage decorator does not support backups
     */
    public static ContinuousBackup open(
            BackupConfig config,
            ServerConfig server,
            PluginRegistry plugins,
            MemoryBudget memory,
            MetricRegistry metrics) {
        ServerConfig.Storage storage = server.storage();
        Optional<BackupDecorator> decorator =
                Optional.of(StorageName.of(storage, Part.LOG))
                        .filter(StorageName::isDecorated)
                        .map(name ->
                                BackupPlugins.decorator(
                                        plugins, name.decorator(), storage.settings()));
        BackupStore store = BackupPlugins.openStore(plugins, config.url(), config.settings());
        try {
            BackupLocation.requireOutside(
                    BackupPlugins.parseUrl(config.url()),
                    List.of(
                            server.dataDir(),
                            server.memberDir(),
                            server.stateDir(),
                            server.logDir()));
        } catch (ConfigException e) {
            store.close();
            throw e;
        }
        LOG.log(
                INFO,
                "configured continuous backup",
                LogFields.of(
                        "backup-url",
                        config.url(),
                        "encrypted",
                        decorator.isPresent(),
                        "snapshot-interval",
                        config.policy().snapshotInterval().toSeconds() + "s",
                        "retention",
                        config.policy().retention().toSeconds() + "s"));
        return new ContinuousBackup(store, decorator, config.policy(), memory, metrics);
    }
}
