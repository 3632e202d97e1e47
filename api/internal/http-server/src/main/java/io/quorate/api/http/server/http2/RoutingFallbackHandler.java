package io.quorate.api.http.server.http2;

import io.helidon.webserver.ConnectionContext;
import io.quorate.api.common.MemberScope;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;

/**
 * Handles the plain HTTP requests of an HTTP/2 connection. A request that the delegate does not
 * accept goes to Helidon's routing.
 */
final class RoutingFallbackHandler implements HttpHandler {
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
        var stream = new RoutedStream(request, response);
        MemberScope.virtualThread()
                .name("http-routing")
                .start(response.keepRequestMemory(() -> stream.serve(context)));
        return stream;
    }
}
