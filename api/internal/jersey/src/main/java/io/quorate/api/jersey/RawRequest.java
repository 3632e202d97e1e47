package io.quorate.api.jersey;

import io.quorate.api.http.HttpRequest;

import jakarta.ws.rs.container.ContainerRequestContext;

/**
 * A request as the client sent it. Its path and query need not be valid in a URI.
 *
 * @param head the method, target and headers
 * @param body the body, which must not be modified. An oversized body is truncated to the limit
 *     plus one byte
 */
public record RawRequest(HttpRequest head, byte[] body) {
    static final String PROPERTY = RawRequest.class.getName();

    /** Returns the request that a resource or filter is processing. */
    public static RawRequest of(ContainerRequestContext context) {
        return (RawRequest) context.getProperty(PROPERTY);
    }
}
