package io.quorate.api.http;

import io.grpc.Attributes;
import io.quorate.api.http.grpc.GrpcHeaders;

import java.util.List;
import java.util.OptionalLong;
import java.util.function.BiConsumer;

/** The head of an HTTP request, of any version. Immutable. */
public final class HttpRequest {
    private final String method;
    private final String path;
    private final String query;
    private final List<String> fields;
    private final Attributes attributes;

    /**
     * @param target what is asked for: the path, perhaps with a query behind it
     * @param fields names in lower case, each followed by its value; not to be changed any more
     * @param attributes of the connection, as gRPC's handlers see them
     */
    public HttpRequest(String method, String target, List<String> fields, Attributes attributes) {
        int queryStart = target.indexOf('?');
        this.method = method;
        this.path = queryStart < 0 ? target : target.substring(0, queryStart);
        this.query = queryStart < 0 ? "" : target.substring(queryStart + 1);
        this.fields = fields;
        this.attributes = attributes;
    }

    /** In the client's spelling: methods have upper case. */
    public String method() {
        return method;
    }

    /** Without the query; what was escaped is so still. */
    public String path() {
        return path;
    }

    /** What stands behind the question mark; empty for nothing. */
    public String query() {
        return query;
    }

    /**
     * The first value of a header field; empty for none.
     *
     * @param name in lower case
     */
    public String header(String name) {
        for (int i = 0; i < fields.size(); i += 2) {
            if (fields.get(i).equals(name)) {
                return fields.get(i + 1);
            }
        }
        return "";
    }

    /** Gives name and value of each header field, in their order. */
    public void forEachHeader(BiConsumer<String, String> action) {
        for (int i = 0; i < fields.size(); i += 2) {
            action.accept(fields.get(i), fields.get(i + 1));
        }
    }

    /**
     * How long the client waits for the answer, by {@code grpc-timeout}; empty for ever.
     *
     * @throws IllegalArgumentException when that is malformed
     */
    public OptionalLong timeoutNanos() {
        return GrpcHeaders.parseTimeout(header("grpc-timeout"));
    }

    /**
     * The connection's, with {@link ConnectionAttributes#CERTIFICATES} and the client's address.
     */
    public Attributes attributes() {
        return attributes;
    }
}
