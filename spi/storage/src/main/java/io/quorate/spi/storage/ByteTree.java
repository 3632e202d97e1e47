package io.quorate.spi.storage;

import io.quorate.spi.plugin.Experimental;

import java.util.Arrays;

/**
 * An immutable sorted map from byte keys (unsigned lexicographic) to values: a B+ tree with path
 * copying. A support class for backends: a tree is a snapshot that costs nothing to keep, so a
 * store that publishes trees has views that are O(1), isolated and free of locks.
 *
 * <p>Changes go through an {@link Editor}, which copies a node once and then changes its copy in
 * place, so that a batch of n changes copies far fewer than n paths. Nodes split unevenly at the
 * right edge: keys that arrive in ascending order (MVCC revisions) leave full nodes behind.
 *
 * <p>Trees are safe for any number of threads when published safely; an editor is used by one
 * thread. Keys and values are not copied and must not change.
 */
@Experimental(decideIn = "1.1")
public final class ByteTree<V> {
    /** Entries of a leaf, children of a branch. */
    private static final int NODE_CAPACITY = 32;

    /** A node below this size is merged with a neighbour when both fit well into one. */
    private static final int MERGE_THRESHOLD = NODE_CAPACITY / 4;

    private static final ByteTree<?> EMPTY = new ByteTree<>(null, 0);

    private final Node<V> root; // null when empty
    private final long size;

    private ByteTree(Node<V> root, long size) {
        this.root = root;
        this.size = size;
    }

    @SuppressWarnings("unchecked")
    public static <V> ByteTree<V> empty() {
        return (ByteTree<V>) EMPTY;
    }

    /** Number of keys. */
    public long size() {
        return size;
    }

    /** The value of a key, or null. */
    public V get(byte[] key) {
        return find(root, key);
    }

    /** Starts a set of changes; this tree stays as it is. */
    public Editor<V> edit() {
        return new Editor<>(this);
    }

    /** Keys in [from, toExclusive); a null bound is open. */
    public RangeIterator<V> iterator(byte[] from, byte[] toExclusive, boolean descending) {
        return new RangeIterator<>(root, from, toExclusive, descending);
    }

    private static <V> V find(Node<V> node, byte[] key) {
        while (node != null) {
            switch (node) {
                case Branch<V> branch -> node = branch.child(branch.childFor(key));
                case Leaf<V> leaf -> {
                    int index = leaf.search(key);
                    return index < 0 ? null : leaf.value(index);
                }
            }
        }
        return null;
    }

    /** Changes on the way to a new tree. */
    public static final class Editor<V> {
        private Object owner = new Object();
        private Node<V> root;
        private long size;
        // What the last put or remove found, and the node that a split made to the right.
        private V previousValue;
        private Node<V> splitSibling;

        private Editor(ByteTree<V> from) {
            root = from.root;
            size = from.size;
        }

        public V get(byte[] key) {
            return find(root, key);
        }

        /** Sets a key; returns the value it had, or null. */
        public V put(byte[] key, V value) {
            previousValue = null;
            if (root == null) root = new Leaf<>(owner);
            root = put(root, key, value);
            if (splitSibling != null) {
                root = new Branch<>(owner, root, splitSibling);
                splitSibling = null;
            }
            if (previousValue == null) size++;
            return previousValue;
        }

        /** Removes a key; returns the value it had, or null. */
        public V remove(byte[] key) {
            previousValue = null;
            if (root == null) return null;
            root = remove(root, key);
            if (previousValue != null) size--;
            while (root instanceof Branch<V> branch && branch.size == 1) root = branch.child(0);
            if (root.size == 0) root = null;
            return previousValue;
        }

        /** The tree as it stands now. Later changes of this editor leave it alone. */
        public ByteTree<V> build() {
            owner = new Object();
            return root == null ? empty() : new ByteTree<>(root, size);
        }

        private Node<V> put(Node<V> node, byte[] key, V value) {
            return switch (node) {
                case Leaf<V> leaf -> putIntoLeaf(leaf, key, value);
                case Branch<V> branch -> putIntoBranch(branch, key, value);
            };
        }

        private Node<V> putIntoLeaf(Leaf<V> leaf, byte[] key, V value) {
            int index = leaf.search(key);
            Leaf<V> copy = leaf.mutableFor(owner);
            if (index >= 0) {
                previousValue = copy.value(index);
                copy.slots[index] = value;
                return copy;
            }
            insert(copy, -index - 1, key, value);
            return copy;
        }

        private Node<V> putIntoBranch(Branch<V> branch, byte[] key, V value) {
            int index = branch.childFor(key);
            Node<V> child = put(branch.child(index), key, value);
            Branch<V> copy = branch.mutableFor(owner);
            copy.slots[index] = child;
            // Only at the left edge: a key below all others lowers the bound of the first child, or
            // a split of that child would put a smaller key behind it.
            if (index == 0 && Arrays.compareUnsigned(key, copy.keys[0]) < 0) copy.keys[0] = key;
            if (splitSibling != null) {
                Node<V> sibling = splitSibling;
                splitSibling = null;
                insert(copy, index + 1, sibling.keys[0], sibling);
            }
            return copy;
        }

        /** Inserts into an owned node; a full one is split and {@link #splitSibling} set. */
        private void insert(Node<V> node, int index, byte[] key, Object slot) {
            if (node.size < NODE_CAPACITY) {
                node.insert(index, key, slot);
                return;
            }
            int splitIndex = index == NODE_CAPACITY ? NODE_CAPACITY : NODE_CAPACITY / 2;
            Node<V> sibling = node.splitOff(splitIndex, owner);
            if (index <= splitIndex && node.size < NODE_CAPACITY) node.insert(index, key, slot);
            else sibling.insert(index - splitIndex, key, slot);
            splitSibling = sibling;
        }

        private Node<V> remove(Node<V> node, byte[] key) {
            return switch (node) {
                case Leaf<V> leaf -> removeFromLeaf(leaf, key);
                case Branch<V> branch -> removeFromBranch(branch, key);
            };
        }

        private Node<V> removeFromLeaf(Leaf<V> leaf, byte[] key) {
            int index = leaf.search(key);
            if (index < 0) return leaf;
            previousValue = leaf.value(index);
            Leaf<V> copy = leaf.mutableFor(owner);
            copy.delete(index);
            return copy;
        }

        private Node<V> removeFromBranch(Branch<V> branch, byte[] key) {
            int index = branch.childFor(key);
            Node<V> child = remove(branch.child(index), key);
            if (previousValue == null) return branch;
            Branch<V> copy = branch.mutableFor(owner);
            copy.slots[index] = child;
            if (child.size == 0) copy.delete(index);
            else if (child.size < MERGE_THRESHOLD && copy.size > 1) {
                mergeSiblings(copy, index > 0 ? index - 1 : 0);
            }
            return copy;
        }

        /** Joins the children at {@code left} and right of it when the result has room to grow. */
        private void mergeSiblings(Branch<V> parent, int left) {
            Node<V> a = parent.child(left);
            Node<V> b = parent.child(left + 1);
            if (a.size + b.size > NODE_CAPACITY * 3 / 4) return;
            Node<V> merged = a.mutableFor(owner);
            merged.addAll(b, parent.keys[left + 1]);
            parent.slots[left] = merged;
            parent.delete(left + 1);
        }
    }

    /** A walk over one tree; starts before the first key. Used by one thread. */
    public static final class RangeIterator<V> {
        private static final int MAX_DEPTH = 32;

        private final byte[] endKey;
        private final boolean descending;
        private final Object[] path = new Object[MAX_DEPTH];
        private final int[] positions = new int[MAX_DEPTH];
        private int depth = -1;
        private byte[] key;
        private V value;

        private RangeIterator(Node<V> root, byte[] from, byte[] toExclusive, boolean descending) {
            this.descending = descending;
            this.endKey = descending ? from : toExclusive;
            if (root != null) seek(root, descending ? toExclusive : from);
        }

        /** Steps to the next key; false at the end. */
        public boolean next() {
            while (depth >= 0) {
                @SuppressWarnings("unchecked")
                Node<V> node = (Node<V>) path[depth];
                int index = positions[depth];
                positions[depth] = descending ? index - 1 : index + 1;
                if (index < 0 || index >= node.size) {
                    depth--;
                    continue;
                }
                switch (node) {
                    case Branch<V> branch -> descend(branch.child(index));
                    case Leaf<V> leaf -> {
                        return moveTo(leaf, index);
                    }
                }
            }
            key = null;
            value = null;
            return false;
        }

        public byte[] key() {
            return key;
        }

        public V value() {
            return value;
        }

        private boolean moveTo(Leaf<V> leaf, int index) {
            byte[] candidate = leaf.keys[index];
            if (isPastEnd(candidate)) {
                depth = -1;
                key = null;
                value = null;
                return false;
            }
            key = candidate;
            value = leaf.value(index);
            return true;
        }

        private boolean isPastEnd(byte[] candidate) {
            if (endKey == null) return false;
            int comparison = Arrays.compareUnsigned(candidate, endKey);
            return descending ? comparison < 0 : comparison >= 0;
        }

        private void descend(Node<V> child) {
            push(child, descending ? child.size - 1 : 0);
        }

        private void push(Node<V> node, int position) {
            depth++;
            path[depth] = node;
            positions[depth] = position;
        }

        /** Puts the path before the first key: ascending at or above, descending below start. */
        private void seek(Node<V> root, byte[] start) {
            if (start == null) {
                descend(root);
                return;
            }
            Node<V> node = root;
            while (node instanceof Branch<V> branch) {
                int index = branch.childFor(start);
                push(branch, descending ? index - 1 : index + 1);
                node = branch.child(index);
            }
            int index = node.search(start);
            int lower = index < 0 ? -index - 1 : index;
            push(node, descending ? lower - 1 : lower);
        }
    }

    /**
     * A leaf holds keys and values; a branch holds children and, for each, a key that is at most
     * the child's smallest and above all of the child before.
     */
    private abstract static sealed class Node<V> {
        final byte[][] keys = new byte[NODE_CAPACITY][];
        final Object[] slots = new Object[NODE_CAPACITY];
        int size;
        // The editor that may change this node in place; compared only, never used.
        final Object owner;

        Node(Object owner) {
            this.owner = owner;
        }

        abstract Node<V> newEmpty(Object newOwner);

        abstract Node<V> mutableFor(Object editor);

        /** The position of a key, or -(insertion point) - 1. */
        final int search(byte[] key) {
            int low = 0;
            int high = size - 1;
            while (low <= high) {
                int middle = (low + high) >>> 1;
                int comparison = Arrays.compareUnsigned(keys[middle], key);
                if (comparison == 0) return middle;
                if (comparison < 0) low = middle + 1;
                else high = middle - 1;
            }
            return -low - 1;
        }

        final void insert(int index, byte[] key, Object slot) {
            System.arraycopy(keys, index, keys, index + 1, size - index);
            System.arraycopy(slots, index, slots, index + 1, size - index);
            keys[index] = key;
            slots[index] = slot;
            size++;
        }

        final void delete(int index) {
            size--;
            System.arraycopy(keys, index + 1, keys, index, size - index);
            System.arraycopy(slots, index + 1, slots, index, size - index);
            keys[size] = null;
            slots[size] = null;
        }

        final Node<V> splitOff(int splitIndex, Object newOwner) {
            Node<V> sibling = newEmpty(newOwner);
            sibling.size = size - splitIndex;
            System.arraycopy(keys, splitIndex, sibling.keys, 0, sibling.size);
            System.arraycopy(slots, splitIndex, sibling.slots, 0, sibling.size);
            Arrays.fill(keys, splitIndex, size, null);
            Arrays.fill(slots, splitIndex, size, null);
            size = splitIndex;
            return sibling;
        }

        /** Appends a right neighbour, whose separator in the parent becomes its first key. */
        final void addAll(Node<V> next, byte[] separator) {
            System.arraycopy(next.keys, 0, keys, size, next.size);
            System.arraycopy(next.slots, 0, slots, size, next.size);
            if (next instanceof Branch<V>) keys[size] = separator;
            size += next.size;
        }

        final void copyInto(Node<V> copy) {
            System.arraycopy(keys, 0, copy.keys, 0, size);
            System.arraycopy(slots, 0, copy.slots, 0, size);
            copy.size = size;
        }
    }

    private static final class Leaf<V> extends Node<V> {
        Leaf(Object owner) {
            super(owner);
        }

        @SuppressWarnings("unchecked")
        V value(int index) {
            return (V) slots[index];
        }

        @Override
        Leaf<V> newEmpty(Object newOwner) {
            return new Leaf<>(newOwner);
        }

        @Override
        Leaf<V> mutableFor(Object editor) {
            if (owner == editor) return this;
            Leaf<V> copy = newEmpty(editor);
            copyInto(copy);
            return copy;
        }
    }

    private static final class Branch<V> extends Node<V> {
        Branch(Object owner) {
            super(owner);
        }

        Branch(Object owner, Node<V> left, Node<V> right) {
            super(owner);
            insert(0, left.keys[0], left);
            insert(1, right.keys[0], right);
        }

        @SuppressWarnings("unchecked")
        Node<V> child(int index) {
            return (Node<V>) slots[index];
        }

        /** The child that holds the key if any does. */
        int childFor(byte[] key) {
            int index = search(key);
            return index >= 0 ? index : Math.max(0, -index - 2);
        }

        @Override
        Branch<V> newEmpty(Object newOwner) {
            return new Branch<>(newOwner);
        }

        @Override
        Branch<V> mutableFor(Object editor) {
            if (owner == editor) return this;
            Branch<V> copy = newEmpty(editor);
            copyInto(copy);
            return copy;
        }
    }
}
