package io.quorate.engine.state.index;

import io.quorate.api.common.Invariants;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The ordered in-memory index of all keys and their versions: a copy-on-write B+ tree with packed
 * {@linkplain Leaf leaves}.
 *
 * <p>The apply thread is the only writer. It mutates inner nodes that were created since the last
 * {@link #freeze()} in place, and copies older ones first. A single update therefore copies one
 * path, and a command with many updates copies each inner node at most once. Readers can use a
 * frozen root without locking. It keeps replaced nodes on the heap, so they should not hold it for
 * long.
 *
 * <p>Each node counts the live keys in its subtree, that is, those not deleted at the newest
 * revision. Counting a range at that revision takes two descents, regardless of the size of the
 * range. Each node also knows the heap usage of its subtree, and the lowest revision at which a
 * compaction removes a version from it, so compaction visits no other subtrees. Its highest
 * revision does the same for a {@link ChangeSearch}.
 */
public final class KeyIndex {
    /** Maximum number of keys in a leaf, or of children in an inner node. */
    static final int NODE_CAPACITY = 64;

    /** Upper bound on the tree height; more levels would need an impossible number of keys. */
    private static final int MAX_DEPTH = 32;

    /** The {@link Node#garbageRevision} of a subtree that no compaction changes. */
    static final long NO_GARBAGE = Long.MAX_VALUE;

    /** A key of this length counts as one more {@linkplain #changes change}. */
    private static final int KEY_BYTES_PER_CHANGE = 256;

    private final IndexContext context;
    private Node root;

    /** Incremented by each {@link #freeze()}. */
    private long epoch;

    /** The highest revision of any frozen root. */
    private long frozenRevision;

    /** The inner nodes on the path of the current operation, from the root down. */
    private final Inner[] path = new Inner[MAX_DEPTH];

    /** The child taken at each node of {@link #path}. */
    private final int[] childIndexes = new int[MAX_DEPTH];

    private int depth;

    private long changes;

    /** Creates an empty index whose entries look for their records in the given cache. */
    public KeyIndex(RecordCache cache) {
        this.context = new IndexContext(cache);
        this.root = new Leaf(context);
    }

    /** Creates an index from a tree whose inner nodes belong to epoch 0. */
    KeyIndex(IndexContext context, Node root) {
        this.context = context;
        this.root = root;
    }

    /**
     * Returns the number of versions that have been {@linkplain #put added}, in which long keys
     * count more than once. Apply thread only.
     */
    public long changes() {
        return changes;
    }

    /** Returns the current root, whose content is fixed from now on, so it can be published. */
    public Node freeze() {
        epoch++;
        frozenRevision = Math.max(frozenRevision, root.revision);
        return root;
    }

    /** Returns the current root, which is valid until the next change. Apply thread only. */
    public Node root() {
        return root;
    }

    /**
     * Adds a key, or a new version of a key, in one descent. The versions of a key must be added in
     * revision order.
     *
     * <p>The implementation is iterative because the JIT compiler inlines a recursive
     * implementation into itself and its callers, and compiling the result took a second or more.
     * {@code bin/etcd} limits inlining to shorter methods.
     */
    public void put(byte[] key, VersionFactory factory) {
        Leaf leaf = descend(key);
        Leaf.Slot slot = leaf.find(key);
        IndexEntry newest = leaf.get(slot, key);
        IndexEntry entry = factory.create(newest);
        if (entry == null) return;
        context.revisions().advanceTo(entry.mainRevision);
        changes += 1 + key.length / KEY_BYTES_PER_CHANGE;
        Leaf newLeaf =
                newest == null
                        ? leaf.insert(slot, entry)
                        : leaf.update(slot, newest, entry, frozenRevision);
        replace(leaf, newLeaf);
        // A deletion causes no split, so that it needs no memory but its tombstone.
        if (newLeaf.liveKeys >= leaf.liveKeys && newLeaf.isOverfull()) rebalance();
    }

    /** Removes a key with all its versions, if it is present. */
    public void remove(byte[] key) {
        removeBefore(key, Long.MAX_VALUE, Integer.MAX_VALUE);
    }

    /**
     * Removes the versions of a key that precede the given main and sub revision, and the key
     * itself if no version is left.
     */
    public void removeBefore(byte[] key, long mainRevision, int subRevision) {
        Leaf leaf = descend(key);
        Leaf.Slot slot = leaf.find(key);
        if (!slot.found()) return;
        Leaf newLeaf = leaf.removeBefore(slot, key, mainRevision, subRevision);
        replace(leaf, newLeaf);
        if (newLeaf.isUnderfull()) rebalance();
    }

    /**
     * Removes the versions that precede the given ones. This copies each leaf once, however many of
     * its keys change, which keeps a compaction from filling the young generation.
     *
     * @param oldestKept versions that are in the index, of different keys, in ascending key order
     */
    public void trim(List<IndexEntry> oldestKept) {
        for (int next = 0; next < oldestKept.size(); ) {
            Leaf leaf = descend(oldestKept.get(next).key);
            List<Leaf.Cut> cuts = new ArrayList<>();
            for (; next < oldestKept.size(); next++) {
                IndexEntry version = oldestKept.get(next);
                Leaf.Slot slot = leaf.find(version.key);
                if (!slot.found()) break;
                cuts.add(
                        new Leaf.Cut(
                                slot,
                                version.mainRevision,
                                version.subRevision(),
                                context.revisions()));
            }
            if (cuts.isEmpty()) throw new IllegalArgumentException("a key is not in the index");
            Leaf newLeaf = leaf.trim(cuts);
            replace(leaf, newLeaf);
            if (newLeaf.isUnderfull()) rebalance();
        }
    }

    /**
     * Frees the tree, to make room for the index that replaces this one. From now on, reading keys
     * from the root throws {@link StorageException.CorruptionException}.
     */
    public void discard() {
        root = new Discarded(root);
        Arrays.fill(path, null);
    }

    /**
     * Returns the leaf for a key, and records the path to it in {@link #path} and {@link
     * #childIndexes}.
     */
    private Leaf descend(byte[] key) {
        depth = 0;
        Node node = root;
        while (node instanceof Inner inner) {
            int index = inner.childIndex(key);
            path[depth] = inner;
            childIndexes[depth] = index;
            depth++;
            node = inner.children[index];
        }
        return leaf(node);
    }

    /** Replaces the leaf at the end of the recorded path, and makes that path mutable. */
    private void replace(Leaf leaf, Leaf newLeaf) {
        Node child = newLeaf;
        for (int level = depth - 1; level >= 0; level--) {
            Inner inner = path[level].mutableIn(epoch);
            inner.children[childIndexes[level]] = child;
            inner.liveKeys += newLeaf.liveKeys - leaf.liveKeys;
            inner.heapBytes += newLeaf.heapBytes - leaf.heapBytes;
            inner.revision = Math.max(inner.revision, newLeaf.revision);
            inner.garbageRevision =
                    newLeaf.garbageRevision > leaf.garbageRevision
                            ? inner.findGarbageRevision()
                            : Math.min(inner.garbageRevision, newLeaf.garbageRevision);
            path[level] = inner;
            child = inner;
        }
        root = child;
    }

    /** Splits and merges the nodes on the recorded path, from the leaf up. */
    private void rebalance() {
        for (int level = depth - 1; level >= 0; level--) path[level].rebalance(childIndexes[level]);
        if (root.isOverfull()) {
            Node.Split split = root.split();
            Node[] children = {split.left(), split.right()};
            root = new Inner(epoch, children, new byte[][] {split.separator()});
        }
        while (root instanceof Inner inner && inner.size == 1) root = inner.children[0];
        if (root.size == 0) root = new Leaf(context);
        Arrays.fill(path, 0, depth, null);
    }

    /**
     * Returns the newest version of a key, which may be a tombstone, or null if the key is absent.
     */
    public static @Nullable IndexEntry get(Node node, byte[] key) {
        while (node instanceof Inner inner) node = inner.children[inner.childIndex(key)];
        Leaf leaf = leaf(node);
        return leaf.get(leaf.find(key), key);
    }

    /**
     * Returns the newest versions of the first keys from which a compaction to a revision removes a
     * version, in ascending order. These are the keys of one leaf, and none if there is no garbage.
     * Takes logarithmic time.
     */
    public static List<IndexEntry> firstWithGarbage(Node node, long revision) {
        if (!hasGarbage(node, revision)) return List.of();
        while (node instanceof Inner inner) {
            int child = 0;
            while (inner.children[child].garbageRevision > revision) child++;
            node = inner.children[child];
        }
        return leaf(node).withGarbage(revision);
    }

    /** Returns whether a compaction to a revision removes any version. Takes constant time. */
    public static boolean hasGarbage(Node root, long revision) {
        return root.garbageRevision <= revision;
    }

    /** Returns the number of live keys in [from, to). A null bound means unbounded. */
    public static int count(Node root, byte @Nullable [] from, byte @Nullable [] to) {
        int fromRank = from == null ? 0 : rank(root, from);
        int toRank = to == null ? root.liveKeys : rank(root, to);
        return Math.max(0, toRank - fromRank);
    }

    /**
     * Returns the number of keys in [from, to) that existed at a revision. A null bound means
     * unbounded. Scans only the leaves that have changed since that revision.
     */
    public static int countAt(
            Node node, byte @Nullable [] from, byte @Nullable [] to, long revision) {
        if (node.revision <= revision) return count(node, from, to);
        if (!(node instanceof Inner inner)) return leaf(node).countAt(from, to, revision);
        int first = from == null ? 0 : inner.childIndex(from);
        int last = to == null ? inner.size - 1 : inner.childIndex(to);
        int count = 0;
        for (int i = first; i <= last; i++) {
            byte[] low = i == first ? from : null;
            byte[] high = i == last ? to : null;
            count += countAt(inner.children[i], low, high, revision);
        }
        return count;
    }

    /**
     * Visits the keys in [from, to) in ascending order, and returns false if the visitor stopped
     * the scan. A null bound means unbounded.
     */
    public static boolean ascend(
            Node node, byte @Nullable [] from, byte @Nullable [] to, Visitor visitor) {
        return ascend(node, from, to, Long.MIN_VALUE, visitor);
    }

    /**
     * Like {@link #ascend(Node, byte[], byte[], Visitor)}, but skips subtrees whose keys were all
     * deleted at or before a revision. Other deleted keys are still visited.
     */
    static boolean ascend(
            Node node,
            byte @Nullable [] from,
            byte @Nullable [] to,
            long revision,
            Visitor visitor) {
        if (isDeletedAt(node, revision)) return true;
        if (!(node instanceof Inner inner)) return leaf(node).ascend(from, to, visitor);
        int first = from == null ? 0 : inner.childIndex(from);
        int last = to == null ? inner.size - 1 : inner.childIndex(to);
        for (int i = first; i <= last; i++) {
            // Only the first and last child can contain keys outside the range.
            byte[] low = i == first ? from : null;
            byte[] high = i == last ? to : null;
            if (!ascend(inner.children[i], low, high, revision, visitor)) return false;
        }
        return true;
    }

    /** Like {@link #ascend(Node, byte[], byte[], long, Visitor)}, but in descending order. */
    static boolean descend(
            Node node,
            byte @Nullable [] from,
            byte @Nullable [] to,
            long revision,
            Visitor visitor) {
        if (isDeletedAt(node, revision)) return true;
        if (!(node instanceof Inner inner)) return leaf(node).descend(from, to, visitor);
        int first = from == null ? 0 : inner.childIndex(from);
        int last = to == null ? inner.size - 1 : inner.childIndex(to);
        for (int i = last; i >= first; i--) {
            byte[] low = i == first ? from : null;
            byte[] high = i == last ? to : null;
            if (!descend(inner.children[i], low, high, revision, visitor)) return false;
        }
        return true;
    }

    private static boolean isDeletedAt(Node node, long revision) {
        return node.liveKeys == 0 && node.revision <= revision;
    }

    /** Returns the live key with the given zero-based rank, which must exist. */
    public static IndexEntry select(Node node, int rank) {
        while (node instanceof Inner inner) {
            int child = 0;
            while (rank >= inner.children[child].liveKeys) rank -= inner.children[child++].liveKeys;
            node = inner.children[child];
        }
        return leaf(node).select(rank);
    }

    /** Returns the number of live keys that are less than {@code key}. */
    private static int rank(Node node, byte[] key) {
        int rank = 0;
        while (node instanceof Inner inner) {
            int child = inner.childIndex(key);
            for (int i = 0; i < child; i++) rank += inner.children[i].liveKeys;
            node = inner.children[child];
        }
        Leaf leaf = leaf(node);
        return rank + leaf.liveKeysBefore(leaf.find(key).index());
    }

    /**
     * Returns the most that deleting all live keys can add to {@link Node#heapBytes()}, whether in
     * one revision or in many.
     *
     * @param revision the current store revision
     */
    public static long deletionBytes(Node root, long revision) {
        return (long) root.liveKeys
                * VersionCodec.tombstoneBytes(revision + root.liveKeys, root.liveKeys);
    }

    /**
     * Checks that the keys of a tree are ordered, that all leaves have the same depth, and that the
     * totals of each node match its content. Takes linear time.
     *
     * @throws AssertionError if an invariant is violated
     */
    public static void checkInvariants(Node root) {
        if (!(root instanceof Discarded)) checkSubtree(root, null, null);
    }

    /** Checks a subtree whose keys must be in [from, to), and returns its height. */
    static int checkSubtree(Node node, byte @Nullable [] from, byte @Nullable [] to) {
        if (node instanceof Inner inner) return inner.checkInvariants(from, to);
        List<IndexEntry> entries = new ArrayList<>();
        leaf(node).ascend(null, null, entries::add);
        Invariants.checkTotal("the size of a leaf", node.size, entries.size());
        Invariants.checkTotal(
                "the live keys of a leaf",
                node.liveKeys,
                entries.stream().mapToInt(IndexEntry::liveCount).sum());
        byte[] lowest = from;
        for (IndexEntry entry : entries) {
            byte[] key = entry.key;
            Invariants.check(
                    lowest == null || Arrays.compareUnsigned(lowest, key) <= 0, "keys are ordered");
            Invariants.check(
                    to == null || Arrays.compareUnsigned(key, to) < 0,
                    "keys precede the next separator");
            Invariants.check(
                    entry.mainRevision <= node.revision, "a leaf knows its highest revision");
            lowest = Arrays.copyOf(key, key.length + 1);
        }
        return 1;
    }

    static Leaf leaf(Node node) {
        if (node instanceof Leaf leaf) return leaf;
        throw new StorageException.CorruptionException(
                "the key index was not rebuilt after a snapshot install; restart this member",
                null);
    }

    /** Creates the next version of a key. */
    public interface VersionFactory {
        /**
         * Returns the new version, or null to add none. Must not change the index.
         *
         * @param newest the current newest version, or null for a new key
         */
        @Nullable IndexEntry create(@Nullable IndexEntry newest);
    }

    /** Receives the newest version of each key in a scan. */
    public interface Visitor {
        /** Returns false to stop the scan. */
        boolean visit(IndexEntry newest);
    }

    /** A tree node. Its content is fixed once the tree has been frozen. */
    public abstract static sealed class Node permits Leaf, Inner, Discarded {
        /** Number of keys in a leaf, or of children in an inner node. */
        int size;

        /** Number of keys in this subtree that are not deleted. */
        public int liveKeys;

        long heapBytes;

        /** No version in this subtree has a higher main revision. */
        long revision;

        /**
         * The lowest revision at which a version in this subtree is superseded, or is a tombstone.
         */
        long garbageRevision = NO_GARBAGE;

        Node() {}

        /** Returns an upper bound on the heap that this subtree retains, without the records. */
        public long heapBytes() {
            return heapBytes;
        }

        boolean isOverfull() {
            return size > NODE_CAPACITY;
        }

        boolean isUnderfull() {
            return size < NODE_CAPACITY / 4;
        }

        boolean canMergeWith(Node right) {
            return size + right.size <= NODE_CAPACITY * 3 / 4;
        }

        /** Returns the two halves of this node. */
        abstract Split split();

        /** Returns a node with the content of this one and its right sibling. */
        abstract Node merge(byte[] separator, Node sibling);

        record Split(Node left, byte[] separator, Node right) {}
    }

    /** The root after {@link #discard()}. It keeps only the totals, for metrics. */
    private static final class Discarded extends Node {
        Discarded(Node root) {
            liveKeys = root.liveKeys;
            revision = root.revision;
            heapBytes = root.heapBytes;
        }

        @Override
        Split split() {
            throw new UnsupportedOperationException();
        }

        @Override
        Node merge(byte[] separator, Node sibling) {
            throw new UnsupportedOperationException();
        }
    }
}
