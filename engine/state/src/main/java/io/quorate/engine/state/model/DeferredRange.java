package io.quorate.engine.state.model;

/**
 * Key-values that a result refers to instead of containing them, because they are too large or
 * costly to sort. They can be read until physical compaction passes {@link #revision}.
 *
 * @param query selects the key-values; its revision is ignored
 * @param mainRevision with {@code subRevision}, the first change that the read does not see
 * @param offset the number of matching keys to skip, in index order
 * @param lease if not 0, only the keys attached to this lease are selected, without their values or
 *     metadata
 */
public record DeferredRange(
        RangeQuery query, long mainRevision, int subRevision, long offset, long lease) {
    /** The {@code deferredRevision} of a result that contains all its key-values. */
    public static final long NONE = Long.MAX_VALUE;

    /** Returns the keys that are attached to a lease at a revision. */
    public static DeferredRange leaseKeys(long lease, long revision) {
        byte[] zero = {0};
        return new DeferredRange(RangeQuery.range(zero, zero), revision + 1, 0, 0, lease);
    }

    /** Returns the revision that must be pinned in order to read the range. */
    public long revision() {
        return mainRevision - 1;
    }

    public DeferredRange withOffset(long newOffset) {
        return new DeferredRange(query, mainRevision, subRevision, newOffset, lease);
    }
}
