package io.quorate.engine.service.tracing;

import org.jspecify.annotations.Nullable;

/**
 * A sampled span. It holds memory until it ends, so every span must be ended. Times are values of
 * {@link System#nanoTime}. Thread-safe, and never blocks.
 */
public interface TraceSpan {
    /**
     * Starts a child span for one of etcd's operations, such as {@code put}.
     *
     * @return null if there is no memory for it, or this span has ended
     */
    @Nullable TraceSpan startOperation(String name);

    /** Starts a child span for a stage that has already passed. The caller must end it at once. */
    TraceSpan startStage(String name, long startNanos);

    /** Sets an attribute. A long value is truncated. */
    TraceSpan set(String name, String value);

    /** Sets an attribute to a key. A long key is truncated, and invalid UTF-8 is escaped. */
    TraceSpan set(String name, byte[] key);

    TraceSpan set(String name, long value);

    TraceSpan set(String name, boolean value);

    void addEvent(String name, long nanos);

    /** Sets the status to error. A long description is truncated. */
    void setError(String description);

    /** Ends the span, unless it has ended. */
    void end(long nanos);

    /** Ends the span now, unless it has ended. */
    default void end() {
        end(System.nanoTime());
    }
}
