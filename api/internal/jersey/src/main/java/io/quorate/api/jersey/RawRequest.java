package io.quorate.api.jersey;

import io.quorate.api.http.HttpRequest;

import jakarta.ws.rs.container.ContainerRequestContext;

/**
 * A request as its client sent it, with a path and a query that need not be those of a URI.
 *
 * @param body not to be changed; one that is too long ends one byte behind the limit
 */
public record RawRequest(HttpRequest head, byte[] body) {
    static final String PROPERTY = RawRequest.class.getName();

    /** The request that a resource or a filter is called for. */
    public static RawRequest of(ContainerRequestContext context) {
        return (RawRequest) context.getProperty(PROPERTY);
    }
}
