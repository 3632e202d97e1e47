package io.quorate.engine.state.mvcc;

/**
 * The memory that the key-values in one result may occupy. Ranges that do not fit are deferred; see
 * {@link io.quorate.engine.state.model.DeferredRange}. Not thread-safe.
 */
public final class InlineBudget {
    /** The heap size of a key-value and its response object, excluding the key and the value. */
    static final int KEY_VALUE_OVERHEAD_BYTES = 128;

    private final boolean skipsReads;
    private long remainingBytes;

    /**
     * Creates a budget.
     *
     * @param bytes 0 if no caller needs the result, in which case ranges are not counted
     */
    public InlineBudget(long bytes) {
        skipsReads = bytes == 0;
        remainingBytes = bytes;
    }

    /** Returns whether no caller needs the result. */
    public boolean skipsReads() {
        return skipsReads;
    }

    /** Deducts bytes, and returns whether they fit. After a failure, nothing fits any more. */
    boolean take(long bytes) {
        remainingBytes -= bytes;
        return remainingBytes >= 0;
    }
}
