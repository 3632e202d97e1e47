package io.quorate.spi.plugin;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The settings of a plugin: string key-value pairs with typed getters. Not thread-safe.
 *
 * <p>Reading a key also declares it. After reading all its settings, a plugin calls {@link
 * #rejectUnknown()} to reject configured keys that it did not read. Every error is an {@link
 * IllegalArgumentException} whose message names the plugin, the configured value and the expected
 * format.
 */
@Stable(since = "1.0")
public final class Settings {
    private static final Pattern SIZE_PATTERN = Pattern.compile("(\\d+)\\s*(B|KiB|MiB|GiB|TiB)?");
    private static final Pattern DURATION_PATTERN = Pattern.compile("(\\d+)\\s*(ns|us|ms|s|m|h)");

    private static final String SECRET_RANGE = "secret text";

    private final String owner;
    private final Map<String, String> values;
    private final PluginMetrics metrics;
    private final Map<String, Definition> definitions = new TreeMap<>();
    private boolean isComplete;

    /**
     * The definition of a setting, recorded when a plugin reads it.
     *
     * @param key the name of the setting
     * @param defaultValue the default value in configuration syntax; empty if there is none
     * @param range a description of the valid values, such as {@code 64KiB to 1GiB}
     */
    public record Definition(String key, String defaultValue, String range) {
        /** Returns whether the setting was read with {@link #getSecret}. */
        public boolean isSecret() {
            return range.equals(SECRET_RANGE);
        }
    }

    /**
     * Creates settings from a copy of the given values, with metrics that are discarded.
     *
     * @param owner identifies the plugin in error messages, such as {@code state store file}
     * @param values the configured values by key
     */
    public Settings(String owner, Map<String, String> values) {
        this(owner, values, PluginMetrics.NONE);
    }

    /** Creates settings that also carry the plugin's metrics. */
    public Settings(String owner, Map<String, String> values, PluginMetrics metrics) {
        this.owner = owner;
        this.values = new TreeMap<>(values);
        this.metrics = metrics;
    }

    /** Returns the metrics of the plugin, which it may keep and use on any thread. */
    public PluginMetrics metrics() {
        return metrics;
    }

    /** Returns a string setting, or the default if it is not configured. */
    public String getString(String key, String defaultValue) {
        String value = declareAndGet(key, defaultValue, "text");
        return value == null ? defaultValue : value;
    }

    /**
     * Returns a confidential setting such as a password, or an empty string if it is not
     * configured. This class never includes the value in an error message, and the plugin must keep
     * it out of its own errors and logs.
     */
    public String getSecret(String key) {
        String value = declareAndGet(key, "", SECRET_RANGE);
        return value == null ? "" : value;
    }

    /**
     * Returns the definitions of all settings read so far, sorted by key. These are the settings
     * that the plugin's documentation must cover.
     */
    public List<Definition> definitions() {
        return List.copyOf(definitions.values());
    }

    /**
     * Returns whether {@link #rejectUnknown()} has succeeded, which shows that {@link
     * #definitions()} has all settings of the plugin.
     */
    public boolean isComplete() {
        return isComplete;
    }

    /** Declares a setting and returns its configured value, or null if it has none. */
    private @Nullable String declareAndGet(String key, String displayedDefault, String range) {
        definitions.put(key, new Definition(key, displayedDefault, range));
        return values.get(key);
    }

    /**
     * Returns a decimal integer setting, or the default if it is not configured.
     *
     * @throws IllegalArgumentException if the value is malformed or outside {@code [min, max]}
     */
    public long getLong(String key, long defaultValue, long min, long max) {
        String range = min + " to " + max;
        String text = declareAndGet(key, Long.toString(defaultValue), range);
        if (text == null) return defaultValue;
        String expected = "a whole number from " + range;
        try {
            return requireInRange(key, text, Long.parseLong(text.strip()), min, max, expected);
        } catch (NumberFormatException e) {
            throw invalidValue(key, text, expected);
        }
    }

    /**
     * Returns a size setting in bytes, or the default if it is not configured. The value is an
     * integer with an optional unit (B, KiB, MiB, GiB or TiB), such as {@code 64MiB}.
     *
     * @throws IllegalArgumentException if the value is malformed or outside {@code [min, max]}
     */
    public long getByteSize(String key, long defaultValue, long min, long max) {
        String range = formatSize(min) + " to " + formatSize(max);
        String text = declareAndGet(key, formatSize(defaultValue), range);
        if (text == null) return defaultValue;
        long example = Math.max(min, Math.min(64 << 20, max));
        String expected = "a size from " + range + ", such as " + formatSize(example);
        Matcher matcher = SIZE_PATTERN.matcher(text.strip());
        if (!matcher.matches()) throw invalidValue(key, text, expected);
        long unit =
                switch (String.valueOf(matcher.group(2))) {
                    case "KiB" -> 1L << 10;
                    case "MiB" -> 1L << 20;
                    case "GiB" -> 1L << 30;
                    case "TiB" -> 1L << 40;
                    default -> 1;
                };
        try {
            long value = Math.multiplyExact(Long.parseLong(matcher.group(1)), unit);
            return requireInRange(key, text, value, min, max, expected);
        } catch (ArithmeticException | NumberFormatException e) {
            throw invalidValue(key, text, expected);
        }
    }

    /**
     * Returns a duration setting, or the default if it is not configured. The value is an integer
     * with a unit (ns, us, ms, s, m or h), such as {@code 100ms}.
     *
     * @throws IllegalArgumentException if the value is malformed or outside {@code [min, max]}
     */
    public Duration getDuration(String key, Duration defaultValue, Duration min, Duration max) {
        String range = formatDuration(min) + " to " + formatDuration(max);
        String text = declareAndGet(key, formatDuration(defaultValue), range);
        if (text == null) return defaultValue;
        String expected = "a duration from " + range + ", such as 100ms";
        Matcher matcher = DURATION_PATTERN.matcher(text.strip());
        if (!matcher.matches()) throw invalidValue(key, text, expected);
        try {
            long count = Long.parseLong(matcher.group(1));
            Duration value =
                    switch (matcher.group(2)) {
                        case "ns" -> Duration.ofNanos(count);
                        case "us" -> Duration.ofNanos(Math.multiplyExact(count, 1000L));
                        case "ms" -> Duration.ofMillis(count);
                        case "s" -> Duration.ofSeconds(count);
                        case "m" -> Duration.ofMinutes(count);
                        default -> Duration.ofHours(count);
                    };
            if (value.compareTo(min) >= 0 && value.compareTo(max) <= 0) return value;
        } catch (ArithmeticException | NumberFormatException e) {
            throw invalidValue(key, text, expected);
        }
        throw invalidValue(key, text, expected);
    }

    /**
     * Returns a boolean setting, or the default if it is not configured.
     *
     * @throws IllegalArgumentException if the value is neither {@code true} nor {@code false}
     */
    public boolean getBoolean(String key, boolean defaultValue) {
        String text = declareAndGet(key, Boolean.toString(defaultValue), "true or false");
        if (text == null) return defaultValue;
        return switch (text.strip()) {
            case "true" -> true;
            case "false" -> false;
            default -> throw invalidValue(key, text, "true or false");
        };
    }

    /**
     * Returns an enum setting, or the default if it is not configured. Constants are written in
     * lower case, with hyphens instead of underscores.
     *
     * @throws IllegalArgumentException if the value names no constant of the default's enum type
     */
    public <E extends Enum<E>> E getEnum(String key, E defaultValue) {
        List<String> names = new ArrayList<>();
        for (E constant : defaultValue.getDeclaringClass().getEnumConstants()) {
            names.add(settingValue(constant));
        }
        String range = "one of " + String.join(", ", names);
        String text = declareAndGet(key, settingValue(defaultValue), range);
        if (text == null) return defaultValue;
        int index = names.indexOf(text.strip());
        if (index < 0) throw invalidValue(key, text, range);
        return defaultValue.getDeclaringClass().getEnumConstants()[index];
    }

    private static String settingValue(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /**
     * Rejects configured keys that have not been read. Call this after reading all settings.
     *
     * @throws IllegalArgumentException if there are such keys; the message lists the valid ones
     */
    public void rejectUnknown() {
        Set<String> unknownKeys = new TreeSet<>(values.keySet());
        unknownKeys.removeAll(definitions.keySet());
        isComplete = unknownKeys.isEmpty();
        if (isComplete) return;
        StringBuilder message = new StringBuilder(owner).append(" has no setting ");
        String separator = "";
        for (String key : unknownKeys) {
            message.append(separator).append('"').append(key).append('"');
            ClosestMatch.find(key, definitions.keySet())
                    .ifPresent(suggestion ->
                            message.append(" (did you mean \"").append(suggestion).append("\"?)"));
            separator = ", ";
        }
        message.append("; valid settings: ")
                .append(definitions.isEmpty() ? "none" : String.join(", ", definitions.keySet()));
        throw new IllegalArgumentException(message.toString());
    }

    private long requireInRange(
            String key, String text, long value, long min, long max, String expected) {
        if (value < min || value > max) throw invalidValue(key, text, expected);
        return value;
    }

    private IllegalArgumentException invalidValue(String key, String value, String expected) {
        return new IllegalArgumentException(
                owner + ": setting " + key + " is \"" + value + "\"; it must be " + expected);
    }

    private static String formatSize(long bytes) {
        String[] units = {"B", "KiB", "MiB", "GiB", "TiB"};
        int unit = 0;
        while (unit < 4 && bytes >= 1024 && bytes % 1024 == 0) {
            bytes /= 1024;
            unit++;
        }
        return bytes + units[unit];
    }

    private static String formatDuration(Duration duration) {
        return duration.toString().substring(2).toLowerCase(Locale.ROOT);
    }
}
