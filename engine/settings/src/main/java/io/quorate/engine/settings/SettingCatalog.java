package io.quorate.engine.settings;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The index of all settings: those of etcd 3.5 to 3.7 and Quorate's own. */
public final class SettingCatalog {
    /** The sections of the help text, in order. */
    public static final List<Section> SECTIONS =
            List.of(
                    MemberSettings.MEMBER,
                    ClusteringSettings.CLUSTERING,
                    SecuritySettings.SECURITY,
                    SecuritySettings.AUTH,
                    ObservabilitySettings.MONITORING,
                    ObservabilitySettings.LOGGING,
                    ObservabilitySettings.TRACING,
                    FeatureSettings.FEATURES,
                    FeatureSettings.UNSAFE,
                    LegacySettings.LEGACY,
                    PluginSettings.STORAGE,
                    SecuritySettings.ROOT_ACCOUNT,
                    SecuritySettings.PRIVATE_KEYS,
                    PluginSettings.EXTERNAL_AUTH,
                    PluginSettings.ADMISSION,
                    BackupSettings.BACKUP,
                    WitnessSettings.WITNESS,
                    SiteSettings.SITES,
                    PolicySettings.MEMORY,
                    PolicySettings.POLICY,
                    PolicySettings.CONSOLE);

    /** The settings of all sections, in order. */
    public static final List<Setting<?>> ALL =
            SECTIONS.stream().flatMap(section -> section.settings().stream()).toList();

    /** Every accepted flag, including the obsolete ones. */
    public static final List<Setting<?>> ACCEPTED =
            Stream.concat(ALL.stream(), LegacySettings.OBSOLETE.settings().stream()).toList();

    private static final Map<String, Setting<?>> BY_NAME =
            ACCEPTED.stream().collect(Collectors.toMap(Setting::name, setting -> setting));

    private SettingCatalog() {}

    /** Looks up an accepted flag by name. */
    public static Optional<Setting<?>> find(String name) {
        return Optional.ofNullable(BY_NAME.get(name));
    }

    /**
     * Returns an accepted flag that is known to exist.
     *
     * @throws IllegalArgumentException if there is no such flag
     */
    public static Setting<?> get(String name) {
        return find(name).orElseThrow(() -> new IllegalArgumentException("unknown flag " + name));
    }
}
