package io.quorate.engine.state.model;

import org.jspecify.annotations.Nullable;

import java.util.List;

/**
 * The result of a {@link RangeQuery}.
 *
 * @param revision the store revision at the time of the read
 * @param kvs the matching key-values
 * @param more whether the limit truncated the result
 * @param count the number of keys in the range, ignoring the limit and the revision filters
 * @param deferred if not null, {@code kvs} and {@code more} are unset and must be read from it
 */
public record RangeResult(
        long revision,
        List<KeyValue> kvs,
        boolean more,
        long count,
        @Nullable DeferredRange deferred) {
    public RangeResult(long revision, List<KeyValue> kvs, boolean more, long count) {
        this(revision, kvs, more, count, null);
    }

    /** Returns the revision of the deferred range, or {@link DeferredRange#NONE}. */
    public long deferredRevision() {
        return deferred == null ? DeferredRange.NONE : deferred.revision();
    }
}
