package io.quorate.api.jersey;

import io.quorate.api.http.HttpRequest;

import jakarta.ws.rs.container.ContainerRequestContext;

/**
 * A request as the client sent it. Its path and query need not be valid in a URI.
 *
 * @param head the method, target and headers
 * @param body the body, which must not be modified. Empty if it exceeded the limit
 * @param bodyBytes the size of the body as it was sent
 */
public record RawRequest(HttpRequest head, byte[] body, long bodyBytes) {
    static final String PROPERTY = RawRequest.class.getName();

    /** Returns the request that a resource or filter is processing. */
    public static RawRequest of(ContainerRequestContext context) {
        return (RawRequest) context.getProperty(PROPERTY);
    }

    /** Returns whether the body was discarded because it exceeded the limit. */
    public boolean isBodyTooLarge() {
        return bodyBytes > body.length;
    }
}
