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

/** The table of flags: those of etcd 3.7 (FL-01 to FL-102) and ours. */
public final class ServerFlags {
    /** In the order of the help. */
    public static final List<ServerFlag> ALL =
            Stream.of(
                            MemberFlags.ALL,
                            ClusteringFlags.ALL,
                            SecurityFlags.ALL,
                            ObservabilityFlags.ALL,
                            FeatureFlags.ALL,
                            LegacyFlags.SUPPORTED,
                            PluginFlags.ALL,
                            PolicyFlags.ALL,
                            List.of(ExtensionFlags.CONSOLE))
                    .flatMap(List::stream)
                    .toList();

    private static final Map<String, ServerFlag> BY_NAME = byName();

    private ServerFlags() {}

    /** The flag of this name, among them those that are ignored. */
    public static Optional<ServerFlag> find(String name) {
        return Optional.ofNullable(BY_NAME.get(name));
    }

    /** The flag of this name, which is one of the table. */
    public static ServerFlag get(String name) {
        return find(name).orElseThrow(() -> new IllegalArgumentException("no flag " + name));
    }

    private static Map<String, ServerFlag> byName() {
        Map<String, ServerFlag> flags = new LinkedHashMap<>();
        for (ServerFlag flag : ALL) flags.put(flag.name(), flag);
        for (String name : LegacyFlags.IGNORED) {
            flags.put(
                    name,
                    ServerFlag.of(
                            name, Section.MEMBER, Type.IGNORED, "", "", Support.NO_EFFECT, "", ""));
        }
        return flags;
    }

    /** Every flag that can be set, the ignored ones too. */
    public static Collection<ServerFlag> known() {
        return BY_NAME.values();
    }

    /** What to do instead of a flag that does not exist, or empty when nothing comes to mind. */
    static String hint(String name) {
        String removed = LegacyFlags.REMOVED.get(name);
        if (removed != null) return removed;
        if (name.startsWith("experimental-") && BY_NAME.containsKey(name.substring(13))) {
            return "use --" + name.substring(13);
        }
        return ClosestMatch.find(name, BY_NAME.keySet())
                .map(nearest -> "did you mean --" + nearest + "?")
                .orElse("");
    }
}
