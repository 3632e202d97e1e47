package io.quorate.engine.settings;

import io.quorate.api.common.GoFormat;
import io.quorate.api.common.InvalidValueException;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The feature gates of etcd 3.7, sorted by name. */
public enum FeatureGate {
    ALL_ALPHA("AllAlpha", Stage.ALPHA, ""),
    ALL_BETA("AllBeta", Stage.BETA, ""),
    COMPACT_HASH_CHECK("CompactHashCheck", Stage.ALPHA, "compact-hash-check-enabled"),
    FAST_LEASE_KEEP_ALIVE("FastLeaseKeepAlive", Stage.BETA, ""),
    INITIAL_CORRUPT_CHECK("InitialCorruptCheck", Stage.ALPHA, "initial-corrupt-check"),
    LEASE_CHECKPOINT("LeaseCheckpoint", Stage.ALPHA, "enable-lease-checkpoint"),
    LEASE_CHECKPOINT_PERSIST(
            "LeaseCheckpointPersist", Stage.ALPHA, "enable-lease-checkpoint-persist"),
    PRIORITY_REQUEST("PriorityRequest", Stage.ALPHA, ""),
    SET_MEMBER_LOCAL_ADDR("SetMemberLocalAddr", Stage.ALPHA, ""),
    STOP_GRPC_SERVICE_ON_DEFRAG(
            "StopGRPCServiceOnDefrag", Stage.ALPHA, "stop-grpc-service-on-defrag"),
    TXN_MODE_WRITE_WITH_SHARED_BUFFER(
            "TxnModeWriteWithSharedBuffer", Stage.BETA, "txn-mode-write-with-shared-buffer");

    /** Gates that select between implementations within etcd, or features that are missing here. */
    public static final List<FeatureGate> WITHOUT_EFFECT =
            List.of(
                    FAST_LEASE_KEEP_ALIVE,
                    PRIORITY_REQUEST,
                    SET_MEMBER_LOCAL_ADDR,
                    STOP_GRPC_SERVICE_ON_DEFRAG,
                    TXN_MODE_WRITE_WITH_SHARED_BUFFER);

    /** The maturity of a feature. */
    public enum Stage {
        ALPHA,
        BETA
    }

    private final String gateName;
    private final Stage stage;

    /** The flag of etcd 3.5 or 3.6 that the gate replaced, without its prefix; may be empty. */
    final String experimentalFlag;

    FeatureGate(String gateName, Stage stage, String experimentalFlag) {
        this.gateName = gateName;
        this.stage = stage;
        this.experimentalFlag = experimentalFlag;
    }

    public Stage stage() {
        return stage;
    }

    public boolean isEnabledByDefault() {
        return stage == Stage.BETA && this != ALL_BETA;
    }

    /** Returns the name in {@code --feature-gates}. */
    @Override
    public String toString() {
        return gateName;
    }

    /** Returns the gates that are enabled under a valid value of {@code --feature-gates}. */
    static Set<FeatureGate> enabledBy(String flagValue) {
        Map<FeatureGate, Boolean> settings = parse(flagValue);
        return Stream.of(values())
                .filter(gate -> settings.getOrDefault(gate, gate.implicitValue(settings)))
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Returns the settings as sorted, comma-separated pairs, without those that change nothing. */
    static String normalize(String flagValue) {
        Map<FeatureGate, Boolean> settings = parse(flagValue);
        List<String> pairs = new ArrayList<>();
        settings.forEach((gate, enabled) -> {
            boolean isRedundant = gate != ALL_BETA && enabled == gate.implicitValue(settings);
            if (!isRedundant) pairs.add(gate + "=" + enabled);
        });
        return String.join(",", pairs);
    }

    /** Returns the gates that a value of {@code --feature-gates} names. */
    static Map<FeatureGate, Boolean> parse(String flagValue) {
        Map<FeatureGate, Boolean> settings = new EnumMap<>(FeatureGate.class);
        for (String part : flagValue.split(",")) {
            if (part.isBlank()) continue;
            int equalsIndex = part.indexOf('=');
            String name = (equalsIndex < 0 ? part : part.substring(0, equalsIndex)).strip();
            if (equalsIndex < 0) throw new InvalidValueException("missing bool value for " + name);
            boolean enabled = parseEnabled(name, part.substring(equalsIndex + 1).strip());
            // The last value of a repeated gate wins, as in etcd.
            settings.put(named(name), enabled);
        }
        return settings;
    }

    private static FeatureGate named(String name) {
        for (FeatureGate gate : values()) {
            if (gate.gateName.equals(name)) return gate;
        }
        throw new InvalidValueException("unrecognized feature gate: " + name);
    }

    /** Returns the value of a gate that is not set: that of AllAlpha or AllBeta, or its default. */
    private boolean implicitValue(Map<FeatureGate, Boolean> settings) {
        FeatureGate group = stage == Stage.BETA ? ALL_BETA : ALL_ALPHA;
        return this == group
                ? isEnabledByDefault()
                : settings.getOrDefault(group, isEnabledByDefault());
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
