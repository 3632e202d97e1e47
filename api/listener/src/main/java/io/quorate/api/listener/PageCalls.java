package io.quorate.api.listener;

import io.helidon.common.concurrency.limits.FixedLimit;
import io.helidon.common.concurrency.limits.Limit;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.spi.ServerConnectionSelector;
import io.quorate.api.grpc.HttpCall;
import io.quorate.api.grpc.HttpCalls;
import io.quorate.api.grpc.HttpReply;
import io.quorate.api.grpc.HttpRequest;

/**
 * What a connection of HTTP/2 serves beside gRPC: calls, and else what Helidon's routing has.
 * Helidon meets each request of the latter as a connection of HTTP/1.1 that brings nothing else.
 */
final class PageCalls implements HttpCalls {
    private static final ServerConnectionSelector HTTP1 = SingleRequestContext.HTTP1;
    private static final Limit UNLIMITED = FixedLimit.create();

    private final HttpCalls calls;
    private final ConnectionContext context;

    PageCalls(HttpCalls calls, ConnectionContext context) {
        this.calls = calls;
        this.context = context;
    }

    @Override
    public boolean serves(HttpRequest request) {
        return true;
    }

    @Override
    public HttpCall open(HttpRequest request, HttpReply reply) {
        reply.add(DateField.now());
        if (calls.serves(request)) {
            return calls.open(request, reply);
        }
        PageCall page = new PageCall(context, request, reply);
        Thread.ofVirtual().name("page").start(() -> page.serve(HTTP1, UNLIMITED));
        return page;
    }
}
