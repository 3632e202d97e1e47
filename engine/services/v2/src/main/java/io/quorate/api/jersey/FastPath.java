package io.quorate.api.jersey;

import io.quorate.api.http.HttpResponseWriter;

/**
 * Handles the most frequent requests without Jersey. An implementation must produce the same
 * responses as the resources, and must do the work of their filters, which are not invoked. It must
 * be thread-safe and may block.
 */
@FunctionalInterface
public interface FastPath {
    /**
     * Handles a request or declines it. An exception is logged and results in status 500.
     *
     * @return false if the request was not handled and must go to Jersey
     */
    boolean tryHandle(RawRequest request, HttpResponseWriter response);
}
