package io.quorate.engine.state.index;

import java.util.Arrays;

/**
 * The keys that a request means (KV-04..KV-07).
 *
 * @param from first key
 * @param to first key after the range, null for no end
 * @param single whether it is the one key {@code from}
 */
public record KeyRange(byte[] from, byte[] to, boolean single) {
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

    /** Live keys of the newest revision in the range. */
    public int count(KeyIndex.Node root) {
        if (!single) return KeyIndex.count(root, from, to);
        IndexEntry newest = KeyIndex.get(root, from);
        return newest == null ? 0 : newest.liveCount();
    }

    public void ascend(KeyIndex.Node root, KeyIndex.Visitor visitor) {
        if (single) visitOne(root, visitor);
        else KeyIndex.ascend(root, from, to, visitor);
    }

    public void descend(KeyIndex.Node root, KeyIndex.Visitor visitor) {
        if (single) visitOne(root, visitor);
        else KeyIndex.descend(root, from, to, visitor);
    }

    private void visitOne(KeyIndex.Node root, KeyIndex.Visitor visitor) {
        IndexEntry newest = KeyIndex.get(root, from);
        if (newest != null) visitor.visit(newest);
    }
}
