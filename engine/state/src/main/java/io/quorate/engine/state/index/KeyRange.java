package io.quorate.engine.state.index;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;

/**
 * The key range of a request, decoded from etcd's {@code key} and {@code range_end} fields.
 *
 * @param from the first key
 * @param to the exclusive upper bound, or null if there is none
 * @param single whether the range is just the key {@code from}
 */
public record KeyRange(byte[] from, byte @Nullable [] to, boolean single) {
    /** A revision that includes every change in an index. */
    public static final long NEWEST = Long.MAX_VALUE;

    public static KeyRange of(byte[] key, byte[] rangeEnd) {
        if (rangeEnd.length == 0) return new KeyRange(key, key, true);
        boolean unbounded = rangeEnd.length == 1 && rangeEnd[0] == 0;
        return new KeyRange(key, unbounded ? null : rangeEnd, false);
    }

    public boolean contains(byte[] key) {
        if (single) return Arrays.equals(from, key);
        return Arrays.compareUnsigned(from, key) <= 0
                && (to == null || Arrays.compareUnsigned(key, to) < 0);
    }

    /** Returns the number of live keys in the range at the newest revision. */
    public int count(KeyIndex.Node root) {
        if (!single) return KeyIndex.count(root, from, to);
        IndexEntry newest = KeyIndex.get(root, from);
        return newest == null ? 0 : newest.liveCount();
    }

    /** Returns the number of keys in the range that existed at a revision. */
    public int countAt(KeyIndex.Node root, long revision) {
        if (!single) return KeyIndex.countAt(root, from, to, revision);
        IndexEntry newest = KeyIndex.get(root, from);
        return newest == null || newest.visibleAt(revision) == null ? 0 : 1;
    }

    /**
     * Visits the newest version of each key that exists at a revision, in ascending order. Other
     * keys may be visited too, but long runs of deleted keys are skipped in logarithmic time.
     *
     * @param revision {@link #NEWEST} for the newest state of the index
     */
    public void ascend(KeyIndex.Node root, long revision, KeyIndex.Visitor visitor) {
        if (single) visitSingleKey(root, visitor);
        else KeyIndex.ascend(root, from, to, revision, visitor);
    }

    /** Like {@link #ascend}, but in descending order. */
    public void descend(KeyIndex.Node root, long revision, KeyIndex.Visitor visitor) {
        if (single) visitSingleKey(root, visitor);
        else KeyIndex.descend(root, from, to, revision, visitor);
    }

    private void visitSingleKey(KeyIndex.Node root, KeyIndex.Visitor visitor) {
        IndexEntry newest = KeyIndex.get(root, from);
        if (newest != null) visitor.visit(newest);
    }
}
