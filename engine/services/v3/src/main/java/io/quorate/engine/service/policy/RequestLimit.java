package io.quorate.engine.service.policy;

import io.quorate.spi.plugin.Settings;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;

/**
 * A rate and concurrency limit, shared by all requests in its scope.
 *
 * @param scope the requests to which the limit applies
 * @param name the user name, role name or key prefix; empty for {@link Scope#ALL}
 * @param requestsPerSecond the request rate; 0 for unlimited
 * @param bytesPerSecond the combined rate of request and response bytes; 0 for unlimited
 * @param maxConcurrent the maximum number of in-flight requests; 0 for unlimited
 */
public record RequestLimit(
        Scope scope, String name, long requestsPerSecond, long bytesPerSecond, int maxConcurrent) {
    /** The user name that gives each user a separate limit. */
    public static final String EACH_USER = "*";

    /** The scope of a limit, in the order in which limits are applied. */
    public enum Scope {
        /** Requests of one user. */
        USER,
        /** Requests of all users who have a role. */
        ROLE,
        /** Requests for keys with a prefix. */
        PREFIX,
        /** All requests. */
        ALL
    }

    private static final String SYNTAX_HELP =
            "expected a scope (user:NAME, role:NAME, prefix:KEY_PREFIX or all) followed by limits,"
                    + " for example user:alice requests=100 bytes=4MiB concurrency=10";

    /**
     * Parses a limit such as {@code prefix:/jobs/ requests=100 bytes=4MiB concurrency=10}. Spaces,
     * commas and other characters in a name can be percent-encoded ({@code %20}, {@code %2C}).
     *
     * @throws IllegalArgumentException if the syntax is invalid; the message is shown to the
     *     operator
     */
    public static RequestLimit parse(String text) {
        String[] tokens = text.strip().split("\\s+");
        int colonIndex = tokens[0].indexOf(':');
        Scope scope =
                parseScope(colonIndex < 0 ? tokens[0] : tokens[0].substring(0, colonIndex), text);
        String name =
                colonIndex < 0 ? "" : percentDecode(tokens[0].substring(colonIndex + 1), text);
        if (name.isEmpty() != (scope == Scope.ALL)) throw invalidLimitError(text);
        Map<String, String> values = new HashMap<>();
        for (int i = 1; i < tokens.length; i++) {
            int equalsIndex = tokens[i].indexOf('=');
            if (equalsIndex < 1) throw invalidLimitError(text);
            values.put(tokens[i].substring(0, equalsIndex), tokens[i].substring(equalsIndex + 1));
        }
        if (values.isEmpty()) throw invalidLimitError(text);
        Settings settings = new Settings("limit \"" + tokens[0] + "\"", values);
        RequestLimit limit =
                new RequestLimit(
                        scope,
                        name,
                        settings.getLong("requests", 0, 1, 1_000_000_000),
                        settings.getByteSize("bytes", 0, 1, 1L << 40),
                        (int) settings.getLong("concurrency", 0, 1, 1_000_000));
        settings.rejectUnknown();
        return limit;
    }

    private static Scope parseScope(String keyword, String text) {
        for (Scope scope : Scope.values()) {
            if (scope.name().toLowerCase(Locale.ROOT).equals(keyword)) return scope;
        }
        throw invalidLimitError(text);
    }

    private static String percentDecode(String name, String text) {
        try {
            return URLDecoder.decode(name.replace("+", "%2B"), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            throw invalidLimitError(text);
        }
    }

    private static IllegalArgumentException invalidLimitError(String text) {
        return new IllegalArgumentException("invalid limit \"" + text + "\": " + SYNTAX_HELP);
    }

    /** Returns the label used in messages and metrics, such as {@code user:alice}. */
    String label() {
        String keyword = scope.name().toLowerCase(Locale.ROOT);
        return scope == Scope.ALL ? keyword : keyword + ":" + name;
    }
}
