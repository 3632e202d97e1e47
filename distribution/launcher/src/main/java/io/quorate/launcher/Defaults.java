package io.quorate.launcher;

import io.quorate.api.listener.ConfigException;
import io.quorate.cli.Distribution;
import io.quorate.cli.Distribution.Default;
import io.quorate.cli.UsageException;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Lays the defaults of a distribution under what the user has set. A default gives way to the same
 * flag, and also to a choice that it would contradict: of another plugin than its setting is about,
 * or of another way to find the cluster.
 */
final class Defaults {
    private static final Set<String> NO_DEFAULT = Set.of("config-file", "version");

    private Defaults() {}

    /**
     * The distribution in a folder.
     *
     * @throws ConfigException when one of its defaults would be refused on a command line
     */
    static Distribution read(Optional<Path> home) {
        try {
            Distribution distribution = Distribution.of(home);
            for (Default one : distribution.defaults()) {
                boolean help =
                        CommandLine.parse(List.of("--" + one.flag() + "=" + one.value())).help();
                if (help || NO_DEFAULT.contains(one.flag())) {
                    throw new ConfigException(
                            "--" + one.flag() + " can have no default; remove it");
                }
            }
            return distribution;
        } catch (UsageException e) {
            throw new ConfigException(
                    "a default in " + Distribution.FILE + ": " + e.getMessage(), e);
        } catch (IOException e) {
            throw new ConfigException(e.getMessage(), e);
        }
    }

    /** Sets what flags, variables or the file have left open, and logs it. */
    static void apply(Distribution distribution, Values values, Log log) {
        if (distribution.defaults().isEmpty()) return;
        Set<String> decided = new HashSet<>(values.names());
        decided.addAll(values.assumed().keySet());
        decided.addAll(DiscoveryChoice.ruledOut(values));
        for (Default one : distribution.defaults()) {
            if (!isSetting(one) && !decided.contains(one.flag())) set(one, values, log);
        }
        // Only now is it known which plugins are used.
        for (Default one : distribution.defaults()) {
            if (isSetting(one) && isOpen(one, values)) set(one, values, log);
        }
    }

    private static boolean isSetting(Default one) {
        return Flags.get(one.flag()).type() == Flag.Type.SETTINGS && !one.value().isEmpty();
    }

    private static boolean isOpen(Default setting, Values values) {
        String text = setting.value();
        String plugin = text.substring(0, text.indexOf('.'));
        String key = text.substring(plugin.length() + 1, text.indexOf('='));
        Map<String, String> given = values.settings(setting.flag()).getOrDefault(plugin, Map.of());
        return isUsed(plugin, setting.flag(), values) && !given.containsKey(key);
    }

    private static boolean isUsed(String plugin, String flag, Values values) {
        return switch (flag) {
            case "storage-setting" ->
                    plugin.equals(values.text("storage-log"))
                            || plugin.equals(values.text("storage-state"));
            case "transport-setting" -> plugin.equals(values.text("transport"));
            case "audit-setting" -> plugin.equals(values.text("audit-plugin"));
            case "discovery-setting" -> plugin.equals(DiscoveryChoice.of(values, "").plugin());
            default -> true;
        };
    }

    private static void set(Default one, Values values, Log log) {
        Flag flag = Flags.get(one.flag());
        values.set(flag, one.value());
        log.info(
                "used a default of the distribution",
                "flag-name",
                flag.name(),
                "value",
                flag.logged(one.value()));
    }
}
