package io.quorate.etcd.config;

import io.quorate.api.http.server.ConfigException;
import io.quorate.cli.system.DistributionConfig;
import io.quorate.engine.server.storage.MemberDescriptor;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.etcd.flags.ParsedFlags;
import io.quorate.etcd.flags.ServerFlags;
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

    /** Call this after the user's configuration is applied, and before the distribution's. */
    public static void apply(DistributionConfig distribution, ParsedFlags values) {
        try {
            String dataDir =
                    value("data-dir", distribution, values)
                            .orElse(value("name", distribution, values).orElse("") + ".etcd");
            MemberLayout layout =
                    new MemberLayout(
                            Path.of(dataDir), value("wal-dir", distribution, values).map(Path::of));
            MemberDescriptor.recordedFlags(layout)
                    .forEach((flag, plugin) -> {
                        if (!values.isSet(flag)) values.set(ServerFlags.get(flag), plugin);
                    });
        } catch (ConfigException | StorageException | InvalidPathException e) {
            // The server reports an unusable directory, after any errors in the flags.
        }
    }

    private static Optional<String> value(
            String flag, DistributionConfig distribution, ParsedFlags values) {
        boolean isOverridden = values.isSet(flag) || values.defaultOverrides().containsKey(flag);
        String text = values.string(flag);
        return Optional.of(isOverridden ? text : distribution.value(flag).orElse(text))
                .filter(value -> !value.isEmpty());
    }
}
