package io.quorate.engine.state.watch;

import static java.util.Objects.requireNonNull;

import io.quorate.engine.state.index.KeyRange;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/**
 * Indexes watchers by key or range. Looking up a key allocates nothing, and takes O(1) for
 * single-key watchers and O(log n) per match for range watchers. Not thread-safe.
 *
 * <p>Ranges are stored in an interval tree: a treap ordered by start key, in which each node
 * records the largest end in its subtree, so that subtrees that end before a key are skipped.
 * Watchers of the same key or range share a bucket.
 */
final class WatcherIndex {
    private final Map<Key, Bucket> bucketsByKey = new HashMap<>();

    /**
     * A reusable lookup key, which avoids allocation. It is never stored in {@link #bucketsByKey}.
     */
    private final Key lookupKey = new Key(new byte[0]);

    /**
     * Unseeded, because a client that can predict the priorities can turn the tree into a list. The
     * order of visits does not depend on them.
     */
    private final SplittableRandom priorities = new SplittableRandom();

    private @Nullable Node root;
    private int size;

    int size() {
        return size;
    }

    void add(Watcher watcher) {
        size++;
        if (watcher.range.single()) {
            byte[] key = watcher.range.from();
            Bucket bucket = bucketsByKey.get(lookupKey.set(key));
            if (bucket == null) {
                bucket = new Bucket();
                bucketsByKey.put(new Key(key), bucket);
            }
            bucket.add(watcher);
            return;
        }
        Node node = findNode(watcher.range);
        if (node == null) {
            node = new Node(watcher.range, priorities.nextInt());
            root = insert(root, node);
        }
        node.bucket.add(watcher);
    }

    /** Removes a watcher, which must be present. */
    void remove(Watcher watcher) {
        size--;
        if (watcher.range.single()) {
            Bucket bucket = requireNonNull(bucketsByKey.get(lookupKey.set(watcher.range.from())));
            bucket.remove(watcher);
            if (bucket.size == 0) bucketsByKey.remove(lookupKey);
            return;
        }
        Node node = requireNonNull(findNode(watcher.range));
        node.bucket.remove(watcher);
        if (node.bucket.size == 0) root = delete(requireNonNull(root), watcher.range);
    }

    /**
     * Visits all watchers whose range contains a key, in no particular order. The visitor must not
     * modify this index.
     */
    void visit(byte[] key, Consumer<Watcher> visitor) {
        Bucket keyBucket = bucketsByKey.get(lookupKey.set(key));
        if (keyBucket != null) keyBucket.forEach(visitor);
        if (root != null) visitContaining(root, key, visitor);
    }

    private static void visitContaining(Node node, byte[] key, Consumer<Watcher> visitor) {
        if (!endsAfter(node.maxEnd, key)) return;
        if (node.left != null) visitContaining(node.left, key, visitor);
        if (Arrays.compareUnsigned(node.range.from(), key) > 0) return;
        if (endsAfter(node.range.to(), key)) node.bucket.forEach(visitor);
        if (node.right != null) visitContaining(node.right, key, visitor);
    }

    private static boolean endsAfter(byte @Nullable [] end, byte[] key) {
        return end == null || Arrays.compareUnsigned(end, key) > 0;
    }

    private @Nullable Node findNode(KeyRange range) {
        Node node = root;
        while (node != null) {
            int comparison = compare(range, node.range);
            if (comparison == 0) return node;
            node = comparison < 0 ? node.left : node.right;
        }
        return null;
    }

    private static Node insert(@Nullable Node subtree, Node node) {
        if (subtree == null) return node;
        if (compare(node.range, subtree.range) < 0) {
            subtree.left = insert(subtree.left, node);
            if (subtree.left.priority > subtree.priority) return rotateRight(subtree);
        } else {
            subtree.right = insert(subtree.right, node);
            if (subtree.right.priority > subtree.priority) return rotateLeft(subtree);
        }
        return subtree.updateMaxEnd();
    }

    /** Deletes a range, which must be present in the subtree. */
    private static @Nullable Node delete(Node subtree, KeyRange range) {
        int comparison = compare(range, subtree.range);
        if (comparison == 0) return merge(subtree.left, subtree.right);
        if (comparison < 0) subtree.left = delete(requireNonNull(subtree.left), range);
        else subtree.right = delete(requireNonNull(subtree.right), range);
        return subtree.updateMaxEnd();
    }

    private static @Nullable Node merge(@Nullable Node left, @Nullable Node right) {
        if (left == null) return right;
        if (right == null) return left;
        if (left.priority > right.priority) {
            left.right = merge(left.right, right);
            return left.updateMaxEnd();
        }
        right.left = merge(left, right.left);
        return right.updateMaxEnd();
    }

    private static Node rotateRight(Node subtree) {
        Node left = Objects.requireNonNull(subtree.left);
        subtree.left = left.right;
        subtree.updateMaxEnd();
        left.right = subtree;
        return left.updateMaxEnd();
    }

    private static Node rotateLeft(Node subtree) {
        Node right = Objects.requireNonNull(subtree.right);
        subtree.right = right.left;
        subtree.updateMaxEnd();
        right.left = subtree;
        return right.updateMaxEnd();
    }

    private static int compare(KeyRange a, KeyRange b) {
        int comparison = Arrays.compareUnsigned(a.from(), b.from());
        return comparison != 0 ? comparison : compareEnds(a.to(), b.to());
    }

    /** Compares two range ends, treating null as unbounded. */
    private static int compareEnds(byte @Nullable [] a, byte @Nullable [] b) {
        if (a == null || b == null) return a == b ? 0 : a == null ? 1 : -1;
        return Arrays.compareUnsigned(a, b);
    }

    /**
     * A key with its cached hash code. Only the reusable lookup key is ever mutated. It is
     * comparable so that {@link HashMap} stays logarithmic if a client chooses colliding keys.
     */
    private static final class Key implements Comparable<Key> {
        private byte[] bytes;
        private int hash;

        Key(byte[] bytes) {
            set(bytes);
        }

        Key set(byte[] other) {
            bytes = other;
            hash = Arrays.hashCode(other);
            return this;
        }

        @Override
        public int compareTo(Key other) {
            return Arrays.compareUnsigned(bytes, other.bytes);
        }

        @Override
        public int hashCode() {
            return hash;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Key key && Arrays.equals(bytes, key.bytes);
        }
    }

    /**
     * The watchers of one key or range. Each watcher stores its own position, so removal is O(1).
     */
    private static final class Bucket {
        private Watcher[] watchers = new Watcher[1];
        private int size;

        void add(Watcher watcher) {
            if (size == watchers.length) watchers = Arrays.copyOf(watchers, size * 2);
            watcher.slot = size;
            watchers[size++] = watcher;
        }

        void remove(Watcher watcher) {
            Watcher last = watchers[--size];
            watchers[watcher.slot] = last;
            last.slot = watcher.slot;
            watchers[size] = null;
            if (size < watchers.length / 4) watchers = Arrays.copyOf(watchers, watchers.length / 2);
        }

        void forEach(Consumer<Watcher> visitor) {
            for (int i = 0; i < size; i++) visitor.accept(watchers[i]);
        }
    }

    private static final class Node {
        final KeyRange range;
        final int priority;
        final Bucket bucket = new Bucket();
        @Nullable Node left;
        @Nullable Node right;

        /** The largest range end in this subtree, or null if unbounded. */
        byte @Nullable [] maxEnd;

        Node(KeyRange range, int priority) {
            this.range = range;
            this.priority = priority;
            this.maxEnd = range.to();
        }

        Node updateMaxEnd() {
            maxEnd = range.to();
            if (left != null) extendMaxEnd(left.maxEnd);
            if (right != null) extendMaxEnd(right.maxEnd);
            return this;
        }

        private void extendMaxEnd(byte @Nullable [] end) {
            if (compareEnds(end, maxEnd) > 0) maxEnd = end;
        }
    }
}
