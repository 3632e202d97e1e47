package io.quorate.etcd.flags;

import io.quorate.api.common.GoFormat;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.http.server.ConfigException;
import io.quorate.engine.server.config.ServerConfig.Feature;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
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

    /** Gates that this release implements. The others are accepted only at their default. */
    private static final Set<String> SUPPORTED_GATES =
            Set.of(
                    "CompactHashCheck",
                    "InitialCorruptCheck",
                    "LeaseCheckpoint",
                    "LeaseCheckpointPersist");

    private FeatureGates() {}

    /**
     * Rejects unsupported gates and invalid combinations.
     *
     * @param flagValue a syntactically valid flag value
     */
    public static void validate(String flagValue) {
        for (String gate : nonDefaultGates(flagValue).keySet()) {
            if (!SUPPORTED_GATES.contains(gate)) {
                throw new ConfigException(
                        "feature gate "
                                + gate
                                + " is not supported by this release yet; remove it or keep its"
                                + " default ("
                                + DEFAULTS.get(gate)
                                + ")");
            }
        }
        if (isEnabled("LeaseCheckpointPersist", flagValue)
                && !isEnabled("LeaseCheckpoint", flagValue)) {
            throw new ConfigException(
                    "enabling feature gate LeaseCheckpointPersist requires enabling feature gate"
                            + " LeaseCheckpoint");
        }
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

    /**
     * Returns the gates that differ from their default as sorted, comma-separated pairs; empty if
     * there are none.
     */
    public static String normalize(String flagValue) {
        StringBuilder result = new StringBuilder();
        nonDefaultGates(flagValue)
                .forEach((gate, enabled) ->
                        result.append(result.isEmpty() ? "" : ",")
                                .append(gate)
                                .append('=')
                                .append(enabled));
        return result.toString();
    }

    private static TreeMap<String, Boolean> nonDefaultGates(String flagValue) {
        TreeMap<String, Boolean> gates = new TreeMap<>();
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
            gates.remove(gate);
            if (enabled != DEFAULTS.get(gate)) gates.put(gate, enabled);
        }
        return gates;
    }

    /**
     * Returns whether a gate is enabled.
     *
     * @param flagValue a syntactically valid flag value
     */
    public static boolean isEnabled(String gate, String flagValue) {
        return nonDefaultGates(flagValue)
                .getOrDefault(gate, Objects.requireNonNull(DEFAULTS.get(gate), gate));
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
