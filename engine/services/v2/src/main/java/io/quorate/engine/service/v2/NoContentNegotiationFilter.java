package io.quorate.engine.service.v2;

import io.quorate.engine.service.v2.protocol.V2Call;

import jakarta.ws.rs.container.ContainerRequestContext;
import jakarta.ws.rs.container.ContainerRequestFilter;
import jakarta.ws.rs.container.PreMatching;
import jakarta.ws.rs.core.HttpHeaders;

/**
 * Hides media types from Jersey, which refuses those that it cannot read. etcd chooses nothing by
 * them; a resource that needs one finds it in its {@link V2Call}.
 */
@PreMatching
final class NoContentNegotiationFilter implements ContainerRequestFilter {
    @Override
    public void filter(ContainerRequestContext request) {
        request.getHeaders().remove(HttpHeaders.ACCEPT);
        request.getHeaders().remove(HttpHeaders.CONTENT_TYPE);
    }
}
