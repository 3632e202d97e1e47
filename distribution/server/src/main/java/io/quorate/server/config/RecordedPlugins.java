package io.quorate.server.config;

import static io.quorate.engine.server.config.ServerConfig.Storage.NO_DECORATOR;
import static io.quorate.engine.settings.MemberSettings.DATA_DIR;
import static io.quorate.engine.settings.MemberSettings.NAME;
import static io.quorate.engine.settings.MemberSettings.WAL_DIR;
import static io.quorate.engine.settings.PluginSettings.STORAGE_DECORATOR;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.Product;
import io.quorate.cli.system.DistributionConfig;
import io.quorate.engine.server.storage.MemberDescriptor;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.Setting;
import io.quorate.engine.settings.SettingCatalog;
import io.quorate.spi.storage.StorageException;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Sets omitted storage and transport flags to the plugins that the data directory records. These
 * take precedence over a distribution's defaults, so only the user can change a member's plugins.
 */
public final class RecordedPlugins {
    private RecordedPlugins() {}

    /**
     * Call this after the user's configuration is applied, and before the distribution's.
     *
     * @throws ConfigException if existing data lacks the distribution's decorator, which may be
     *     encryption, and the user has not chosen one
     */
    public static Configuration apply(DistributionConfig distribution, Configuration explicit) {
        Configuration values = explicit;
        try {
            MemberLayout layout = layout(distribution, values);
            for (var recorded : MemberDescriptor.recordedFlags(layout).entrySet()) {
                Setting<?> flag = SettingCatalog.get(recorded.getKey());
                if (!values.isSet(flag)) values = values.with(flag, recorded.getValue());
            }
        } catch (ConfigException | StorageException | InvalidPathException e) {
            // The server reports an unusable directory, after any errors in the flags.
        }
        Optional<String> wanted =
                value(STORAGE_DECORATOR, distribution, explicit)
                        .filter(name -> !name.equals(NO_DECORATOR));
        Optional<String> actual = value(STORAGE_DECORATOR, distribution, values);
        if (wanted.isEmpty() || wanted.equals(actual)) return values;
        throw new ConfigException(
                "this distribution uses the storage decorator \"%s\", but the existing data does not; set --storage-decorator=%1$s to convert the data, or --storage-decorator=%s to keep it as it is"
                        .formatted(wanted.get(), actual.orElse(NO_DECORATOR)));
    }

    /** Returns the directories that the values select, or else the distribution's defaults. */
    static MemberLayout layout(DistributionConfig distribution, Configuration values) {
        String dataDir =
                value(DATA_DIR, distribution, values)
                        .orElse(
                                Product.CURRENT.defaultDataDir(
                                        value(NAME, distribution, values).orElse("")));
        return new MemberLayout(
                Path.of(dataDir), value(WAL_DIR, distribution, values).map(Path::of));
    }

    private static Optional<String> value(
            Setting<?> flag, DistributionConfig distribution, Configuration values) {
        boolean isOverridden = values.isSet(flag) || values.defaultOverrides().containsKey(flag);
        String text = values.text(flag);
        return Optional.of(isOverridden ? text : distribution.value(flag.name()).orElse(text))
                .filter(value -> !value.isEmpty());
    }
}
