package io.quorate.engine.calls;

import io.quorate.spi.plugin.Settings;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;

/**
 * How much some clients may do together.
 *
 * @param whose of them
 * @param name of the user or the role, or the prefix; empty for {@link Whose#ALL}
 * @param calls a second; 0 for any number
 * @param bytes a second, of requests and answers; 0 for any number
 * @param open calls under way at a time; 0 for any number
 */
public record Limit(Whose whose, String name, long calls, long bytes, int open) {
    /** A user's name that stands for each user by itself. */
    public static final String EACH = "*";

    /** What a limit is about, in the order in which calls pass them. */
    public enum Whose {
        /** Calls of a user. */
        USER,
        /** Calls of all users who have a role. */
        ROLE,
        /** Calls about keys that begin alike. */
        PREFIX,
        /** All calls. */
        ALL
    }

    private static final String FORM =
            "a limit is written like user:alice calls=100 bytes=4MiB open=10, or with role:NAME,"
                    + " prefix:KEYS or all in front";

    /**
     * Reads a text such as {@code prefix:/jobs/ calls=100 bytes=4MiB open=10}. Blanks, commas and
     * other characters of a name may be written {@code %20}, {@code %2C}.
     *
     * @throws IllegalArgumentException with words for the operator
     */
    public static Limit parse(String text) {
        String[] words = text.strip().split("\\s+");
        int colon = words[0].indexOf(':');
        Whose whose = whose(colon < 0 ? words[0] : words[0].substring(0, colon), text);
        String name = colon < 0 ? "" : decode(words[0].substring(colon + 1), text);
        if (name.isEmpty() != (whose == Whose.ALL)) throw bad(text);
        Map<String, String> values = new HashMap<>();
        for (int i = 1; i < words.length; i++) {
            int equals = words[i].indexOf('=');
            if (equals < 1) throw bad(text);
            values.put(words[i].substring(0, equals), words[i].substring(equals + 1));
        }
        if (values.isEmpty()) throw bad(text);
        Settings settings = new Settings("limit \"" + words[0] + "\"", values);
        Limit limit =
                new Limit(
                        whose,
                        name,
                        settings.number("calls", 0, 1, 1_000_000_000),
                        settings.bytes("bytes", 0, 1, 1L << 40),
                        (int) settings.number("open", 0, 1, 1_000_000));
        settings.refuseUnknown();
        return limit;
    }

    private static Whose whose(String word, String text) {
        for (Whose whose : Whose.values()) {
            if (whose.name().toLowerCase(Locale.ROOT).equals(word)) return whose;
        }
        throw bad(text);
    }

    private static String decode(String name, String text) {
        try {
            return URLDecoder.decode(name.replace("+", "%2B"), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            throw bad(text);
        }
    }

    private static IllegalArgumentException bad(String text) {
        return new IllegalArgumentException("invalid limit \"" + text + "\": " + FORM);
    }

    /** As messages and metrics call it: {@code user:alice}. */
    String label() {
        String word = whose.name().toLowerCase(Locale.ROOT);
        return whose == Whose.ALL ? word : word + ":" + name;
    }
}
