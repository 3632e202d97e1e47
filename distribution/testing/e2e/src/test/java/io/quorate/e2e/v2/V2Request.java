package io.quorate.e2e.v2;

import io.quorate.e2e.framework.RawHttpConnection;

import java.io.IOException;

/**
 * A request to {@code /v2/keys}.
 *
 * @param target the URL-encoded path and query
 * @param contentType the content type, or empty if there is no body
 * @param body one character per byte
 */
public record V2Request(String method, String target, String contentType, String body) {
    static final String FORM_CONTENT_TYPE = "application/x-www-form-urlencoded";
    private static final String KEYS_PATH = "/v2/keys";

    public static V2Request get(String path, String query) {
        return new V2Request("GET", KEYS_PATH + path + "?" + query, "", "");
    }

    static V2Request put(String path, String form) {
        return new V2Request("PUT", KEYS_PATH + path, FORM_CONTENT_TYPE, form);
    }

    static V2Request delete(String path, String query) {
        return new V2Request("DELETE", KEYS_PATH + path + "?" + query, "", "");
    }

    /** Sends the request and reads the response's status and headers. */
    public RawHttpConnection.ResponseHead exchange(RawHttpConnection connection)
            throws IOException {
        send(connection);
        return connection.readHead();
    }

    void send(RawHttpConnection connection) throws IOException {
        String headers = contentType.isEmpty() ? "" : "Content-Type: " + contentType + "\r\n";
        connection.send(method, target, headers, body);
    }

    /**
     * Returns whether the request specifies sorting. Only the first {@code sorted} parameter
     * counts.
     */
    boolean requestsSortedResponse() {
        int first = target.indexOf("sorted=");
        return first >= 0 && target.startsWith("sorted=true", first);
    }

    @Override
    public String toString() {
        return method + " " + target + (body.isEmpty() ? "" : " " + contentType + " " + body);
    }
}
