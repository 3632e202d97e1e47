package io.quorate.api.http;

/**
 * Handles HTTP requests other than gRPC, on any HTTP version. Implementations must be thread-safe.
 */
public interface HttpHandler {
    /** A handler that accepts no requests. */
    HttpHandler NONE =
            new HttpHandler() {
                @Override
                public boolean canHandle(HttpRequest request) {
                    return false;
                }

                @Override
                public HttpRequestListener open(HttpRequest request, HttpResponseWriter response) {
                    throw new IllegalArgumentException("no handler for " + request.path());
                }
            };

    /** Returns whether this handler accepts the request. */
    boolean canHandle(HttpRequest request);

    /**
     * Starts handling an accepted request whose head has arrived.
     *
     * @param response the writer for the response, which may be used at any time from now on
     * @return the listener for the request body and later events
     */
    HttpRequestListener open(HttpRequest request, HttpResponseWriter response);

    /** Returns a handler that tries this handler first, and then the given one. */
    default HttpHandler orElse(HttpHandler fallback) {
        HttpHandler first = this;
        return new HttpHandler() {
            @Override
            public boolean canHandle(HttpRequest request) {
                return first.canHandle(request) || fallback.canHandle(request);
            }

            @Override
            public HttpRequestListener open(HttpRequest request, HttpResponseWriter response) {
                return (first.canHandle(request) ? first : fallback).open(request, response);
            }
        };
    }
}
