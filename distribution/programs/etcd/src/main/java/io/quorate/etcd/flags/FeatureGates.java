package io.quorate.etcd.flags;

import io.quorate.api.common.GoFormat;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.http.server.ConfigException;
import io.quorate.engine.server.config.ServerConfig.Feature;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;

/** Parses and validates the value of {@code --feature-gates}. */
public final class FeatureGates {
    /** All feature gates of etcd 3.7, with their defaults. */
    private static final Map<String, Boolean> DEFAULTS =
            Map.ofEntries(
                    Map.entry("AllAlpha", false),
                    Map.entry("AllBeta", false),
                    Map.entry("CompactHashCheck", false),
                    Map.entry("FastLeaseKeepAlive", true),
                    Map.entry("InitialCorruptCheck", false),
                    Map.entry("LeaseCheckpoint", false),
                    Map.entry("LeaseCheckpointPersist", false),
                    Map.entry("PriorityRequest", false),
                    Map.entry("SetMemberLocalAddr", false),
                    Map.entry("StopGRPCServiceOnDefrag", false),
                    Map.entry("TxnModeWriteWithSharedBuffer", true));

    private static final Set<String> BETA_GATES =
            Set.of("AllBeta", "FastLeaseKeepAlive", "TxnModeWriteWithSharedBuffer");

    /** Gates that select between implementations within etcd, or features that are missing here. */
    private static final Set<String> NO_EFFECT_GATES =
            Set.of(
                    "FastLeaseKeepAlive",
                    "PriorityRequest",
                    "SetMemberLocalAddr",
                    "StopGRPCServiceOnDefrag",
                    "TxnModeWriteWithSharedBuffer");

    private FeatureGates() {}

    /**
     * Rejects the combinations that etcd rejects.
     *
     * @param flagValue a syntactically valid flag value
     */
    public static void validate(String flagValue) {
        if (isEnabled("LeaseCheckpointPersist", flagValue)
                && !isEnabled("LeaseCheckpoint", flagValue)) {
            throw new ConfigException(
                    "enabling feature gate LeaseCheckpointPersist requires enabling feature gate"
                            + " LeaseCheckpoint");
        }
    }

    /**
     * Returns the gates that differ from their default but have no effect, sorted by name.
     *
     * @param flagValue a syntactically valid flag value
     */
    public static List<String> ignored(String flagValue) {
        return NO_EFFECT_GATES.stream()
                .filter(gate -> isEnabled(gate, flagValue) != isEnabled(gate, ""))
                .sorted()
                .toList();
    }

    /**
     * Returns all gates with their stage and value, sorted by name.
     *
     * @param flagValue a syntactically valid flag value
     */
    public static List<Feature> list(String flagValue) {
        return DEFAULTS.keySet().stream()
                .sorted()
                .map(gate -> new Feature(gate, stage(gate), isEnabled(gate, flagValue)))
                .toList();
    }

    private static String stage(String gate) {
        return BETA_GATES.contains(gate) ? "BETA" : "ALPHA";
    }

    /** Returns the settings as sorted, comma-separated pairs, without those that change nothing. */
    public static String normalize(String flagValue) {
        Map<String, Boolean> settings = parse(flagValue);
        StringJoiner result = new StringJoiner(",");
        settings.forEach((gate, enabled) -> {
            boolean isRedundant =
                    !gate.equals("AllBeta") && enabled == implicitValue(gate, settings);
            if (!isRedundant) result.add(gate + "=" + enabled);
        });
        return result.toString();
    }

    private static Map<String, Boolean> parse(String flagValue) {
        Map<String, Boolean> settings = new TreeMap<>();
        for (String part : flagValue.split(",")) {
            if (part.isBlank()) continue;
            int equalsIndex = part.indexOf('=');
            String gate = (equalsIndex < 0 ? part : part.substring(0, equalsIndex)).strip();
            if (equalsIndex < 0) throw new InvalidValueException("missing bool value for " + gate);
            boolean enabled = parseEnabled(gate, part.substring(equalsIndex + 1).strip());
            if (!DEFAULTS.containsKey(gate)) {
                throw new InvalidValueException("unrecognized feature gate: " + gate);
            }
            // The last value of a repeated gate wins, as in etcd.
            settings.put(gate, enabled);
        }
        return settings;
    }

    /**
     * Returns whether a gate is enabled.
     *
     * @param flagValue a syntactically valid flag value
     */
    public static boolean isEnabled(String gate, String flagValue) {
        Map<String, Boolean> settings = parse(flagValue);
        return settings.getOrDefault(gate, implicitValue(gate, settings));
    }

    /** Returns the value of a gate that is not set: that of AllAlpha or AllBeta, or its default. */
    private static boolean implicitValue(String gate, Map<String, Boolean> settings) {
        boolean defaultValue = Objects.requireNonNull(DEFAULTS.get(gate), gate);
        String group = BETA_GATES.contains(gate) ? "AllBeta" : "AllAlpha";
        return gate.equals(group) ? defaultValue : settings.getOrDefault(group, defaultValue);
    }

    private static boolean parseEnabled(String gate, String value) {
        try {
            return GoFormat.parseBool(value);
        } catch (InvalidValueException e) {
            throw new InvalidValueException(
                    "invalid value of " + gate + "=" + value + ", err: " + e.getMessage());
        }
    }
}
