package io.quorate.api.http;

/** Serves HTTP requests that are not gRPC, on connections of any version of HTTP. Thread-safe. */
public interface HttpHandler {
    /** Serves nothing. */
    HttpHandler NONE =
            new HttpHandler() {
                @Override
                public boolean canHandle(HttpRequest request) {
                    return false;
                }

                @Override
                public HttpRequestListener open(HttpRequest request, HttpResponseWriter response) {
                    throw new IllegalArgumentException("not served: " + request.path());
                }
            };

    /** Whether such a request is served here. */
    boolean canHandle(HttpRequest request);

    /**
     * A request has begun that is served: its head is there.
     *
     * @param response where the answer goes, at any time from now on
     * @return what takes the rest of the request
     */
    HttpRequestListener open(HttpRequest request, HttpResponseWriter response);

    /** These, and others that serve what these do not. */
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
