package io.quorate.engine.v2store;

import org.jspecify.annotations.Nullable;

/**
 * Estimates heap usage on a 64-bit JVM with compressed references. The estimates depend only on the
 * data, so all members agree on them.
 */
final class V2SizeEstimator {

    private static final int STRING_OVERHEAD = 44;
    private static final int NODE_OVERHEAD = 40;
    private static final int CHILD_MAP_ENTRY = 32;
    private static final int EXPIRY_ENTRY = 64;
    private static final int EVENT_OVERHEAD = 88;

    /** A delete operation in a write batch, without the bytes of its key. */
    private static final int DELETE_OPERATION = 56;

    /** G1 gives an array of half this size or more its own regions. */
    private static final int REGION_BYTES = 1 << 20;

    private V2SizeEstimator() {}

    /**
     * Returns the size of a node in the tree, without its descendants. It includes room for the
     * operation that deletes its record, so that deleting any directory fits in memory.
     */
    static long ofTreeNode(String path, V2Node node, byte[] recordKey) {
        long name = of(path, path.lastIndexOf('/') + 1);
        long expiry = node.expires() == 0 ? 0 : EXPIRY_ENTRY + of(path, 0);
        return CHILD_MAP_ENTRY + name + of(node) + expiry + DELETE_OPERATION + recordKey.length;
    }

    /** Returns the size of an event that shares nothing with the tree or other events. */
    static long of(V2StoreEvent event) {
        return EVENT_OVERHEAD + of(event.path(), 0) + of(event.node()) + of(event.previous());
    }

    static long of(@Nullable V2Node node) {
        return switch (node) {
            case null -> 0;
            case V2Node.File file -> NODE_OVERHEAD + of(file.value(), 0);
            case V2Node.Directory _ -> NODE_OVERHEAD;
        };
    }

    /**
     * Returns the size of the suffix of a string, which takes one byte per char if it is Latin-1.
     */
    private static long of(String string, int start) {
        int allBits = 0;
        for (int i = start; i < string.length(); i++) allBits |= string.charAt(i);
        long bytes = STRING_OVERHEAD + (string.length() - start) * (allBits > 0xff ? 2L : 1L);
        return bytes < REGION_BYTES / 2 ? bytes : Math.ceilDiv(bytes, REGION_BYTES) * REGION_BYTES;
    }
}
