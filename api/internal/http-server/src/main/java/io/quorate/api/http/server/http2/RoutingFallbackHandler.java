package io.quorate.api.http.server.http2;

import io.helidon.common.concurrency.limits.FixedLimit;
import io.helidon.common.concurrency.limits.Limit;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.spi.ServerConnectionSelector;
import io.quorate.api.common.MemberScope;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.server.helidon.SingleRequestContext;

/**
 * Handles the plain HTTP requests of an HTTP/2 connection. A request that the delegate does not
 * accept goes to Helidon's routing, as an HTTP/1.1 connection with a single request.
 */
final class RoutingFallbackHandler implements HttpHandler {
    private static final ServerConnectionSelector HELIDON_HTTP1_SELECTOR =
            SingleRequestContext.HELIDON_HTTP1_SELECTOR;
    private static final Limit UNLIMITED = FixedLimit.create();

    private final HttpHandler delegate;
    private final ConnectionContext context;

    RoutingFallbackHandler(HttpHandler delegate, ConnectionContext context) {
        this.delegate = delegate;
        this.context = context;
    }

    @Override
    public boolean canHandle(HttpRequest request) {
        return true;
    }

    @Override
    public HttpRequestListener open(HttpRequest request, HttpResponseWriter response) {
        response.addHeaders(DateHeader.now());
        if (delegate.canHandle(request)) {
            return delegate.open(request, response);
        }
        HelidonHttp2Bridge bridge = new HelidonHttp2Bridge(context, request, response);
        MemberScope.virtualThread()
                .name("http-routing")
                .start(
                        response.keepRequestMemory(
                                () -> bridge.serve(HELIDON_HTTP1_SELECTOR, UNLIMITED)));
        return bridge;
    }
}
