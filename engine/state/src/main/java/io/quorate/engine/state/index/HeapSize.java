package io.quorate.engine.state.index;

/** Estimates heap usage on HotSpot with compressed references. */
public final class HeapSize {
    /** The array header and the most that alignment can add. */
    private static final int ARRAY_OVERHEAD = 24;

    /** A quarter of G1's smallest region size. */
    private static final int LARGE_ARRAY_BYTES = 256 << 10;

    private HeapSize() {}

    /**
     * Returns an upper bound on the heap that an array with {@code length} bytes of elements
     * occupies. A large array counts twice, because G1 may leave the rest of its region unused.
     */
    public static long ofArray(long length) {
        return ARRAY_OVERHEAD + (length < LARGE_ARRAY_BYTES ? length : 2 * length);
    }
}
