package io.quorate.etcdctl.v2;

import io.quorate.api.common.Latin1Strings;

import java.util.Map;
import java.util.TreeMap;

/**
 * A v2 API request that any member can serve.
 *
 * @param escapedPath the escaped path, including the query
 * @param contentType the content type, or empty if there is no body
 * @param body a byte string
 * @param atMostOnce whether the request is not idempotent, so it must not be resent to another
 *     member after it may have been received
 */
record V2Request(
        String method, String escapedPath, String contentType, String body, boolean atMostOnce) {
    private static final String JSON_CONTENT_TYPE = "application/json";
    private static final String FORM_CONTENT_TYPE = "application/x-www-form-urlencoded";
    private static final String HEX_DIGITS = "0123456789ABCDEF";

    static V2Request get(String path) {
        return new V2Request("GET", path, "", "", false);
    }

    static V2Request withoutBody(String method, String path) {
        return new V2Request(method, path, "", "", true);
    }

    static V2Request json(String method, String path, String body) {
        return new V2Request(method, path, JSON_CONTENT_TYPE, Latin1Strings.encodeUtf8(body), true);
    }

    static V2Request form(String method, String path, Parameters parameters, boolean atMostOnce) {
        return new V2Request(method, path, FORM_CONTENT_TYPE, parameters.toString(), atMostOnce);
    }

    /** Returns whether this is a long-polling watch request. */
    boolean isWatch() {
        return escapedPath.contains("&wait=true&");
    }

    /** Form or query parameters, sorted by name. */
    static final class Parameters {
        private final Map<String, String> values = new TreeMap<>();

        Parameters with(String name, Object value) {
            values.put(name, String.valueOf(value));
            return this;
        }

        /** Adds a parameter unless its value equals the default. */
        Parameters withUnlessDefault(Object defaultValue, String name, Object value) {
            return value.equals(defaultValue) ? this : with(name, value);
        }

        /** Returns the path with these parameters as its query string. */
        String appendTo(String path) {
            return values.isEmpty() ? path : path + "?" + this;
        }

        @Override
        public String toString() {
            StringBuilder text = new StringBuilder();
            values.forEach((name, value) ->
                    text.append(text.isEmpty() ? "" : "&")
                            .append(name)
                            .append('=')
                            .append(escape(value, "").replace("%20", "+")));
            return text.toString();
        }
    }

    /** Percent-encodes a URL path, keeping its slashes. */
    static String escapePath(String bytes) {
        return escape(bytes, "$&+,/:;=@");
    }

    private static String escape(String bytes, String allowedCharacters) {
        StringBuilder out = new StringBuilder(bytes.length());
        for (int i = 0; i < bytes.length(); i++) {
            char c = bytes.charAt(i);
            boolean unreserved =
                    c < 0x80 && Character.isLetterOrDigit(c)
                            || "-_.~".indexOf(c) >= 0
                            || allowedCharacters.indexOf(c) >= 0;
            if (unreserved) out.append(c);
            else {
                out.append('%').append(HEX_DIGITS.charAt(c >> 4)).append(HEX_DIGITS.charAt(c & 15));
            }
        }
        return out.toString();
    }
}
