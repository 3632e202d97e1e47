package io.quorate.engine.v2;

import io.quorate.api.grpc.HttpRequest;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * What a request says in its form and in its query, read as Go's {@code ParseForm} reads it: the
 * form counts before the query, and of several values the first.
 */
final class Parameters {
    static final int FORM_BYTES_MAX = 10 << 20;
    private static final String FORM = "application/x-www-form-urlencoded";
    private static final Set<String> WITH_FORM = Set.of("PUT", "POST", "PATCH");

    /** What Go takes for a truth, and for none. */
    private static final Map<String, Boolean> TRUTHS =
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

    private final Map<String, String> first = new HashMap<>();

    private Parameters() {}

    /**
     * @throws KeyFailure for a form or a query that cannot be read
     */
    static Parameters of(Call call) {
        var parameters = new Parameters();
        HttpRequest head = call.head();
        if (WITH_FORM.contains(head.method()) && isForm(head.header("content-type"))) {
            parameters.add(form(call.body()));
        }
        if (!head.query().isEmpty()) parameters.add(head.query());
        return parameters;
    }

    private static boolean isForm(String type) {
        return type.equals(FORM) || type.split(";", 2)[0].strip().equalsIgnoreCase(FORM);
    }

    private static String form(byte[] body) {
        if (body.length > FORM_BYTES_MAX) {
            throw KeyFailure.request(RequestError.INVALID_FORM, "http: POST too large");
        }
        return new String(body, StandardCharsets.ISO_8859_1);
    }

    private void add(String pairs) {
        for (String pair : pairs.split("&")) {
            if (pair.contains(";")) {
                throw KeyFailure.request(
                        RequestError.INVALID_FORM, "invalid semicolon separator in query");
            }
            if (!pair.isEmpty()) {
                int equals = pair.indexOf('=');
                String name = PercentCode.decodeForm(equals < 0 ? pair : pair.substring(0, equals));
                String value = equals < 0 ? "" : PercentCode.decodeForm(pair.substring(equals + 1));
                first.putIfAbsent(name, value);
            }
        }
    }

    boolean has(String name) {
        return first.containsKey(name);
    }

    /** Empty when it is missing. */
    String text(String name) {
        return first.getOrDefault(name, "");
    }

    /**
     * Empty when it is missing.
     *
     * @throws KeyFailure for what is no truth, also for an empty one
     */
    Optional<Boolean> truth(String name, String cause) {
        if (!has(name)) {
            return Optional.empty();
        }
        Boolean truth = TRUTHS.get(text(name));
        if (truth == null) {
            throw KeyFailure.request(RequestError.INVALID_FIELD, cause);
        }
        return Optional.of(truth);
    }

    /** As above; false when it is missing. */
    boolean flag(String name) {
        return has(name) && truth(name, "invalid value for \"" + name + "\"").orElseThrow();
    }

    /**
     * An unsigned number; 0 when it is missing.
     *
     * @throws KeyFailure for what is none
     */
    long number(String name, RequestError otherwise) {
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
        throw KeyFailure.request(otherwise, "invalid value for \"" + name + "\"");
    }
}
