package io.quorate.api.http;

import io.grpc.Attributes;

import java.util.List;
import java.util.function.BiConsumer;

/** The head of an HTTP request, independent of the HTTP version. Immutable. */
public final class HttpRequest {
    private final String method;
    private final String path;
    private final String query;
    private final List<String> headerNamesAndValues;
    private final Attributes attributes;

    /**
     * Creates a request head.
     *
     * @param target the request target: a path with an optional query
     * @param headerNamesAndValues alternating lower-case header names and values; the caller must
     *     not modify the list afterwards
     * @param attributes the connection attributes, the same as for gRPC calls
     */
    public HttpRequest(
            String method,
            String target,
            List<String> headerNamesAndValues,
            Attributes attributes) {
        int queryStart = target.indexOf('?');
        this.method = method;
        this.path = queryStart < 0 ? target : target.substring(0, queryStart);
        this.query = queryStart < 0 ? "" : target.substring(queryStart + 1);
        this.headerNamesAndValues = headerNamesAndValues;
        this.attributes = attributes;
    }

    /** Returns the method exactly as sent. Methods are case-sensitive. */
    public String method() {
        return method;
    }

    /** Returns the path without the query, not percent-decoded. */
    public String path() {
        return path;
    }

    /** Returns the query without the question mark, or an empty string if there is none. */
    public String query() {
        return query;
    }

    /**
     * Returns the first value of a header, or an empty string if it is absent.
     *
     * @param name the header name in lower case
     */
    public String header(String name) {
        for (int i = 0; i < headerNamesAndValues.size(); i += 2) {
            if (headerNamesAndValues.get(i).equals(name)) {
                return headerNamesAndValues.get(i + 1);
            }
        }
        return "";
    }

    /** Returns whether a header with this lower-case name is present, even if it is empty. */
    public boolean hasHeader(String name) {
        for (int i = 0; i < headerNamesAndValues.size(); i += 2) {
            if (headerNamesAndValues.get(i).equals(name)) return true;
        }
        return false;
    }

    /** Passes the name and value of each header to the action, in the order received. */
    public void forEachHeader(BiConsumer<String, String> action) {
        for (int i = 0; i < headerNamesAndValues.size(); i += 2) {
            action.accept(headerNamesAndValues.get(i), headerNamesAndValues.get(i + 1));
        }
    }

    /**
     * Returns the connection attributes, including the client's address and {@link
     * ConnectionAttributes#CERTIFICATES}.
     */
    public Attributes attributes() {
        return attributes;
    }
}
