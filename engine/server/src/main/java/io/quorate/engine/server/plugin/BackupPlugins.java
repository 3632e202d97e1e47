package io.quorate.engine.server.plugin;

import io.quorate.api.common.ConfigException;
import io.quorate.spi.backup.BackupStore;
import io.quorate.spi.backup.BackupStoreProvider;
import io.quorate.spi.plugin.Settings;
import io.quorate.spi.storage.BackupDecorator;
import io.quorate.spi.storage.StorageDecoratorProvider;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** Opens the plugins that backups use, for the server and for the offline tools. */
public final class BackupPlugins {
    private static final String EXAMPLES = "file:///var/backups/etcd or s3://BUCKET/PREFIX";

    private BackupPlugins() {}

    /**
     * Validates a backup URL. A valid one has no credentials, so it can be logged. An invalid one
     * may have some, so no message quotes it.
     *
     * @throws ConfigException if it is malformed, or has user information, a query or a fragment
     */
    public static URI parseUrl(String text) {
        URI url;
        try {
            url = new URI(text);
        } catch (URISyntaxException e) {
            throw new ConfigException(
                    "the backup URL is malformed (%s); write it like %s, and percent-encode special characters"
                            .formatted(e.getReason(), EXAMPLES));
        }
        if (url.getScheme() == null || url.isOpaque()) {
            throw new ConfigException(
                    "the backup URL must start with a scheme and ://, like " + EXAMPLES);
        }
        // A password with a slash in it moves the @ into the path.
        boolean hasUserInfo = url.getRawAuthority() != null && text.contains("@");
        if (hasUserInfo || url.getRawQuery() != null || url.getRawFragment() != null) {
            throw new ConfigException(
                    "the backup URL must not contain credentials, a query or a fragment; configure the store with --backup-setting");
        }
        return url;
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
        URI parsed = parseUrl(url);
        String scheme = parsed.getScheme().toLowerCase(Locale.ROOT);
        BackupStoreProvider provider = findProvider(registry, scheme);
        for (String other : settings.keySet()) {
            if (!other.equals(scheme)) {
                throw new ConfigException(
                        "--backup-setting configures \"%s\", but the backup URL selects \"%s\"; write --backup-setting=%2$s.KEY=VALUE"
                                .formatted(other, scheme));
            }
        }
        var values =
                new Settings("backup store " + scheme, settings.getOrDefault(scheme, Map.of()));
        return PluginCalls.configure("backup", provider, () -> provider.open(parsed, values));
    }

    private static BackupStoreProvider findProvider(PluginRegistry registry, String scheme) {
        try {
            return registry.backupStores().find(scheme);
        } catch (ConfigException e) {
            if (!scheme.equals("s3")) throw e;
            throw new ConfigException(
                    "s3:// URLs need the plugin \"s3\", which is not installed; install it with etcd plugins install (see docs/operations/s3.md)",
                    e);
        }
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
                new Settings("storage decorator " + name, settings.getOrDefault(name, Map.of()));
        return PluginCalls.configure(
                "storage decorator", provider, () -> provider.create(values).backupDecorator());
    }
}
