package io.quorate.api.jersey;

import io.quorate.api.http.HttpResponseWriter;

/**
 * A way past Jersey for the most frequent requests. It must answer as the resources would, and do
 * the work of their filters, for none is called. Any thread, which may block.
 */
@FunctionalInterface
public interface FastPath {
    /**
     * Answers a request, or leaves it to the resources. What it throws is logged, and answered with
     * 500.
     *
     * @return false when it has done nothing
     */
    boolean tryHandle(RawRequest request, HttpResponseWriter response);
}
