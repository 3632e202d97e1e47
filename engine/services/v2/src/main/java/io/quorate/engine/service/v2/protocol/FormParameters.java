package io.quorate.engine.service.v2.protocol;

import io.quorate.api.http.HttpRequest;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * What a request says in its form and in its query, read as Go's {@code ParseForm} reads it: the
 * form counts before the query, and of several values the first.
 */
public final class FormParameters {
    public static final int MAX_FORM_BYTES = 10 << 20;
    private static final String FORM = "application/x-www-form-urlencoded";
    private static final Set<String> METHODS_WITH_FORM = Set.of("PUT", "POST", "PATCH");

    /** What Go takes for a truth, and for none. */
    private static final Map<String, Boolean> BOOLEANS =
            Map.ofEntries(
                    Map.entry("1", true),
                    Map.entry("t", true),
                    Map.entry("T", true),
                    Map.entry("true", true),
                    Map.entry("TRUE", true),
                    Map.entry("True", true),
                    Map.entry("0", false),
                    Map.entry("f", false),
                    Map.entry("F", false),
                    Map.entry("false", false),
                    Map.entry("FALSE", false),
                    Map.entry("False", false));

    private final Map<String, String> values = new HashMap<>();

    private FormParameters() {}

    /**
     * @throws KeyException for a form or a query that cannot be read
     */
    static FormParameters of(V2Call call) {
        var parameters = new FormParameters();
        HttpRequest head = call.head();
        if (METHODS_WITH_FORM.contains(head.method()) && isForm(head.header("content-type"))) {
            parameters.add(form(call.body()));
        }
        if (!head.query().isEmpty()) parameters.add(head.query());
        return parameters;
    }

    private static boolean isForm(String type) {
        return type.equals(FORM) || type.split(";", 2)[0].strip().equalsIgnoreCase(FORM);
    }

    private static String form(byte[] body) {
        if (body.length > MAX_FORM_BYTES) {
            throw KeyException.request(RequestError.INVALID_FORM, "http: POST too large");
        }
        return new String(body, StandardCharsets.ISO_8859_1);
    }

    private void add(String pairs) {
        for (String pair : pairs.split("&")) {
            if (pair.contains(";")) {
                throw KeyException.request(
                        RequestError.INVALID_FORM, "invalid semicolon separator in query");
            }
            if (!pair.isEmpty()) {
                int equals = pair.indexOf('=');
                String name =
                        PercentEncoding.decodeForm(equals < 0 ? pair : pair.substring(0, equals));
                String value =
                        equals < 0 ? "" : PercentEncoding.decodeForm(pair.substring(equals + 1));
                values.putIfAbsent(name, value);
            }
        }
    }

    boolean has(String name) {
        return values.containsKey(name);
    }

    /** Empty when it is missing. */
    String text(String name) {
        return values.getOrDefault(name, "");
    }

    /**
     * Empty when it is missing.
     *
     * @throws KeyException for what is no truth, also for an empty one
     */
    Optional<Boolean> optionalBoolean(String name, String cause) {
        if (!has(name)) {
            return Optional.empty();
        }
        Boolean value = BOOLEANS.get(text(name));
        if (value == null) {
            throw KeyException.request(RequestError.INVALID_FIELD, cause);
        }
        return Optional.of(value);
    }

    /** As above; false when it is missing. */
    boolean flag(String name) {
        return has(name)
                && optionalBoolean(name, "invalid value for \"" + name + "\"").orElseThrow();
    }

    /**
     * An unsigned number; 0 when it is missing.
     *
     * @throws KeyException for what is none
     */
    long unsignedLong(String name, RequestError error) {
        if (!has(name)) {
            return 0;
        }
        try {
            String digits = text(name);
            // Java would take a plus.
            if (!digits.startsWith("+")) {
                return Long.parseUnsignedLong(digits);
            }
        } catch (NumberFormatException e) {
            // Said below.
        }
        throw KeyException.request(error, "invalid value for \"" + name + "\"");
    }
}
