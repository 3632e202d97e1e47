package io.quorate.spi.plugin;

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
 * A plugin's settings as text, read with typed getters. Every key that is asked for counts as
 * known; {@link #rejectUnknown()} then names those that nobody asked for. Every error is an {@link
 * IllegalArgumentException} that says whose setting it is, what was given and what is wanted. Used
 * by one thread.
 */
@Stable(since = "1.0")
public final class Settings {
    private static final Pattern SIZE_PATTERN = Pattern.compile("(\\d+)\\s*(B|KiB|MiB|GiB|TiB)?");
    private static final Pattern DURATION_PATTERN = Pattern.compile("(\\d+)\\s*(ns|us|ms|s|m|h)");

    private static final String SECRET_RANGE = "secret text";

    private final String owner;
    private final Map<String, String> values;
    private final Map<String, Definition> definitions = new TreeMap<>();

    /**
     * A setting that a plugin has.
     *
     * @param defaultValue what holds when nobody gives it, as it could be given; empty for nothing
     * @param range what may be given, in words: {@code 64KiB to 1GiB}
     */
    public record Definition(String key, String defaultValue, String range) {
        /** Whether it was read with {@link #getSecret}. */
        public boolean isSecret() {
            return range.equals(SECRET_RANGE);
        }
    }

    /**
     * @param owner what error messages call the settings, such as {@code state store file}
     */
    public Settings(String owner, Map<String, String> values) {
        this.owner = owner;
        this.values = new TreeMap<>(values);
    }

    public String getString(String key, String defaultValue) {
        return lookUp(key, defaultValue == null ? "" : defaultValue, "text", defaultValue);
    }

    /**
     * A text that nobody may see, such as a password; empty when it is not given. No error of these
     * settings has it, and the plugin keeps it out of its own errors and log lines.
     */
    public String getSecret(String key) {
        return lookUp(key, "", SECRET_RANGE, "");
    }

    /**
     * Every setting that was asked for so far, by key: what the plugin's documentation must say.
     */
    public List<Definition> definitions() {
        return List.copyOf(definitions.values());
    }

    private String lookUp(String key, String displayedDefault, String range, String defaultValue) {
        definitions.put(key, new Definition(key, displayedDefault, range));
        return values.getOrDefault(key, defaultValue);
    }

    /** A whole number in [min, max]. */
    public long getLong(String key, long defaultValue, long min, long max) {
        String range = min + " to " + max;
        String text = lookUp(key, Long.toString(defaultValue), range, null);
        if (text == null) return defaultValue;
        String expected = "a whole number from " + range;
        try {
            return requireInRange(key, text, Long.parseLong(text.strip()), min, max, expected);
        } catch (NumberFormatException e) {
            throw invalidValue(key, text, expected);
        }
    }

    /**
     * A size in bytes, in [min, max]: a whole number with B, KiB, MiB, GiB, TiB or nothing, such as
     * {@code 64MiB}.
     */
    public long getByteSize(String key, long defaultValue, long min, long max) {
        String range = formatSize(min) + " to " + formatSize(max);
        String text = lookUp(key, formatSize(defaultValue), range, null);
        if (text == null) return defaultValue;
        String expected = "a size from " + range + ", such as 64MiB";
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

    /** A duration in [min, max] as a whole number with ns, us, ms, s, m or h: {@code 100ms}. */
    public Duration getDuration(String key, Duration defaultValue, Duration min, Duration max) {
        String range = formatDuration(min) + " to " + formatDuration(max);
        String text = lookUp(key, formatDuration(defaultValue), range, null);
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

    public boolean getBoolean(String key, boolean defaultValue) {
        String text = lookUp(key, Boolean.toString(defaultValue), "true or false", null);
        if (text == null) return defaultValue;
        return switch (text.strip()) {
            case "true" -> true;
            case "false" -> false;
            default -> throw invalidValue(key, text, "true or false");
        };
    }

    /** One of an enum's constants, written in lower case with dashes for underscores. */
    public <E extends Enum<E>> E getEnum(String key, E defaultValue) {
        List<String> names = new ArrayList<>();
        for (E constant : defaultValue.getDeclaringClass().getEnumConstants()) {
            names.add(settingValue(constant));
        }
        String range = "one of " + String.join(", ", names);
        String text = lookUp(key, settingValue(defaultValue), range, null);
        if (text == null) return defaultValue;
        int index = names.indexOf(text.strip());
        if (index < 0) throw invalidValue(key, text, range);
        return defaultValue.getDeclaringClass().getEnumConstants()[index];
    }

    private static String settingValue(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /**
     * @throws IllegalArgumentException when a key was given that nobody asked for
     */
    public void rejectUnknown() {
        Set<String> unknown = new TreeSet<>(values.keySet());
        unknown.removeAll(definitions.keySet());
        if (unknown.isEmpty()) return;
        StringBuilder message = new StringBuilder(owner).append(" has no setting ");
        String separator = "";
        for (String key : unknown) {
            message.append(separator).append('"').append(key).append('"');
            KeySuggestions.closest(key, definitions.keySet())
                    .ifPresent(suggestion ->
                            message.append(" (did you mean \"").append(suggestion).append("\"?)"));
            separator = ", ";
        }
        message.append("; it has: ")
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
