package io.quorate.etcdctl.v2;

import io.quorate.api.common.ByteStrings;

import java.util.Map;
import java.util.TreeMap;

/**
 * One request of the v2 API, which any member can answer.
 *
 * @param escapePath escaped, with the query
 * @param contentType of the body; empty without one
 * @param body a byte string
 * @param atMostOnce whether it may do harm to send it to a second member when the first does not
 *     answer
 */
record V2Request(
        String method, String escapePath, String contentType, String body, boolean atMostOnce) {
    private static final String JSON = "application/json";
    private static final String FORM = "application/x-www-form-urlencoded";
    private static final String HEX = "0123456789ABCDEF";

    static V2Request get(String path) {
        return new V2Request("GET", path, "", "", false);
    }

    static V2Request withoutBody(String method, String path) {
        return new V2Request(method, path, "", "", true);
    }

    static V2Request json(String method, String path, String body) {
        return new V2Request(method, path, JSON, ByteStrings.encodeUtf8(body), true);
    }

    static V2Request form(String method, String path, Parameters parameters, boolean atMostOnce) {
        return new V2Request(method, path, FORM, parameters.toString(), atMostOnce);
    }

    /** Whether the answer comes when something happens. */
    boolean isWatch() {
        return escapePath.contains("&wait=true&");
    }

    /** Names and values of a form or a query, in the order of the names. */
    static final class Parameters {
        private final Map<String, String> values = new TreeMap<>();

        Parameters with(String name, Object value) {
            values.put(name, String.valueOf(value));
            return this;
        }

        /** The field, unless its value is one that says nothing. */
        Parameters withUnless(Object defaultValue, String name, Object value) {
            return value.equals(defaultValue) ? this : with(name, value);
        }

        /** The path with these as its query. */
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

    /** A path of these names: what has a meaning in a URL is escaped, but slashes. */
    static String escapePath(String bytes) {
        return escape(bytes, "$&+,/:;=@");
    }

    private static String escape(String bytes, String allowed) {
        StringBuilder out = new StringBuilder(bytes.length());
        for (int i = 0; i < bytes.length(); i++) {
            char c = bytes.charAt(i);
            boolean unreserved =
                    c < 0x80 && Character.isLetterOrDigit(c)
                            || "-_.~".indexOf(c) >= 0
                            || allowed.indexOf(c) >= 0;
            if (unreserved) out.append(c);
            else out.append('%').append(HEX.charAt(c >> 4)).append(HEX.charAt(c & 15));
        }
        return out.toString();
    }
}
