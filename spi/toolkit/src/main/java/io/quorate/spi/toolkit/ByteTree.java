package io.quorate.spi.toolkit;

import io.quorate.spi.plugin.Stable;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;

/**
 * An immutable sorted map with byte-array keys in unsigned lexicographic order, implemented as a
 * copy-on-write B+ tree. This is a support class for backends: every tree is a snapshot, so a store
 * that publishes trees gets isolated, lock-free read views in O(1).
 *
 * <p>Updates go through an {@link Editor}, which copies a node on its first modification and then
 * mutates the copy, so a batch of n updates copies far fewer than n paths. Nodes at the right edge
 * split unevenly, so that keys inserted in ascending order (such as MVCC revisions) leave full
 * nodes.
 *
 * <p>A safely published tree is thread-safe; an editor is not. Keys and values are not copied and
 * must not be modified.
 *
 * @param <V> the type of the values, which must not be null
 */
@Stable(since = "1.2")
public final class ByteTree<V> {
    /** Maximum number of entries in a leaf, or of children in a branch. */
    private static final int NODE_CAPACITY = 32;

    /**
     * A node with fewer entries is merged with a sibling, provided that the result has room to
     * grow.
     */
    private static final int MERGE_THRESHOLD = NODE_CAPACITY / 4;

    private static final ByteTree<?> EMPTY = new ByteTree<>(null, 0);

    private final @Nullable Node<V> root; // null if the tree is empty
    private final long size;

    private ByteTree(@Nullable Node<V> root, long size) {
        this.root = root;
        this.size = size;
    }

    /** Returns the empty tree. */
    @SuppressWarnings("unchecked")
    public static <V> ByteTree<V> empty() {
        return (ByteTree<V>) EMPTY;
    }

    /** Returns the number of keys. */
    public long size() {
        return size;
    }

    /** Returns the value of {@code key}, or null if the key is absent. */
    public @Nullable V get(byte[] key) {
        return find(root, key);
    }

    /** Returns an editor that starts from this tree's content. This tree is not modified. */
    public Editor<V> edit() {
        return new Editor<>(this);
    }

    /** Returns an iterator over the keys in [from, toExclusive). A null bound means unbounded. */
    public RangeIterator<V> iterator(
            byte @Nullable [] from, byte @Nullable [] toExclusive, boolean descending) {
        return new RangeIterator<>(root, from, toExclusive, descending);
    }

    private static <V> @Nullable V find(@Nullable Node<V> node, byte[] key) {
        if (node == null) return null;
        while (!node.isLeaf) node = node.child(node.childIndexFor(key));
        int index = node.search(key);
        return index < 0 ? null : node.value(index);
    }

    /** A mutable builder that derives new trees from an existing one. Not thread-safe. */
    public static final class Editor<V> {
        private Object owner = new Object();
        private @Nullable Node<V> root;
        private long size;

        /** The value that the recursive remove has found. */
        private @Nullable V previousValue;

        private Editor(ByteTree<V> from) {
            root = from.root;
            size = from.size;
        }

        public @Nullable V get(byte[] key) {
            return find(root, key);
        }

        /**
         * Sets the value of {@code key} and returns the previous value, or null if there was none.
         */
        public @Nullable V put(byte[] key, V value) {
            Node<V> top = root == null ? new Node<>(owner, true) : root.mutableFor(owner);
            root = top;
            Node<V> node = top;
            while (!node.isLeaf) node = mutableChildFor(node, key);
            int index = node.search(key);
            if (index >= 0) {
                V oldValue = node.value(index);
                node.slots[index] = value;
                return oldValue;
            }
            size++;
            if (node.size < NODE_CAPACITY) {
                node.insert(-index - 1, key, value);
                return null;
            }
            Node<V> sibling = insertWithSplit(top, key, value);
            if (sibling != null) root = Node.branch(owner, top, sibling);
            return null;
        }

        /** Removes {@code key} and returns its value, or null if it was absent. */
        public @Nullable V remove(byte[] key) {
            previousValue = null;
            if (root == null) return null;
            root = remove(root, key);
            if (previousValue != null) size--;
            while (!root.isLeaf && root.size == 1) root = root.child(0);
            if (root.size == 0) root = null;
            return previousValue;
        }

        /** Returns an immutable tree with the current content. Later edits do not affect it. */
        public ByteTree<V> build() {
            owner = new Object();
            return root == null ? empty() : new ByteTree<>(root, size);
        }

        /** Returns the child that a key is put into. This editor owns the branch and the child. */
        private Node<V> mutableChildFor(Node<V> branch, byte[] key) {
            int index = branch.childIndexFor(key);
            Node<V> child = branch.child(index).mutableFor(owner);
            branch.slots[index] = child;
            // A new minimum key must lower the separator of the first child. Otherwise a split of
            // that child could insert a smaller separator after it.
            if (index == 0 && Arrays.compareUnsigned(key, branch.keys[0]) < 0) branch.keys[0] = key;
            return child;
        }

        /**
         * Inserts a new key below a node. This editor must own the path to the key's leaf.
         *
         * @return the node's new right sibling, or null if the node was not split
         */
        private @Nullable Node<V> insertWithSplit(Node<V> node, byte[] key, V value) {
            if (node.isLeaf) return insert(node, -node.search(key) - 1, key, value);
            int index = node.childIndexFor(key);
            Node<V> newChild = insertWithSplit(node.child(index), key, value);
            return newChild == null ? null : insert(node, index + 1, newChild.keys[0], newChild);
        }

        /** Inserts into a node that this editor owns. Returns the new sibling if it was full. */
        private @Nullable Node<V> insert(Node<V> node, int index, byte[] key, Object slot) {
            if (node.size < NODE_CAPACITY) {
                node.insert(index, key, slot);
                return null;
            }
            int splitIndex = index == NODE_CAPACITY ? NODE_CAPACITY : NODE_CAPACITY / 2;
            Node<V> sibling = node.splitOff(splitIndex, owner);
            if (index <= splitIndex && node.size < NODE_CAPACITY) node.insert(index, key, slot);
            else sibling.insert(index - splitIndex, key, slot);
            return sibling;
        }

        private Node<V> remove(Node<V> node, byte[] key) {
            return node.isLeaf ? removeFromLeaf(node, key) : removeFromBranch(node, key);
        }

        private Node<V> removeFromLeaf(Node<V> leaf, byte[] key) {
            int index = leaf.search(key);
            if (index < 0) return leaf;
            previousValue = leaf.value(index);
            Node<V> copy = leaf.mutableFor(owner);
            copy.delete(index);
            return copy;
        }

        private Node<V> removeFromBranch(Node<V> branch, byte[] key) {
            int index = branch.childIndexFor(key);
            Node<V> child = remove(branch.child(index), key);
            if (previousValue == null) return branch;
            Node<V> copy = branch.mutableFor(owner);
            copy.slots[index] = child;
            if (child.size == 0) copy.delete(index);
            else if (child.size < MERGE_THRESHOLD && copy.size > 1) {
                mergeSiblings(copy, index > 0 ? index - 1 : 0);
            }
            return copy;
        }

        /**
         * Merges the child at {@code leftIndex} with its right sibling if the result has room to
         * grow.
         */
        private void mergeSiblings(Node<V> parent, int leftIndex) {
            Node<V> leftChild = parent.child(leftIndex);
            Node<V> rightChild = parent.child(leftIndex + 1);
            if (leftChild.size + rightChild.size > NODE_CAPACITY * 3 / 4) return;
            Node<V> merged = leftChild.mutableFor(owner);
            merged.addAll(rightChild, parent.keys[leftIndex + 1]);
            parent.slots[leftIndex] = merged;
            parent.delete(leftIndex + 1);
        }
    }

    /**
     * An iterator over a key range of one tree, initially positioned before the first key. Not
     * thread-safe.
     */
    public static final class RangeIterator<V> {
        private static final int MAX_DEPTH = 32;

        private final byte @Nullable [] endKey;
        private final boolean descending;
        private final Object[] path = new Object[MAX_DEPTH];
        private final int[] positions = new int[MAX_DEPTH];
        private int depth = -1;
        private byte @Nullable [] key;
        private @Nullable V value;

        private RangeIterator(
                @Nullable Node<V> root,
                byte @Nullable [] from,
                byte @Nullable [] toExclusive,
                boolean descending) {
            this.descending = descending;
            this.endKey = descending ? from : toExclusive;
            if (root != null) seek(root, descending ? toExclusive : from);
        }

        /** Advances to the next key, and returns false if there is none. */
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
                if (node.isLeaf) return moveTo(node, index);
                descend(node.child(index));
            }
            key = null;
            value = null;
            return false;
        }

        /** Returns the current key. Valid only after {@link #next} has returned true. */
        @SuppressWarnings("NullAway") // non-null while positioned
        public byte[] key() {
            return key;
        }

        /** Returns the current value. Valid only after {@link #next} has returned true. */
        @SuppressWarnings("NullAway") // non-null while positioned
        public V value() {
            return value;
        }

        private boolean moveTo(Node<V> leaf, int index) {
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

        /**
         * Positions the iterator before its first key: the first key at or above {@code start} if
         * ascending, the last key below {@code start} if descending.
         */
        private void seek(Node<V> root, byte @Nullable [] start) {
            if (start == null) {
                descend(root);
                return;
            }
            Node<V> node = root;
            while (!node.isLeaf) {
                int index = node.childIndexFor(start);
                push(node, descending ? index - 1 : index + 1);
                node = node.child(index);
            }
            int index = node.search(start);
            int lowerBoundIndex = index < 0 ? -index - 1 : index;
            push(node, descending ? lowerBoundIndex - 1 : lowerBoundIndex);
        }
    }

    /**
     * A tree node. A leaf holds keys and values. A branch holds children and one separator key for
     * each, which is at most the child's smallest key and greater than all keys of the previous
     * child.
     *
     * <p>Slots are copied in loops. With {@link System#arraycopy}, the escape analysis of JDK 25's
     * C2 compiler takes seconds for each method into which a put is inlined.
     */
    private static final class Node<V> {
        final byte[][] keys = new byte[NODE_CAPACITY][];
        final Object[] slots = new Object[NODE_CAPACITY];
        int size;
        // Token of the editor that may mutate this node; only compared by identity.
        final Object owner;

        final boolean isLeaf;

        Node(Object owner, boolean isLeaf) {
            this.owner = owner;
            this.isLeaf = isLeaf;
        }

        static <V> Node<V> branch(Object owner, Node<V> left, Node<V> right) {
            Node<V> branch = new Node<>(owner, false);
            branch.insert(0, left.keys[0], left);
            branch.insert(1, right.keys[0], right);
            return branch;
        }

        /** Returns this node if the editor owns it, and otherwise a copy that it owns. */
        Node<V> mutableFor(Object editorToken) {
            if (owner == editorToken) return this;
            Node<V> copy = new Node<>(editorToken, isLeaf);
            copy.append(this, 0);
            return copy;
        }

        @SuppressWarnings("unchecked")
        V value(int index) {
            return (V) slots[index];
        }

        @SuppressWarnings("unchecked")
        Node<V> child(int index) {
            return (Node<V>) slots[index];
        }

        /** Returns the index of the child of a branch that covers a key. */
        int childIndexFor(byte[] key) {
            int index = search(key);
            return index >= 0 ? index : Math.max(0, -index - 2);
        }

        /** Returns the index of {@code key}, or {@code -(insertion point) - 1} if it is absent. */
        int search(byte[] key) {
            int low = 0;
            int high = size - 1;
            // The last key is compared first, because most new keys are revisions, which ascend.
            for (int middle = high; low <= high; middle = (low + high) >>> 1) {
                int comparison = Arrays.compareUnsigned(keys[middle], key);
                if (comparison == 0) return middle;
                if (comparison < 0) low = middle + 1;
                else high = middle - 1;
            }
            return -low - 1;
        }

        void insert(int index, byte[] key, Object slot) {
            for (int i = size; i > index; i--) {
                keys[i] = keys[i - 1];
                slots[i] = slots[i - 1];
            }
            keys[index] = key;
            slots[index] = slot;
            size++;
        }

        void delete(int index) {
            size--;
            for (int i = index; i < size; i++) {
                keys[i] = keys[i + 1];
                slots[i] = slots[i + 1];
            }
            keys[size] = null;
            slots[size] = null;
        }

        Node<V> splitOff(int splitIndex, Object newOwner) {
            Node<V> sibling = new Node<>(newOwner, isLeaf);
            sibling.append(this, splitIndex);
            Arrays.fill(keys, splitIndex, size, null);
            Arrays.fill(slots, splitIndex, size, null);
            size = splitIndex;
            return sibling;
        }

        /**
         * Appends the entries of the right sibling. In a branch, the parent's separator becomes the
         * key of the first appended child.
         */
        void addAll(Node<V> rightSibling, byte[] separator) {
            int first = size;
            append(rightSibling, 0);
            if (!isLeaf) keys[first] = separator;
        }

        /** Appends the slots of another node, from an index onward. */
        private void append(Node<V> source, int fromIndex) {
            for (int i = fromIndex; i < source.size; i++, size++) {
                keys[size] = source.keys[i];
                slots[size] = source.slots[i];
            }
        }
    }
}
