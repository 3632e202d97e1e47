package io.quorate.engine.state.index;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The ordered in-memory index of all keys: a copy-on-write B+ tree.
 *
 * <p>The apply thread is the only writer. It mutates nodes that were created since the last {@link
 * #freeze()} in place, and copies older nodes first. A single update therefore copies one path, a
 * command with many updates copies each node at most once, and bulk loading copies nothing. Readers
 * can use a frozen root indefinitely without locking.
 *
 * <p>Each node counts the live keys in its subtree, that is, those not deleted at the newest
 * revision. Counting a range at that revision takes two descents, regardless of the size of the
 * range.
 */
public final class KeyIndex {
    /** Maximum number of entries in a leaf, or of children in an inner node. */
    private static final int NODE_CAPACITY = 64;

    /** Two siblings are merged if their combined size is at most this. */
    private static final int MAX_MERGED_SIZE = 48;

    /**
     * A node that shrinks below this size is merged with a sibling, if the result is small enough.
     */
    private static final int MERGE_THRESHOLD = 16;

    /**
     * Size of bulk-loaded nodes. The free slots keep the next inserts from splitting every node.
     */
    private static final int BULK_LOAD_SIZE = 56;

    /** Upper bound on the tree height; more levels would need an impossible number of keys. */
    private static final int MAX_DEPTH = 32;

    /**
     * Incremented by each {@link #freeze()}. Only nodes that were created in the current epoch may
     * be mutated.
     */
    private long epoch = 1;

    private Node root = new Leaf(epoch, new IndexEntry[8], 0, 0, KeyPrefixes.EMPTY);

    /** The inner nodes on the path of the current operation, from the root down. */
    private final Inner[] path = new Inner[MAX_DEPTH];

    /** The child taken at each node of {@link #path}. */
    private final int[] childIndexes = new int[MAX_DEPTH];

    private int depth;

    /** The right sibling that a split in {@link #put} just created, or null. */
    private @Nullable Node splitSibling;

    /** The change in the number of live keys caused by the current operation. */
    private int liveKeysDelta;

    /**
     * Bulk-loads an index.
     *
     * @param entries the newest version of each key, sorted by key
     * @param count the number of array elements to use
     */
    public static KeyIndex bulkLoad(IndexEntry[] entries, int count) {
        KeyIndex index = new KeyIndex();
        List<Node> nodes = new ArrayList<>();
        for (int from = 0; from < count; from += BULK_LOAD_SIZE) {
            nodes.add(index.buildLeaf(entries, from, Math.min(count, from + BULK_LOAD_SIZE)));
        }
        while (nodes.size() > 1) nodes = index.buildParents(nodes);
        if (!nodes.isEmpty()) index.root = nodes.getFirst();
        return index;
    }

    private Leaf buildLeaf(IndexEntry[] newest, int from, int to) {
        IndexEntry[] entries = Arrays.copyOfRange(newest, from, to);
        KeyPrefixes prefixes = KeyPrefixes.of(entries.length, i -> entries[i].key);
        return new Leaf(
                epoch, entries, entries.length, countLive(entries, entries.length), prefixes);
    }

    private List<Node> buildParents(List<Node> nodes) {
        List<Node> parents = new ArrayList<>();
        for (int from = 0; from < nodes.size(); from += BULK_LOAD_SIZE) {
            List<Node> group = nodes.subList(from, Math.min(nodes.size(), from + BULK_LOAD_SIZE));
            byte[][] separators = group.stream().map(KeyIndex::firstKey).toArray(byte[][]::new);
            Node[] children = group.toArray(new Node[NODE_CAPACITY]);
            KeyPrefixes prefixes = Inner.prefixesOf(separators, separators.length);
            Inner parent = new Inner(epoch, separators, prefixes, children, separators.length, 0);
            parent.liveKeys = countLive(parent);
            parents.add(parent);
        }
        return parents;
    }

    /** Returns the current root, which is immutable from now on and can be published. */
    public Node freeze() {
        epoch++;
        return root;
    }

    /** Returns the current root, which may still be mutated. Apply thread only. */
    public Node root() {
        return root;
    }

    /**
     * Adds a key, or a new version of a key, in one descent.
     *
     * <p>The implementation is iterative because the JIT compiler inlines a recursive
     * implementation into itself and its callers, and compiling the result took a second or more.
     * {@code bin/etcd} limits inlining to shorter methods.
     */
    public void put(byte[] key, VersionFactory factory) {
        splitSibling = null;
        Leaf leaf = descend(key);
        Node child = putInLeaf(leaf, key, factory);
        while (depth > 0) {
            Inner inner = popPath();
            child = replaceAfterPut(inner, childIndexes[depth], child);
        }
        root = child;
        if (splitSibling != null) growRoot(splitSibling);
    }

    /** Removes a key with all its versions. The key must be present. */
    public void remove(byte[] key) {
        Leaf leaf = descend(key);
        Node child = remove(leaf, key);
        while (depth > 0) {
            Inner inner = popPath();
            child = replaceAfterRemove(inner, childIndexes[depth], child);
        }
        root = child;
        while (root instanceof Inner inner && inner.size == 1) root = inner.children[0];
        if (root.size == 0) root = new Leaf(epoch, new IndexEntry[8], 0, 0, KeyPrefixes.EMPTY);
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
        return (Leaf) node;
    }

    /** Removes and returns the last node of the recorded path. */
    private Inner popPath() {
        depth--;
        Inner inner = path[depth];
        path[depth] = null;
        return inner;
    }

    private void growRoot(Node sibling) {
        Node[] children = new Node[NODE_CAPACITY];
        children[0] = root;
        children[1] = sibling;
        byte[][] separators = {null, firstKey(sibling)};
        KeyPrefixes prefixes = Inner.prefixesOf(separators, 2);
        root =
                new Inner(
                        epoch, separators, prefixes, children, 2, root.liveKeys + sibling.liveKeys);
        splitSibling = null;
    }

    /**
     * Returns the newest version of a key, which may be a tombstone, or null if the key is absent.
     */
    public static @Nullable IndexEntry get(Node node, byte[] key) {
        while (node instanceof Inner inner) node = inner.children[inner.childIndex(key)];
        Leaf leaf = (Leaf) node;
        int index = leaf.find(key);
        return index < 0 ? null : leaf.entries[index];
    }

    /** Returns the number of live keys in [from, to). A null bound means unbounded. */
    public static int count(Node root, byte @Nullable [] from, byte @Nullable [] to) {
        int fromRank = from == null ? 0 : rank(root, from);
        int toRank = to == null ? root.liveKeys : rank(root, to);
        return Math.max(0, toRank - fromRank);
    }

    /**
     * Visits the keys in [from, to) in ascending order, and returns false if the visitor stopped
     * the scan. A null bound means unbounded.
     */
    public static boolean ascend(
            Node node, byte @Nullable [] from, byte @Nullable [] to, Visitor visitor) {
        return switch (node) {
            case Leaf leaf -> leaf.ascend(from, to, visitor);
            case Inner inner -> ascend(inner, from, to, visitor);
        };
    }

    /** Like {@link #ascend(Node, byte[], byte[], Visitor)}, but in descending order. */
    static boolean descend(
            Node node, byte @Nullable [] from, byte @Nullable [] to, Visitor visitor) {
        return switch (node) {
            case Leaf leaf -> leaf.descend(from, to, visitor);
            case Inner inner -> descend(inner, from, to, visitor);
        };
    }

    private static boolean ascend(
            Inner inner, byte @Nullable [] from, byte @Nullable [] to, Visitor visitor) {
        int first = from == null ? 0 : inner.childIndex(from);
        int last = to == null ? inner.size - 1 : inner.childIndex(to);
        for (int i = first; i <= last; i++) {
            // Only the first and last child can contain keys outside the range.
            byte[] low = i == first ? from : null;
            byte[] high = i == last ? to : null;
            if (!ascend(inner.children[i], low, high, visitor)) return false;
        }
        return true;
    }

    private static boolean descend(
            Inner inner, byte @Nullable [] from, byte @Nullable [] to, Visitor visitor) {
        int first = from == null ? 0 : inner.childIndex(from);
        int last = to == null ? inner.size - 1 : inner.childIndex(to);
        for (int i = last; i >= first; i--) {
            byte[] low = i == first ? from : null;
            byte[] high = i == last ? to : null;
            if (!descend(inner.children[i], low, high, visitor)) return false;
        }
        return true;
    }

    /** Returns the live key with the given zero-based rank, which must exist. */
    public static IndexEntry select(Node node, int rank) {
        while (node instanceof Inner inner) {
            int child = 0;
            while (rank >= inner.children[child].liveKeys) rank -= inner.children[child++].liveKeys;
            node = inner.children[child];
        }
        Leaf leaf = (Leaf) node;
        int index = 0;
        while (rank >= leaf.entries[index].liveCount()) rank -= leaf.entries[index++].liveCount();
        return leaf.entries[index];
    }

    /** Returns the number of live keys that are less than {@code key}. */
    private static int rank(Node node, byte[] key) {
        int rank = 0;
        while (node instanceof Inner inner) {
            int child = inner.childIndex(key);
            for (int i = 0; i < child; i++) rank += inner.children[i].liveKeys;
            node = inner.children[child];
        }
        Leaf leaf = (Leaf) node;
        int end = leaf.lowerBound(key);
        for (int i = 0; i < end; i++) rank += leaf.entries[i].liveCount();
        return rank;
    }

    private Node putInLeaf(Leaf leaf, byte[] key, VersionFactory factory) {
        int index = leaf.find(key);
        IndexEntry newest = index < 0 ? null : leaf.entries[index];
        IndexEntry entry = factory.create(newest);
        if (newest != null) {
            liveKeysDelta = entry.liveCount() - newest.liveCount();
            Leaf node = ensureMutable(leaf);
            node.entries[index] = entry;
            node.liveKeys += liveKeysDelta;
            return node;
        }
        liveKeysDelta = entry.liveCount();
        return insert(leaf, ~index, entry);
    }

    private Leaf insert(Leaf leaf, int index, IndexEntry entry) {
        if (leaf.size == NODE_CAPACITY) return splitAndInsert(leaf, index, entry);
        boolean needsNewArray = leaf.epoch != epoch || leaf.size == leaf.entries.length;
        // Allocate spare slots, because further inserts into the same leaf are likely before the
        // next freeze.
        IndexEntry[] entries =
                needsNewArray
                        ? new IndexEntry[Math.min(NODE_CAPACITY, (leaf.size + 8) & ~7)]
                        : leaf.entries;
        if (needsNewArray) System.arraycopy(leaf.entries, 0, entries, 0, index);
        System.arraycopy(leaf.entries, index, entries, index + 1, leaf.size - index);
        entries[index] = entry;
        KeyPrefixes prefixes = leaf.prefixesWith(index, entry.key, entries);
        if (needsNewArray) {
            return new Leaf(epoch, entries, leaf.size + 1, leaf.liveKeys + liveKeysDelta, prefixes);
        }
        leaf.prefixes = prefixes;
        leaf.size++;
        leaf.liveKeys += liveKeysDelta;
        return leaf;
    }

    private Leaf splitAndInsert(Leaf leaf, int index, IndexEntry entry) {
        // Split at the end for an append, so that ascending inserts leave full leaves.
        int middle = index == NODE_CAPACITY ? NODE_CAPACITY : NODE_CAPACITY / 2;
        Leaf left = slice(leaf, 0, middle);
        Leaf right = slice(leaf, middle, NODE_CAPACITY);
        if (index > middle || index == NODE_CAPACITY) right = insert(right, index - middle, entry);
        else left = insert(left, index, entry);
        splitSibling = right;
        return left;
    }

    private Leaf slice(Leaf leaf, int from, int to) {
        IndexEntry[] entries = new IndexEntry[Math.min(NODE_CAPACITY, (to - from + 8) & ~7)];
        System.arraycopy(leaf.entries, from, entries, 0, to - from);
        int size = to - from;
        KeyPrefixes prefixes = KeyPrefixes.of(size, i -> entries[i].key);
        return new Leaf(epoch, entries, size, countLive(entries, size), prefixes);
    }

    private Inner replaceAfterPut(Inner inner, int index, Node child) {
        Node right = splitSibling;
        splitSibling = null;
        Inner node = ensureMutable(inner);
        node.children[index] = child;
        node.liveKeys += liveKeysDelta;
        if (right != null) insert(node, index + 1, right);
        return node;
    }

    private void insert(Inner node, int index, Node child) {
        byte[] separator = firstKey(child);
        if (node.size < NODE_CAPACITY) {
            node.insert(index, separator, child);
            return;
        }
        int middle = index == NODE_CAPACITY ? NODE_CAPACITY - 1 : NODE_CAPACITY / 2;
        Inner right = slice(node, middle, NODE_CAPACITY);
        Inner left = node;
        Arrays.fill(left.children, middle, NODE_CAPACITY, null);
        left.separators = Arrays.copyOf(left.separators, middle);
        left.prefixes = Inner.prefixesOf(left.separators, middle);
        left.size = middle;
        left.liveKeys -= right.liveKeys;
        if (index > middle) right.insert(index - middle, separator, child);
        else left.insert(index, separator, child);
        // Recount, because the new child's keys were attributed to the node before the split.
        left.liveKeys = countLive(left);
        right.liveKeys = countLive(right);
        splitSibling = right;
    }

    private Inner slice(Inner inner, int from, int to) {
        Node[] children = new Node[NODE_CAPACITY];
        System.arraycopy(inner.children, from, children, 0, to - from);
        byte[][] separators = Arrays.copyOfRange(inner.separators, from, to);
        KeyPrefixes prefixes = Inner.prefixesOf(separators, to - from);
        Inner slice = new Inner(epoch, separators, prefixes, children, to - from, 0);
        slice.liveKeys = countLive(slice);
        return slice;
    }

    private Leaf remove(Leaf leaf, byte[] key) {
        int index = leaf.find(key);
        if (index < 0) throw new IllegalStateException("the key to remove is not in the index");
        liveKeysDelta = -leaf.entries[index].liveCount();
        Leaf node = ensureMutable(leaf);
        System.arraycopy(node.entries, index + 1, node.entries, index, node.size - index - 1);
        node.size--;
        node.entries[node.size] = null;
        node.prefixes = node.prefixes.remove(index);
        node.liveKeys += liveKeysDelta;
        return node;
    }

    private Inner replaceAfterRemove(Inner inner, int index, Node child) {
        Inner node = ensureMutable(inner);
        node.children[index] = child;
        node.liveKeys += liveKeysDelta;
        if (child.size == 0) node.removeChild(index);
        else if (child.size < MERGE_THRESHOLD) mergeWithSibling(node, index);
        return node;
    }

    private void mergeWithSibling(Inner node, int index) {
        int left = index > 0 ? index - 1 : index;
        if (left + 1 >= node.size) return;
        Node a = node.children[left];
        Node b = node.children[left + 1];
        if (a.size + b.size > MAX_MERGED_SIZE) return;
        node.children[left] = merge(a, b, node.separators[left + 1]);
        node.removeChild(left + 1);
    }

    private Node merge(Node a, Node b, byte[] separator) {
        int size = a.size + b.size;
        if (a instanceof Leaf left && b instanceof Leaf right) {
            IndexEntry[] entries = Arrays.copyOf(left.entries, NODE_CAPACITY);
            System.arraycopy(right.entries, 0, entries, left.size, right.size);
            KeyPrefixes prefixes = KeyPrefixes.of(size, i -> entries[i].key);
            return new Leaf(epoch, entries, size, a.liveKeys + b.liveKeys, prefixes);
        }
        Inner left = (Inner) a;
        Inner right = (Inner) b;
        Node[] children = Arrays.copyOf(left.children, NODE_CAPACITY);
        System.arraycopy(right.children, 0, children, left.size, right.size);
        byte[][] separators = Arrays.copyOf(left.separators, size);
        System.arraycopy(right.separators, 0, separators, left.size, right.size);
        separators[left.size] = separator;
        KeyPrefixes prefixes = Inner.prefixesOf(separators, size);
        return new Inner(epoch, separators, prefixes, children, size, a.liveKeys + b.liveKeys);
    }

    private Leaf ensureMutable(Leaf leaf) {
        if (leaf.epoch == epoch) return leaf;
        return new Leaf(epoch, leaf.entries.clone(), leaf.size, leaf.liveKeys, leaf.prefixes);
    }

    private Inner ensureMutable(Inner inner) {
        if (inner.epoch == epoch) return inner;
        // The separators can be shared, because every change to them replaces the array.
        Node[] children = inner.children.clone();
        return new Inner(
                epoch, inner.separators, inner.prefixes, children, inner.size, inner.liveKeys);
    }

    private static byte[] firstKey(Node node) {
        while (node instanceof Inner inner) node = inner.children[0];
        return ((Leaf) node).entries[0].key;
    }

    private static int countLive(IndexEntry[] entries, int size) {
        int liveKeys = 0;
        for (int i = 0; i < size; i++) liveKeys += entries[i].liveCount();
        return liveKeys;
    }

    private static int countLive(Inner inner) {
        int liveKeys = 0;
        for (int i = 0; i < inner.size; i++) liveKeys += inner.children[i].liveKeys;
        return liveKeys;
    }

    /** Creates the next version of a key. */
    public interface VersionFactory {
        /**
         * Returns the new version.
         *
         * @param newest the current newest version, or null for a new key
         */
        IndexEntry create(@Nullable IndexEntry newest);
    }

    /** Receives the newest version of each key in a scan. */
    public interface Visitor {
        /** Returns false to stop the scan. */
        boolean visit(IndexEntry newest);
    }

    /** A tree node. It is immutable once the tree has been frozen. */
    public abstract static sealed class Node {
        final long epoch;

        /** Number of entries in a leaf, or of children in an inner node. */
        int size;

        /** Number of keys in this subtree that are not deleted. */
        public int liveKeys;

        Node(long epoch, int size, int liveKeys) {
            this.epoch = epoch;
            this.size = size;
            this.liveKeys = liveKeys;
        }
    }

    private static final class Leaf extends Node {
        final IndexEntry[] entries;

        /** Search prefixes of the entries' keys. */
        KeyPrefixes prefixes;

        Leaf(long epoch, IndexEntry[] entries, int size, int liveKeys, KeyPrefixes prefixes) {
            super(epoch, size, liveKeys);
            this.entries = entries;
            this.prefixes = prefixes;
        }

        /**
         * Returns the search prefixes after {@code key} has been inserted into {@code newEntries}
         * at {@code index}.
         */
        KeyPrefixes prefixesWith(int index, byte[] key, IndexEntry[] newEntries) {
            byte[] neighbor =
                    index > 0 ? newEntries[index - 1].key : size > 0 ? newEntries[1].key : key;
            if (size > 0 && prefixes.compareToCommonPrefix(key, neighbor) == 0) {
                return prefixes.insert(index, key);
            }
            return KeyPrefixes.of(size + 1, i -> newEntries[i].key);
        }

        /** Returns the index of a key, or the bitwise complement of its insertion point. */
        int find(byte[] key) {
            if (size == 0) return ~0;
            int prefixComparison = prefixes.compareToCommonPrefix(key, entries[0].key);
            if (prefixComparison != 0) return prefixComparison < 0 ? ~0 : ~size;
            long prefix = prefixes.prefixOf(key);
            int low = 0;
            int high = size - 1;
            while (low <= high) {
                int middle = (low + high) >>> 1;
                int comparison = prefixes.compare(middle, prefix);
                if (comparison == 0) comparison = Arrays.compareUnsigned(entries[middle].key, key);
                if (comparison == 0) return middle;
                if (comparison < 0) low = middle + 1;
                else high = middle - 1;
            }
            return ~low;
        }

        /** Returns the index of the first entry at or after a key. */
        int lowerBound(byte[] key) {
            int index = find(key);
            return index < 0 ? ~index : index;
        }

        boolean ascend(byte @Nullable [] from, byte @Nullable [] to, Visitor visitor) {
            int end = to == null ? size : lowerBound(to);
            for (int i = from == null ? 0 : lowerBound(from); i < end; i++) {
                if (!visitor.visit(entries[i])) return false;
            }
            return true;
        }

        boolean descend(byte @Nullable [] from, byte @Nullable [] to, Visitor visitor) {
            int start = from == null ? 0 : lowerBound(from);
            for (int i = (to == null ? size : lowerBound(to)) - 1; i >= start; i--) {
                if (!visitor.visit(entries[i])) return false;
            }
            return true;
        }
    }

    private static final class Inner extends Node {
        /**
         * {@code separators[i]} is a lower bound for the keys of child i. The first element is
         * unused.
         */
        byte[][] separators;

        /** Search prefixes of the separators, excluding the first. */
        KeyPrefixes prefixes;

        final Node[] children;

        Inner(
                long epoch,
                byte[][] separators,
                KeyPrefixes prefixes,
                Node[] children,
                int size,
                int liveKeys) {
            super(epoch, size, liveKeys);
            this.separators = separators;
            this.prefixes = prefixes;
            this.children = children;
        }

        static KeyPrefixes prefixesOf(byte[][] separators, int size) {
            return KeyPrefixes.of(size - 1, i -> separators[i + 1]);
        }

        /** Returns the index of the only child that can contain a key. */
        int childIndex(byte[] key) {
            if (size == 1) return 0;
            int prefixComparison = prefixes.compareToCommonPrefix(key, separators[1]);
            if (prefixComparison != 0) return prefixComparison < 0 ? 0 : size - 1;
            long prefix = prefixes.prefixOf(key);
            int low = 1;
            int high = size - 1;
            while (low <= high) {
                int middle = (low + high) >>> 1;
                int comparison = prefixes.compare(middle - 1, prefix);
                if (comparison == 0) comparison = Arrays.compareUnsigned(separators[middle], key);
                if (comparison <= 0) low = middle + 1;
                else high = middle - 1;
            }
            return low - 1;
        }

        void insert(int index, byte[] separator, Node child) {
            byte[][] newSeparators = new byte[size + 1][];
            System.arraycopy(separators, 0, newSeparators, 0, index);
            System.arraycopy(separators, index, newSeparators, index + 1, size - index);
            newSeparators[index] = separator;
            separators = newSeparators;
            prefixes = prefixesOf(separators, size + 1);
            System.arraycopy(children, index, children, index + 1, size - index);
            children[index] = child;
            size++;
        }

        void removeChild(int index) {
            byte[][] newSeparators = new byte[size - 1][];
            System.arraycopy(separators, 0, newSeparators, 0, index);
            System.arraycopy(separators, index + 1, newSeparators, index, size - index - 1);
            separators = newSeparators;
            prefixes = size <= 2 ? KeyPrefixes.EMPTY : prefixes.remove(Math.max(index - 1, 0));
            System.arraycopy(children, index + 1, children, index, size - index - 1);
            size--;
            children[size] = null;
        }
    }
}
