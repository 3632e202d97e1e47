package io.quorate.engine.settings;

import static io.quorate.engine.settings.MemberSettings.FEATURE_GATES;

import io.quorate.engine.settings.Setting.Support;
import io.quorate.engine.settings.Setting.Trait;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Settings of earlier etcd releases, which are accepted so that a deployment starts unchanged. */
public final class LegacySettings {
    static final Section LEGACY = new Section("Legacy (etcd 3.6 and earlier)");

    public static final Setting<String> DISCOVERY =
            LEGACY.string("discovery", "")
                    .trait(Trait.BOOTSTRAP_TOKEN)
                    .help(
                            "Discovery v2: URL used to bootstrap the cluster.",
                            "Either a token URL of a discovery registry or a key directory on any"
                                    + " server with the v2 API.");

    public static final Setting<String> DISCOVERY_PROXY =
            LEGACY.string("discovery-proxy", "")
                    .trait(Trait.SCHEMELESS_ADDRESS)
                    .trait(Trait.IGNORABLE)
                    .help("Discovery v2: HTTP proxy for the discovery URL.");

    public static final Setting<String> EXPERIMENTAL_ENABLE_V2V3 =
            LEGACY.string("experimental-enable-v2v3", "")
                    .support(Support.DEFAULT_ONLY)
                    .help(
                            "Prefix of v3 keys that emulate the v2 store.",
                            "The emulation was removed after etcd 3.5. Its keys remain readable"
                                    + " through the v3 API.");

    public static final Setting<String> PROXY =
            LEGACY.string("proxy", "off")
                    .support(Support.DEFAULT_ONLY)
                    .help(
                            "Mode of the v2 proxy.",
                            "The v2 proxy was removed after etcd 3.5; use \"etcd gateway\""
                                    + " instead.");

    /** Flags of etcd 0.x and 2.0 that etcd still accepts and ignores. They are not in the help. */
    static final Section OBSOLETE = new Section("");

    private static final List<String> OBSOLETE_NAMES =
            List.of(
                    "cluster-active-size",
                    "cluster-remove-delay",
                    "cluster-sync-interval",
                    "config",
                    "force",
                    "max-result-buffer",
                    "max-retry-attempts",
                    "peer-heartbeat-interval",
                    "peer-election-timeout",
                    "retry-interval",
                    "snapshot",
                    "v",
                    "vv",
                    "test.coverprofile",
                    "test.outputdir");

    // The experimental flags of etcd 3.5 and 3.6, which became stable flags and feature gates.
    private static final String PREFIX = "experimental-";
    private static final Map<String, Alias> ALIASES = new TreeMap<>();
    private static final List<GateAlias> GATE_ALIASES = new ArrayList<>();

    static {
        declareProxyTimeout("proxy-dial-timeout", 1000);
        declareProxyTimeout("proxy-failure-wait", 5000);
        declareProxyTimeout("proxy-read-timeout", 0);
        declareProxyTimeout("proxy-refresh-interval", 30000);
        declareProxyTimeout("proxy-write-timeout", 5000);
        Stream.of(
                        MemberSettings.MEMBER,
                        ObservabilitySettings.LOGGING,
                        ObservabilitySettings.TRACING,
                        FeatureSettings.FEATURES)
                .flatMap(section -> section.settings().stream())
                .filter(setting -> setting.has(Trait.FORMERLY_EXPERIMENTAL))
                .forEach(LegacySettings::declareAlias);
        Stream.of(FeatureGate.values())
                .filter(gate -> !gate.experimentalFlag.isEmpty())
                .sorted(Comparator.comparing(gate -> gate.experimentalFlag))
                .forEach(LegacySettings::declareGateAlias);
        for (String name : OBSOLETE_NAMES) {
            OBSOLETE.text(name, SettingType.IGNORED, "").support(Support.NO_EFFECT).help("");
        }
    }

    private LegacySettings() {}

    /**
     * Copies the value of each experimental setting that is set to its replacement, unless the
     * replacement is set too.
     *
     * @param onDeprecated receives the experimental settings that are set
     */
    public static Configuration translateExperimental(
            Configuration config, Consumer<Setting<?>> onDeprecated) {
        for (Alias alias : ALIASES.values()) {
            if (!config.isSet(alias.experimental)) continue;
            onDeprecated.accept(alias.experimental);
            if (config.isSet(alias.stable)) continue;
            config = config.with(alias.stable, config.text(alias.experimental));
        }
        for (GateAlias alias : GATE_ALIASES) {
            if (!config.isSet(alias.experimental)) continue;
            onDeprecated.accept(alias.experimental);
            if (FeatureGate.parse(config.text(FEATURE_GATES)).containsKey(alias.gate)) continue;
            config = config.with(FEATURE_GATES, alias.gate + "=" + config.get(alias.experimental));
        }
        return config;
    }

    private static void declareProxyTimeout(String name, long defaultMillis) {
        LEGACY.number(name, SettingType.UNSIGNED, defaultMillis)
                .support(Support.NO_EFFECT)
                .help(
                        "Setting of the v2 proxy, in milliseconds.",
                        "The v2 proxy was removed after etcd 3.5.");
    }

    private static void declareAlias(Setting<?> stable) {
        var experimental =
                LEGACY.text(PREFIX + stable.name(), stable.type(), stable.defaultValue())
                        .trait(Trait.IGNORABLE)
                        .help("Deprecated; use " + stable + ".");
        ALIASES.put(stable.name(), new Alias(experimental, stable));
    }

    private static void declareGateAlias(FeatureGate gate) {
        var experimental =
                LEGACY.bool(PREFIX + gate.experimentalFlag, gate.isEnabledByDefault())
                        .trait(Trait.IGNORABLE)
                        .help("Deprecated; use " + FEATURE_GATES + "=" + gate + "=true.");
        GATE_ALIASES.add(new GateAlias(experimental, gate));
    }

    private record Alias(Setting<?> experimental, Setting<?> stable) {}

    private record GateAlias(Setting<Boolean> experimental, FeatureGate gate) {}
}
