package io.quorate.etcd.flags;

import io.quorate.api.common.ClosestMatch;
import io.quorate.etcd.flags.ServerFlag.Section;
import io.quorate.etcd.flags.ServerFlag.Support;
import io.quorate.etcd.flags.ServerFlag.Type;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The table of all flags: those of etcd 3.5 to 3.7 and Quorate's own. */
public final class ServerFlags {
    /** The flags of etcd 3.7. */
    private static final List<ServerFlag> STABLE =
            Stream.of(
                            MemberFlags.ALL,
                            ClusteringFlags.ALL,
                            SecurityFlags.ALL,
                            ObservabilityFlags.ALL,
                            FeatureFlags.ALL)
                    .flatMap(List::stream)
                    .toList();

    /** All flags, in the order of the help text. */
    public static final List<ServerFlag> ALL =
            Stream.of(
                            STABLE,
                            LegacyFlags.SUPPORTED,
                            ExperimentalFlags.define(STABLE),
                            PluginFlags.ALL,
                            ServiceFlags.ALL,
                            MemoryFlags.ALL,
                            ExternalAuthFlags.ALL,
                            AdmissionFlags.ALL,
                            BackupFlags.ALL,
                            PolicyFlags.ALL,
                            List.of(ExtensionFlags.ENABLE_CONSOLE))
                    .flatMap(List::stream)
                    .toList();

    /** An option that, as in etcd, exists only in the configuration file. Its name is its key. */
    public static final ServerFlag CLIENT_SKIP_SAN_VERIFICATION =
            ServerFlag.of(
                    "client-transport-security.skip-client-san-verification",
                    Section.SECURITY,
                    Type.BOOL,
                    "false",
                    "",
                    Support.SUPPORTED,
                    "",
                    "");

    private static final Map<String, ServerFlag> BY_NAME = indexByName();

    private ServerFlags() {}

    /** Looks up a flag by name, including ignored legacy flags. */
    public static Optional<ServerFlag> find(String name) {
        return Optional.ofNullable(BY_NAME.get(name));
    }

    /**
     * Returns a flag or configuration file option that is known to exist.
     *
     * @throws IllegalArgumentException if there is no such flag
     */
    public static ServerFlag get(String name) {
        if (name.equals(CLIENT_SKIP_SAN_VERIFICATION.name())) return CLIENT_SKIP_SAN_VERIFICATION;
        return find(name).orElseThrow(() -> new IllegalArgumentException("unknown flag " + name));
    }

    private static Map<String, ServerFlag> indexByName() {
        Map<String, ServerFlag> flags = new LinkedHashMap<>();
        for (ServerFlag flag : ALL) flags.put(flag.name(), flag);
        for (String name : LegacyFlags.IGNORED_NAMES) {
            flags.put(
                    name,
                    ServerFlag.of(
                            name, Section.MEMBER, Type.IGNORED, "", "", Support.NO_EFFECT, "", ""));
        }
        return flags;
    }

    /** Returns every accepted flag, including ignored legacy flags. */
    public static Collection<ServerFlag> allIncludingIgnored() {
        return BY_NAME.values();
    }

    /** Returns a suggestion for an unknown flag, or an empty string if there is none. */
    static String hintForUnknownFlag(String name) {
        String removalHint = LegacyFlags.REMOVED_FLAG_HINTS.get(name);
        if (removalHint != null) return removalHint;
        return ClosestMatch.find(name, BY_NAME.keySet())
                .map(nearestName -> "did you mean --" + nearestName + "?")
                .orElse("");
    }
}
