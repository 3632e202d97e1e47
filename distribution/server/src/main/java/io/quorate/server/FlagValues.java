package io.quorate.server;

import static io.quorate.engine.settings.ClusteringSettings.AUTO_COMPACTION_RETENTION;

import io.quorate.api.common.GoDurations;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.Setting;
import io.quorate.engine.settings.SettingCatalog;
import io.quorate.engine.settings.SettingType;

import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Writes Java values in the syntax of a flag. Each method throws {@link IllegalArgumentException}
 * if the flag cannot express the value. None rejects an unknown flag, because the parser of the
 * command line does that with a suggestion.
 */
final class FlagValues {
    /** The limit of Go's {@code time.Duration}. */
    private static final Duration MAX_DURATION = Duration.ofNanos(Long.MAX_VALUE);

    private FlagValues() {}

    /** Returns a duration in Go's syntax, or as a number if the flag has a fixed unit. */
    static String format(String flag, Duration value) {
        if (value.compareTo(MAX_DURATION) > 0 || value.compareTo(MAX_DURATION.negated()) < 0) {
            throw invalid(flag, "takes at most 292 years; set a shorter duration than " + value);
        }
        Setting<?> setting = SettingCatalog.find(flag).orElse(null);
        if (setting == null || takesGoDuration(setting)) return GoDurations.format(value);
        Duration unit = unitOf(setting);
        if (value.toNanos() % unit.toNanos() != 0) {
            throw invalid(
                    flag,
                    "takes a multiple of %s; round %s"
                            .formatted(GoDurations.format(unit), GoDurations.format(value)));
        }
        return Long.toString(value.toNanos() / unit.toNanos());
    }

    /** Returns the name of a file of the default file system. */
    static String format(String flag, Path value) {
        if (!value.getFileSystem().equals(FileSystems.getDefault())) {
            throw invalid(
                    flag, "takes a path of the default file system; copy " + value + " there");
        }
        return value.toString();
    }

    /** Returns one text for each time that the flag must be given. */
    static List<String> format(String flag, List<String> values) {
        SettingType type = SettingCatalog.find(flag).map(Setting::type).orElse(SettingType.LIST);
        if (type == SettingType.SETTINGS) return values;
        // An empty text would select the default URL, and so open a port.
        if (type == SettingType.OPTIONAL_URLS && values.isEmpty()) {
            return List.of(SettingType.NO_URLS);
        }
        // The message omits the element, which may contain a password.
        if (values.stream().anyMatch(value -> value.contains(","))) {
            throw invalid(flag, "is comma-separated; split the element that contains a comma");
        }
        return List.of(String.join(",", values));
    }

    private static boolean takesGoDuration(Setting<?> setting) {
        return setting.type() == SettingType.DURATION
                || setting.type() == SettingType.IGNORED
                || setting.equals(AUTO_COMPACTION_RETENTION);
    }

    /** Returns the duration that the number 1 stands for. */
    private static Duration unitOf(Setting<?> setting) {
        if (setting.type() == SettingType.UNSIGNED
                && Configuration.DEFAULT.with(setting, 1).get(setting) instanceof Duration unit) {
            return unit;
        }
        throw invalid(
                setting.name(),
                "does not take a Duration; set a value of its type: "
                        + setting.type().description());
    }

    private static IllegalArgumentException invalid(String flag, String problem) {
        return new IllegalArgumentException("--" + flag + " " + problem);
    }
}
