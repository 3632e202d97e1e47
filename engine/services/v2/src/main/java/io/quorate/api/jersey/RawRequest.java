package io.quorate.api.jersey;

import io.quorate.api.http.HttpRequest;

import jakarta.ws.rs.container.ContainerRequestContext;

import java.util.function.BooleanSupplier;

/**
 * A request as the client sent it. Its path and query need not be valid in a URI.
 *
 * @param head the method, target and headers
 * @param body the body, which must not be modified. Empty if it exceeded the limit
 * @param bodyBytes the size of the body as it was sent
 * @param isCancelled whether the client has closed its side of the connection or reset the stream;
 *     does not block
 */
public record RawRequest(
        HttpRequest head, byte[] body, long bodyBytes, BooleanSupplier isCancelled) {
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
