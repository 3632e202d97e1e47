package io.quorate.engine.service.v2;

import io.quorate.engine.service.v2.protocol.V2RequestContext;

import jakarta.ws.rs.container.ContainerRequestContext;
import jakarta.ws.rs.container.ContainerRequestFilter;
import jakarta.ws.rs.container.PreMatching;
import jakarta.ws.rs.core.HttpHeaders;

/**
 * Removes the {@code Accept} and {@code Content-Type} headers, because Jersey rejects values that
 * it cannot parse, whereas etcd does no content negotiation. A resource can still read both headers
 * from its {@link V2RequestContext}.
 */
@PreMatching
final class NoContentNegotiationFilter implements ContainerRequestFilter {
    @Override
    public void filter(ContainerRequestContext request) {
        request.getHeaders().remove(HttpHeaders.ACCEPT);
        request.getHeaders().remove(HttpHeaders.CONTENT_TYPE);
    }
}
