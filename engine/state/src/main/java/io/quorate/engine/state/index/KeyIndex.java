package io.quorate.engine.state.index;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The keys in order: a B+tree whose published nodes never change.
 *
 * <p>The apply thread is the only writer. It works on the newest tree: a node made since the last
 * {@link #freeze()} belongs to the writer and is changed in place, an older one is copied first. So
 * a change copies one path, a command of many changes copies each node once, and loading a store
 * copies nothing. {@code freeze} hands out the root as it stands; readers keep it as long as they
 * like without a lock.
 *
 * <p>Every node knows how many keys below it are live, that is, not deleted at the newest revision:
 * counting a range of the newest revision takes two descents, whatever its size.
 */
public final class KeyIndex {
    /** Most entries of a leaf and most children of an inner node. */
    private static final int NODE_CAPACITY = 64;

    /** Two neighbours that fit in this together are merged. */
    private static final int MAX_MERGED_SIZE = 48;

    private static final int MERGE_THRESHOLD = 16;

    /** What nodes hold that are made at once, so that the next keys need not split each of them. */
    private static final int BULK_LOAD_SIZE = 56;

    /** More inner nodes than this above each other would need more keys than there can be. */
    private static final int MAX_DEPTH = 32;

    private long epoch = 1;
    private Node root = new Leaf(epoch, new IndexEntry[8], 0, 0, KeyPrefixes.EMPTY);

    /** Inner nodes from the root down to the place of the running operation. */
    private final Inner[] path = new Inner[MAX_DEPTH];

    /** Which child of each the way takes. */
    private final int[] childIndexes = new int[MAX_DEPTH];

    private int depth;

    /** Right half of the node just split by {@link #put}, or null. */
    private Node splitSibling;

    /** Change of the number of live keys by the running operation. */
    private int liveDelta;

    /**
     * The index of many keys at once: each node is made once, and filled.
     *
     * @param entries version of each key, in order of the keys
     * @param count of them that count
     */
    public static KeyIndex of(IndexEntry[] entries, int count) {
        KeyIndex index = new KeyIndex();
        List<Node> nodes = new ArrayList<>();
        for (int from = 0; from < count; from += BULK_LOAD_SIZE) {
            nodes.add(index.slice(entries, from, Math.min(count, from + BULK_LOAD_SIZE)));
        }
        while (nodes.size() > 1) nodes = index.parents(nodes);
        if (!nodes.isEmpty()) index.root = nodes.getFirst();
        return index;
    }

    private Leaf slice(IndexEntry[] newest, int from, int to) {
        IndexEntry[] entries = Arrays.copyOfRange(newest, from, to);
        KeyPrefixes prefixes = KeyPrefixes.of(entries.length, i -> entries[i].key);
        return new Leaf(
                epoch, entries, entries.length, countLive(entries, entries.length), prefixes);
    }

    private List<Node> parents(List<Node> nodes) {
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

    /** The tree as it is now, safe to publish. */
    public Node freeze() {
        epoch++;
        return root;
    }

    /** The newest tree, for the writer only. */
    public Node root() {
        return root;
    }

    /**
     * Adds a key, or a version of it, in one descent.
     *
     * <p>Down and up again in loops: a recursion is inlined into itself and into its callers, which
     * took the compiler a second and more. {@code bin/etcd} lets it inline only shorter methods.
     */
    public void put(byte[] key, VersionFactory factory) {
        splitSibling = null;
        Leaf leaf = descend(key);
        Node child = add(leaf, key, factory);
        while (depth > 0) {
            Inner inner = popPath();
            child = replaceAfterPut(inner, childIndexes[depth], child);
        }
        root = child;
        if (splitSibling != null) growRoot();
    }

    /** Forgets a key altogether; it must be there. */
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

    /** The leaf of a key; the way to it is noted in {@link #path} and {@link #childIndexes}. */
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

    /** The lowest node of the way that is left, which ends above it now. */
    private Inner popPath() {
        depth--;
        Inner inner = path[depth];
        path[depth] = null;
        return inner;
    }

    private void growRoot() {
        Node[] children = new Node[NODE_CAPACITY];
        children[0] = root;
        children[1] = splitSibling;
        byte[][] separators = {null, firstKey(splitSibling)};
        KeyPrefixes prefixes = Inner.prefixesOf(separators, 2);
        root =
                new Inner(
                        epoch,
                        separators,
                        prefixes,
                        children,
                        2,
                        root.liveKeys + splitSibling.liveKeys);
        splitSibling = null;
    }

    /** The newest version of a key, maybe a tombstone; null when the key is not known. */
    public static IndexEntry get(Node node, byte[] key) {
        while (node instanceof Inner inner) node = inner.children[inner.childIndex(key)];
        Leaf leaf = (Leaf) node;
        int index = leaf.find(key);
        return index < 0 ? null : leaf.entries[index];
    }

    /** Live keys in [from, to); a null bound is open. */
    public static int count(Node root, byte[] from, byte[] to) {
        int before = from == null ? 0 : rank(root, from);
        int beforeEnd = to == null ? root.liveKeys : rank(root, to);
        return Math.max(0, beforeEnd - before);
    }

    /** Visits the keys in [from, to) upwards until the visitor says stop; a null bound is open. */
    public static boolean ascend(Node node, byte[] from, byte[] to, Visitor visitor) {
        return switch (node) {
            case Leaf leaf -> leaf.ascend(from, to, visitor);
            case Inner inner -> ascend(inner, from, to, visitor);
        };
    }

    /** Visits the keys in [from, to) downwards until the visitor says stop. */
    static boolean descend(Node node, byte[] from, byte[] to, Visitor visitor) {
        return switch (node) {
            case Leaf leaf -> leaf.descend(from, to, visitor);
            case Inner inner -> descend(inner, from, to, visitor);
        };
    }

    private static boolean ascend(Inner inner, byte[] from, byte[] to, Visitor visitor) {
        int first = from == null ? 0 : inner.childIndex(from);
        int last = to == null ? inner.size - 1 : inner.childIndex(to);
        for (int i = first; i <= last; i++) {
            // Only the outer children can hold keys outside the range.
            byte[] low = i == first ? from : null;
            byte[] high = i == last ? to : null;
            if (!ascend(inner.children[i], low, high, visitor)) return false;
        }
        return true;
    }

    private static boolean descend(Inner inner, byte[] from, byte[] to, Visitor visitor) {
        int first = from == null ? 0 : inner.childIndex(from);
        int last = to == null ? inner.size - 1 : inner.childIndex(to);
        for (int i = last; i >= first; i--) {
            byte[] low = i == first ? from : null;
            byte[] high = i == last ? to : null;
            if (!descend(inner.children[i], low, high, visitor)) return false;
        }
        return true;
    }

    /** The live key that has {@code rank} live keys below it; there must be one. */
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

    /** Live keys below {@code key}. */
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

    private Node add(Leaf leaf, byte[] key, VersionFactory factory) {
        int index = leaf.find(key);
        IndexEntry newest = index < 0 ? null : leaf.entries[index];
        IndexEntry entry = factory.create(newest);
        if (newest != null) {
            liveDelta = entry.liveCount() - newest.liveCount();
            Leaf node = mutable(leaf);
            node.entries[index] = entry;
            node.liveKeys += liveDelta;
            return node;
        }
        liveDelta = entry.liveCount();
        return insert(leaf, ~index, entry);
    }

    private Leaf insert(Leaf leaf, int index, IndexEntry entry) {
        if (leaf.size == NODE_CAPACITY) return splitAndInsert(leaf, index, entry);
        boolean grow = leaf.epoch != epoch || leaf.size == leaf.entries.length;
        // The writer's own leaf gets room for the next ones, since a bulk load fills it at once.
        IndexEntry[] entries =
                grow ? new IndexEntry[Math.min(NODE_CAPACITY, (leaf.size + 8) & ~7)] : leaf.entries;
        if (grow) System.arraycopy(leaf.entries, 0, entries, 0, index);
        System.arraycopy(leaf.entries, index, entries, index + 1, leaf.size - index);
        entries[index] = entry;
        KeyPrefixes prefixes = leaf.prefixesWith(index, entry.key, entries);
        if (grow) {
            return new Leaf(epoch, entries, leaf.size + 1, leaf.liveKeys + liveDelta, prefixes);
        }
        leaf.prefixes = prefixes;
        leaf.size++;
        leaf.liveKeys += liveDelta;
        return leaf;
    }

    private Leaf splitAndInsert(Leaf leaf, int index, IndexEntry entry) {
        // Keys that arrive in order leave full leaves behind.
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
        Inner node = mutable(inner);
        node.children[index] = child;
        node.liveKeys += liveDelta;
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
        // The new child's keys were counted in the node before the split.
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
        if (index < 0) throw new IllegalStateException("the index lost a key that it held");
        liveDelta = -leaf.entries[index].liveCount();
        Leaf node = mutable(leaf);
        System.arraycopy(node.entries, index + 1, node.entries, index, node.size - index - 1);
        node.size--;
        node.entries[node.size] = null;
        node.prefixes = node.prefixes.remove(index);
        node.liveKeys += liveDelta;
        return node;
    }

    private Inner replaceAfterRemove(Inner inner, int index, Node child) {
        Inner node = mutable(inner);
        node.children[index] = child;
        node.liveKeys += liveDelta;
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

    private Leaf mutable(Leaf leaf) {
        if (leaf.epoch == epoch) return leaf;
        return new Leaf(epoch, leaf.entries.clone(), leaf.size, leaf.liveKeys, leaf.prefixes);
    }

    private Inner mutable(Inner inner) {
        if (inner.epoch == epoch) return inner;
        // Bounds change only with splits and merges, which replace the array: it may be shared.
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

    /** Makes the next version of a key. */
    public interface VersionFactory {
        /**
         * @param entries the newest version until now, null for a new key
         */
        IndexEntry create(IndexEntry entries);
    }

    /** Sees the newest version of each key. */
    public interface Visitor {
        /** False to stop. */
        boolean visit(IndexEntry newest);
    }

    /** A part of the tree. Once frozen it is never changed. */
    public abstract static sealed class Node {
        final long epoch;

        /** Entries of a leaf, children of an inner node. */
        int size;

        /** Keys below that are not deleted. */
        public int liveKeys;

        Node(long epoch, int size, int liveKeys) {
            this.epoch = epoch;
            this.size = size;
            this.liveKeys = liveKeys;
        }
    }

    private static final class Leaf extends Node {
        final IndexEntry[] entries;

        /** The words of the entries' keys. */
        KeyPrefixes prefixes;

        Leaf(long epoch, IndexEntry[] entries, int size, int liveKeys, KeyPrefixes prefixes) {
            super(epoch, size, liveKeys);
            this.entries = entries;
            this.prefixes = prefixes;
        }

        /** Once the key has been put at its place among the entries. */
        KeyPrefixes prefixesWith(int index, byte[] key, IndexEntry[] newEntries) {
            byte[] neighbor =
                    index > 0 ? newEntries[index - 1].key : size > 0 ? newEntries[1].key : key;
            if (size > 0 && prefixes.compareToCommonPrefix(key, neighbor) == 0) {
                return prefixes.insert(index, key);
            }
            return KeyPrefixes.of(size + 1, i -> newEntries[i].key);
        }

        /** Place of the key, or the complement of the place where it would stand. */
        int find(byte[] key) {
            if (size == 0) return ~0;
            int position = prefixes.compareToCommonPrefix(key, entries[0].key);
            if (position != 0) return position < 0 ? ~0 : ~size;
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

        /** Place of the first entry at or after the key. */
        int lowerBound(byte[] key) {
            int index = find(key);
            return index < 0 ? ~index : index;
        }

        boolean ascend(byte[] from, byte[] to, Visitor visitor) {
            int end = to == null ? size : lowerBound(to);
            for (int i = from == null ? 0 : lowerBound(from); i < end; i++) {
                if (!visitor.visit(entries[i])) return false;
            }
            return true;
        }

        boolean descend(byte[] from, byte[] to, Visitor visitor) {
            int start = from == null ? 0 : lowerBound(from);
            for (int i = (to == null ? size : lowerBound(to)) - 1; i >= start; i--) {
                if (!visitor.visit(entries[i])) return false;
            }
            return true;
        }
    }

    private static final class Inner extends Node {
        /** No key below child i is smaller than bounds[i]; the first bound is not looked at. */
        byte[][] separators;

        /** The words of the bounds, from the second on. */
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

        /** The one child that may hold the key. */
        int childIndex(byte[] key) {
            if (size == 1) return 0;
            int position = prefixes.compareToCommonPrefix(key, separators[1]);
            if (position != 0) return position < 0 ? 0 : size - 1;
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
