package io.quorate.engine.server.plugin;

import io.quorate.api.common.ConfigException;
import io.quorate.api.optional.OptionalModules;
import io.quorate.spi.backup.BackupStore;
import io.quorate.spi.backup.BackupStoreProvider;
import io.quorate.spi.storage.BackupDecorator;
import io.quorate.spi.storage.StorageDecoratorProvider;

import java.net.URI;
import java.util.Map;
import java.util.Optional;

/** Opens the plugins that backups use, for the server and for the offline tools. */
public final class BackupPlugins {
    private static final StoreKind BACKUP = new StoreKind("backup", "file:///var/backups/etcd");

    private BackupPlugins() {}

    /**
     * Validates a backup URL. A valid one has no credentials, so it can be logged. An invalid one
     * may have some, so no message quotes it.
     *
     * @throws ConfigException if it is malformed, or has user information, a query or a fragment
     */
    public static URI parseUrl(String text) {
        return BACKUP.parseUrl(text);
    }

    /**
     * Opens a store without accessing it. The caller must close it.
     *
     * @param settings the values of {@code --backup-setting}, by scheme and key
     * @throws ConfigException if the URL or a setting is invalid, or the plugin is missing or
     *     faulty
     */
    public static BackupStore openStore(
            PluginRegistry registry, String url, Map<String, Map<String, String>> settings) {
        OptionalModules.requireLibrary(
                "net.jpountz.lz4.LZ4Factory", "engine/compression", "a backup URL");
        return BACKUP.open(
                registry, registry.backupStores(), url, settings, BackupStoreProvider::open);
    }

    /**
     * Returns what a storage decorator applies to backup objects.
     *
     * @param name the name of the decorator, not {@code none}
     * @param settings the values of {@code --storage-setting}, by plugin and key
     * @throws ConfigException if the decorator is not installed, rejects its settings or does not
     *     support backups
     */
    public static BackupDecorator decorator(
            PluginRegistry registry, String name, Map<String, Map<String, String>> settings) {
        return findDecorator(registry, name, settings)
                .orElseThrow(() ->
                        new ConfigException(
                                "the storage decorator \"%s\" does not support backups, which would bypass it; remove --backup-url, or install a version of the plugin that supports them"
                                        .formatted(name)));
    }

    /** Like {@link #decorator}, but returns empty if the decorator does not support backups. */
    public static Optional<BackupDecorator> findDecorator(
            PluginRegistry registry, String name, Map<String, Map<String, String>> settings) {
        StorageDecoratorProvider provider = registry.storageDecorators().find(name);
        var values =
                registry.settings(
                        "storage decorator", provider, settings.getOrDefault(name, Map.of()));
        return PluginCalls.configure(
                "storage decorator", provider, () -> provider.create(values).backupDecorator());
    }
}
