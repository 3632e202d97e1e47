package io.quorate.engine.service.v2.protocol;

import io.quorate.api.http.HttpRequest;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The form and query parameters of a request, parsed like Go's {@code ParseForm}: the form takes
 * precedence over the query, and the first of several values wins.
 */
public final class FormParameters {
    public static final int MAX_FORM_BYTES = 10 << 20;
    private static final String FORM_CONTENT_TYPE = "application/x-www-form-urlencoded";
    private static final Set<String> METHODS_WITH_FORM = Set.of("PUT", "POST", "PATCH");

    /** The boolean spellings that Go accepts. */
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
     * Parses the parameters of a request.
     *
     * @throws KeyException if the form or the query is malformed
     */
    static FormParameters of(V2RequestContext requestContext) {
        var parameters = new FormParameters();
        HttpRequest head = requestContext.head();
        if (METHODS_WITH_FORM.contains(head.method()) && isForm(head.header("content-type"))) {
            parameters.addPairs(formText(requestContext.body()));
        }
        if (!head.query().isEmpty()) parameters.addPairs(head.query());
        return parameters;
    }

    private static boolean isForm(String contentType) {
        return contentType.equals(FORM_CONTENT_TYPE)
                || contentType.split(";", 2)[0].strip().equalsIgnoreCase(FORM_CONTENT_TYPE);
    }

    private static String formText(byte[] body) {
        if (body.length > MAX_FORM_BYTES) {
            throw KeyException.ofRequestError(RequestError.INVALID_FORM, "http: POST too large");
        }
        return new String(body, StandardCharsets.ISO_8859_1);
    }

    private void addPairs(String pairs) {
        for (String pair : pairs.split("&")) {
            if (pair.contains(";")) {
                throw KeyException.ofRequestError(
                        RequestError.INVALID_FORM, "invalid semicolon separator in query");
            }
            if (!pair.isEmpty()) {
                int equalsIndex = pair.indexOf('=');
                String name =
                        PercentEncoding.decodeForm(
                                equalsIndex < 0 ? pair : pair.substring(0, equalsIndex));
                String value =
                        equalsIndex < 0
                                ? ""
                                : PercentEncoding.decodeForm(pair.substring(equalsIndex + 1));
                values.putIfAbsent(name, value);
            }
        }
    }

    boolean contains(String name) {
        return values.containsKey(name);
    }

    /** Returns a parameter, or an empty string if it is missing. */
    String stringOrEmpty(String name) {
        return values.getOrDefault(name, "");
    }

    /**
     * Returns a boolean parameter, or empty if it is missing.
     *
     * @throws KeyException if the value is empty or not a boolean
     */
    Optional<Boolean> optionalBoolean(String name, String errorCause) {
        if (!contains(name)) {
            return Optional.empty();
        }
        Boolean value = BOOLEANS.get(stringOrEmpty(name));
        if (value == null) {
            throw KeyException.ofRequestError(RequestError.INVALID_FIELD, errorCause);
        }
        return Optional.of(value);
    }

    /** Returns a boolean parameter, or false if it is missing. */
    boolean booleanOrFalse(String name) {
        return contains(name)
                && optionalBoolean(name, "invalid value for \"" + name + "\"").orElseThrow();
    }

    /**
     * Returns an unsigned integer parameter, or 0 if it is missing.
     *
     * @throws KeyException if the value is not an unsigned integer
     */
    long unsignedLong(String name, RequestError error) {
        if (!contains(name)) {
            return 0;
        }
        try {
            String digits = stringOrEmpty(name);
            // Java accepts a leading plus sign, but Go does not.
            if (!digits.startsWith("+")) {
                return Long.parseUnsignedLong(digits);
            }
        } catch (NumberFormatException e) {
            // Reported below.
        }
        throw KeyException.ofRequestError(error, "invalid value for \"" + name + "\"");
    }
}
