package io.quorate.engine.service.v2.protocol;

import io.quorate.api.http.BufferedBody;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.jersey.RawRequest;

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
    private static final int MAX_FORM_BYTES = 10 << 20;

    /** Room in a form for the parameters that are not part of the proposal. */
    private static final int FORM_OVERHEAD_BYTES = 4 << 10;

    /** A form exists as bytes, as a string, as decoded values, and as a proposal. */
    private static final int FORM_EXPANSION = 4;

    /** Other parameters are validated but not kept, because a form can have millions. */
    private static final Set<String> NAMES =
            Set.of(
                    "dir",
                    "noValueOnSuccess",
                    "prevExist",
                    "prevIndex",
                    "prevValue",
                    "quorum",
                    "recursive",
                    "refresh",
                    "sorted",
                    "stream",
                    "ttl",
                    "value",
                    "wait",
                    "waitIndex");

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

    /** Returns a limit that admits the largest proposal, even if every byte is percent-encoded. */
    public static BufferedBody.Limit bodyLimit(int maxRequestBytes) {
        long maxBytes = 3L * maxRequestBytes + FORM_OVERHEAD_BYTES;
        return new BufferedBody.Limit((int) Math.min(maxBytes, MAX_FORM_BYTES), FORM_EXPANSION);
    }

    /**
     * Parses the parameters of a request.
     *
     * @throws KeyException if the form or the query is malformed, or the form is too large
     */
    static FormParameters of(V2RequestContext requestContext, int maxRequestBytes) {
        var parameters = new FormParameters();
        HttpRequest head = requestContext.head();
        if (METHODS_WITH_FORM.contains(head.method()) && isForm(head.header("content-type"))) {
            parameters.addPairs(formText(requestContext.raw(), maxRequestBytes));
        }
        if (!head.query().isEmpty()) parameters.addPairs(head.query());
        return parameters;
    }

    private static boolean isForm(String contentType) {
        return contentType.equals(FORM_CONTENT_TYPE)
                || contentType.split(";", 2)[0].strip().equalsIgnoreCase(FORM_CONTENT_TYPE);
    }

    private static String formText(RawRequest request, int maxRequestBytes) {
        if (request.bodyBytes() > MAX_FORM_BYTES) {
            throw KeyException.ofRequestError(RequestError.INVALID_FORM, "http: POST too large");
        }
        long decodedBytes = 0;
        for (byte b : request.body()) decodedBytes += b == '%' ? -1 : 1;
        if (request.isBodyTooLarge() || decodedBytes - FORM_OVERHEAD_BYTES > maxRequestBytes) {
            throw KeyException.tooLarge();
        }
        return new String(request.body(), StandardCharsets.ISO_8859_1);
    }

    private void addPairs(String pairs) {
        // As in Go's url.ParseQuery, this error takes precedence over an earlier invalid escape.
        if (pairs.indexOf(';') >= 0) {
            throw KeyException.ofRequestError(
                    RequestError.INVALID_FORM, "invalid semicolon separator in query");
        }
        for (int start = 0; start < pairs.length(); ) {
            int separator = pairs.indexOf('&', start);
            int end = separator < 0 ? pairs.length() : separator;
            int equalsIndex = pairs.indexOf('=', start, end);
            String name =
                    PercentEncoding.decodeForm(
                            pairs.substring(start, equalsIndex < 0 ? end : equalsIndex));
            String value =
                    equalsIndex < 0
                            ? ""
                            : PercentEncoding.decodeForm(pairs.substring(equalsIndex + 1, end));
            if (NAMES.contains(name)) values.putIfAbsent(name, value);
            start = end + 1;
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
