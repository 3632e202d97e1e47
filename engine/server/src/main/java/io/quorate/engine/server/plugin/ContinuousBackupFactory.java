package io.quorate.engine.server.plugin;

import static io.quorate.engine.settings.BackupSettings.BACKUP_RETENTION;
import static io.quorate.engine.settings.BackupSettings.BACKUP_SETTING;
import static io.quorate.engine.settings.BackupSettings.BACKUP_SNAPSHOT_INTERVAL;
import static io.quorate.engine.settings.BackupSettings.BACKUP_URL;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.LogFields;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.backup.capture.BackupPolicy;
import io.quorate.engine.backup.capture.ContinuousBackup;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.spi.backup.BackupStore;
import io.quorate.spi.storage.BackupDecorator;
import io.quorate.spi.storage.StorageProvider.Part;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Creates the continuous backup of a member from its plugins. */
public final class ContinuousBackupFactory {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");

    private ContinuousBackupFactory() {}

    /**
     * Opens the store without accessing it. The caller must close the result.
     *
     * @param dataDirs the directories of the member, which must not contain the backup
     * @return empty if no backup is configured
     * @throws ConfigException if the URL or a setting is invalid, the URL is in the data directory,
     *     a plugin is missing, or the member's storage decorator does not support backups
     */
    public static Optional<ContinuousBackup> open(
            ServerConfig config,
            List<Path> dataDirs,
            PluginRegistry plugins,
            long memoryBytes,
            MetricRegistry metrics) {
        String url = config.get(BACKUP_URL);
        if (url.isEmpty()) return Optional.empty();
        var policy =
                new BackupPolicy(
                        config.get(BACKUP_SNAPSHOT_INTERVAL), config.get(BACKUP_RETENTION));
        ServerConfig.Storage storage = config.storage();
        Optional<BackupDecorator> decorator =
                Optional.of(StorageName.of(storage, Part.LOG))
                        .filter(StorageName::isDecorated)
                        .map(name ->
                                BackupPlugins.decorator(
                                        plugins, name.decorator(), storage.settings()));
        StoreLocation.requireOutside("backup", BackupPlugins.parseUrl(url), dataDirs);
        BackupStore store =
                BackupPlugins.openStore(plugins, url, config.get(BACKUP_SETTING).byPlugin());
        LOG.log(
                INFO,
                "configured continuous backup",
                LogFields.of(
                        "backup-url",
                        url,
                        "encrypted",
                        decorator.isPresent(),
                        "snapshot-interval",
                        policy.snapshotInterval().toSeconds() + "s",
                        "retention",
                        policy.retention().toSeconds() + "s"));
        return Optional.of(new ContinuousBackup(store, decorator, policy, memoryBytes, metrics));
    }
}
