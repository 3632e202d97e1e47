package io.quorate.server.config;

import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.InvalidValueException;
import io.quorate.engine.server.config.DiscoverySelection;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.Setting;
import io.quorate.engine.settings.Setting.Trait;
import io.quorate.spi.discovery.InitialCluster;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * A value that the operator wrote, but that the member does not read: it is misspelled, misplaced,
 * overwritten or beside a configuration file.
 *
 * @param text the value, in the syntax of the flag
 * @param isReplaceable whether it is enough that the setting has some value
 * @param refusal the error message, which names the place and the next step
 */
record IgnoredSetting(Setting<?> setting, String text, boolean isReplaceable, String refusal) {
    /** The alternative ways to find the other members. */
    private static final List<Setting<?>> PEER_SOURCES = DiscoverySelection.selectingFlags();

    IgnoredSetting(Setting<?> setting, String text, String refusal) {
        this(setting, text, setting.has(Trait.REPLACEABLE), refusal);
    }

    /**
     * Compares the value with the member's final configuration.
     *
     * @throws ConfigException if the setting is critical, and asks for something that is not in
     *     effect
     */
    void check(Configuration effective) {
        if (!setting.isCritical() || text.isEmpty()) return;
        if (isReplaceable && effective.hasValue(setting)) return;
        try {
            if (setting.isDefault(text) || isInEffect(effective)) return;
        } catch (InvalidValueException | ConfigException e) {
            // An invalid value is not in effect. The exception might quote a secret.
        }
        throw new ConfigException(refusal);
    }

    private boolean isInEffect(Configuration effective) {
        if (text.equals(effective.text(setting)) || setting.isImpliedBy(effective)) return true;
        Configuration requested = effective.with(setting, text);
        if (PEER_SOURCES.contains(setting)) {
            return !findsPeers(setting, requested)
                    || PEER_SOURCES.stream().anyMatch(source -> findsPeers(source, effective));
        }
        return normalize(requested.get(setting)).equals(normalize(effective.get(setting)));
    }

    /** A list of one member, as in the sample file, finds no others. */
    private static boolean findsPeers(Setting<?> source, Configuration values) {
        return values.hasValue(source)
                && (!source.equals(INITIAL_CLUSTER)
                        || InitialCluster.parse(values.text(source), "").peerUrls().size() > 1);
    }

    private static Object normalize(Object value) {
        return value instanceof Optional<?> optional && optional.orElse(null) instanceof Path path
                ? path.toAbsolutePath().normalize()
                : value;
    }

    /** Omits the value, which may be secret. */
    @Override
    public String toString() {
        return refusal;
    }
}
