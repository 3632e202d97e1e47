package io.quorate.engine.service.policy;

import io.quorate.spi.plugin.Settings;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;

/**
 * How much some clients may do together.
 *
 * @param parseScope of them
 * @param name of the user or the role, or the prefix; empty for {@link Scope#ALL}
 * @param requestsPerSecond a second; 0 for any number
 * @param bytesPerSecond a second, of requests and answers; 0 for any number
 * @param maxConcurrent calls under way at a time; 0 for any number
 */
public record RequestLimit(
        Scope parseScope,
        String name,
        long requestsPerSecond,
        long bytesPerSecond,
        int maxConcurrent) {
    /** A user's name that stands for each user by itself. */
    public static final String EACH_USER = "*";

    /** What a limit is about, in the order in which calls pass them. */
    public enum Scope {
        /** Calls of a user. */
        USER,
        /** Calls of all users who have a role. */
        ROLE,
        /** Calls about keys that begin alike. */
        PREFIX,
        /** All calls. */
        ALL
    }

    private static final String SYNTAX =
            "a limit is written like user:alice calls=100 bytes=4MiB open=10, or with role:NAME,"
                    + " prefix:KEYS or all in front";

    /**
     * Reads a text such as {@code prefix:/jobs/ calls=100 bytes=4MiB open=10}. Blanks, commas and
     * other characters of a name may be written {@code %20}, {@code %2C}.
     *
     * @throws IllegalArgumentException with words for the operator
     */
    public static RequestLimit parse(String text) {
        String[] tokens = text.strip().split("\\s+");
        int colon = tokens[0].indexOf(':');
        Scope scope = parseScope(colon < 0 ? tokens[0] : tokens[0].substring(0, colon), text);
        String name = colon < 0 ? "" : decode(tokens[0].substring(colon + 1), text);
        if (name.isEmpty() != (scope == Scope.ALL)) throw invalid(text);
        Map<String, String> values = new HashMap<>();
        for (int i = 1; i < tokens.length; i++) {
            int equals = tokens[i].indexOf('=');
            if (equals < 1) throw invalid(text);
            values.put(tokens[i].substring(0, equals), tokens[i].substring(equals + 1));
        }
        if (values.isEmpty()) throw invalid(text);
        Settings settings = new Settings("limit \"" + tokens[0] + "\"", values);
        RequestLimit limit =
                new RequestLimit(
                        scope,
                        name,
                        settings.getLong("calls", 0, 1, 1_000_000_000),
                        settings.getByteSize("bytes", 0, 1, 1L << 40),
                        (int) settings.getLong("open", 0, 1, 1_000_000));
        settings.rejectUnknown();
        return limit;
    }

    private static Scope parseScope(String keyword, String text) {
        for (Scope scope : Scope.values()) {
            if (scope.name().toLowerCase(Locale.ROOT).equals(keyword)) return scope;
        }
        throw invalid(text);
    }

    private static String decode(String name, String text) {
        try {
            return URLDecoder.decode(name.replace("+", "%2B"), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            throw invalid(text);
        }
    }

    private static IllegalArgumentException invalid(String text) {
        return new IllegalArgumentException("invalid limit \"" + text + "\": " + SYNTAX);
    }

    /** As messages and metrics call it: {@code user:alice}. */
    String label() {
        String keyword = parseScope.name().toLowerCase(Locale.ROOT);
        return parseScope == Scope.ALL ? keyword : keyword + ":" + name;
    }
}
