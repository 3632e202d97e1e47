package io.quorate.engine.backup.catalog;

import java.time.Instant;
import java.util.HexFormat;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Formats and parses the fields of names, independently of the locale. */
final class NameFields {
    /** A group that matches a non-negative number, without overflowing a long. */
    static final String DECIMAL = "([0-9]{1,18})";

    /** A group that matches 64 bits. */
    static final String HEX = "([0-9a-f]{16})";

    private static final int PADDED_DIGITS = 15;
    private static final long NANOS_PER_MILLI = 1_000_000;

    private NameFields() {}

    /** Formats a number so that names sort in numeric order for a person who lists them. */
    static String padded(long value) {
        String digits = Long.toString(value);
        return "0".repeat(Math.max(0, PADDED_DIGITS - digits.length())) + digits;
    }

    static String hex(long value) {
        return HexFormat.of().toHexDigits(value);
    }

    static Instant roundUp(Instant time) {
        return Instant.ofEpochMilli(time.plusNanos(NANOS_PER_MILLI - 1).toEpochMilli());
    }

    /** Parses a name, and accepts it only if it is the one that {@code format} gives the result. */
    static <T> Optional<T> parse(
            Pattern pattern, String name, Function<Fields, T> factory, Function<T, String> format) {
        Matcher matcher = pattern.matcher(name);
        if (!matcher.matches()) return Optional.empty();
        return Optional.of(factory.apply(new Fields(matcher)))
                .filter(parsed -> format.apply(parsed).equals(name));
    }

    /** Reads the groups of a match in order. */
    static final class Fields {
        private final Matcher matcher;
        private int group;

        private Fields(Matcher matcher) {
            this.matcher = matcher;
        }

        String text() {
            return matcher.group(++group);
        }

        long decimal() {
            return Long.parseLong(text());
        }

        long hex() {
            return HexFormat.fromHexDigitsToLong(text());
        }

        Instant time() {
            return Instant.ofEpochMilli(decimal());
        }
    }
}
