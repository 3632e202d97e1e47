package io.quorate.engine.service.tracing;

import org.jspecify.annotations.Nullable;

/**
 * Starts the spans of requests, and exports them in the background. Starting a span returns null if
 * it is not sampled, or if there is no memory for it. Thread-safe; only {@link #close} blocks.
 */
public interface Tracer extends AutoCloseable {
    /**
     * Starts the server span of an RPC.
     *
     * @param traceparent the W3C Trace Context header as the client sent it, or null
     * @param tracestate likewise
     * @param longLived whether the RPC may stay open indefinitely. The spans of such RPCs have
     *     their own memory limit, so that they cannot displace others
     */
    @Nullable TraceSpan startCall(
            String method,
            @Nullable String traceparent,
            @Nullable String tracestate,
            boolean longLived);

    /** Starts the span of an operation that is not part of an RPC. */
    @Nullable TraceSpan startOperation(String name);

    /** Exports the spans that have ended, and waits for that for a short time only. */
    @Override
    void close();
}
