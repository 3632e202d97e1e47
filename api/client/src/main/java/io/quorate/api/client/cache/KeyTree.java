package io.quorate.api.client.cache;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;

import org.jspecify.annotations.Nullable;

import java.util.AbstractCollection;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.Iterator;
import java.util.function.Function;

/**
 * An immutable set of keys, in key order. A change takes logarithmic time, because the new tree
 * shares all nodes but those on one path with the old. It is an AVL tree.
 */
public final class KeyTree extends AbstractCollection<CachedKey> {
    public static final KeyTree EMPTY = new KeyTree(null, 0);

    private static final Comparator<ByteString> ORDER =
            ByteString.unsignedLexicographicalComparator();

    private record Node(@Nullable Node left, CachedKey entry, @Nullable Node right, int height) {
        Node(@Nullable Node left, CachedKey entry, @Nullable Node right) {
            this(left, entry, right, 1 + Math.max(heightOf(left), heightOf(right)));
        }
    }

    private final @Nullable Node root;
    private final int size;

    private KeyTree(@Nullable Node root, int size) {
        this.root = root;
        this.size = size;
    }

    public @Nullable CachedKey get(ByteString key) {
        for (Node node = root; node != null; ) {
            int order = ORDER.compare(key, node.entry.name());
            if (order == 0) return node.entry;
            node = order < 0 ? node.left : node.right;
        }
        return null;
    }

    public KeyTree with(CachedKey entry) {
        return new KeyTree(with(root, entry), get(entry.name()) == null ? size + 1 : size);
    }

    private static Node with(@Nullable Node node, CachedKey entry) {
        if (node == null) return new Node(null, entry, null);
        int order = ORDER.compare(entry.name(), node.entry.name());
        if (order == 0) return new Node(node.left, entry, node.right);
        return order < 0
                ? balanced(with(node.left, entry), node.entry, node.right)
                : balanced(node.left, node.entry, with(node.right, entry));
    }

    public KeyTree without(ByteString key) {
        return get(key) == null ? this : new KeyTree(without(requireNonNull(root), key), size - 1);
    }

    private static @Nullable Node without(Node node, ByteString key) {
        int order = ORDER.compare(key, node.entry.name());
        if (order < 0) {
            return balanced(without(requireNonNull(node.left), key), node.entry, node.right);
        }
        if (order > 0) {
            return balanced(node.left, node.entry, without(requireNonNull(node.right), key));
        }
        if (node.right == null) return node.left;
        Node successor = node.right;
        while (successor.left != null) successor = successor.left;
        return balanced(node.left, successor.entry, without(node.right, successor.entry.name()));
    }

    /** Joins two trees whose heights differ by at most two. */
    private static Node balanced(@Nullable Node left, CachedKey entry, @Nullable Node right) {
        if (left != null && left.height > heightOf(right) + 1) {
            Node inner = left.right;
            return inner == null || inner.height <= heightOf(left.left)
                    ? new Node(left.left, left.entry, new Node(inner, entry, right))
                    : new Node(
                            new Node(left.left, left.entry, inner.left),
                            inner.entry,
                            new Node(inner.right, entry, right));
        }
        if (right != null && right.height > heightOf(left) + 1) {
            Node inner = right.left;
            return inner == null || inner.height <= heightOf(right.right)
                    ? new Node(new Node(left, entry, inner), right.entry, right.right)
                    : new Node(
                            new Node(left, entry, inner.left),
                            inner.entry,
                            new Node(inner.right, right.entry, right.right));
        }
        return new Node(left, entry, right);
    }

    private static int heightOf(@Nullable Node node) {
        return node == null ? 0 : node.height;
    }

    /** Returns an unmodifiable view that converts each key when it is read. */
    public <T> Collection<T> view(Function<CachedKey, T> convert) {
        return new AbstractCollection<>() {
            @Override
            public Iterator<T> iterator() {
                return KeyTree.this.stream().map(convert).iterator();
            }

            @Override
            public int size() {
                return size;
            }
        };
    }

    int height() {
        return heightOf(root);
    }

    @Override
    public int size() {
        return size;
    }

    @Override
    public Iterator<CachedKey> iterator() {
        Deque<Node> path = new ArrayDeque<>();
        pushLeftmost(path, root);
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return !path.isEmpty();
            }

            @Override
            public CachedKey next() {
                Node node = path.pop();
                pushLeftmost(path, node.right);
                return node.entry;
            }
        };
    }

    private static void pushLeftmost(Deque<Node> path, @Nullable Node start) {
        for (Node node = start; node != null; node = node.left) path.push(node);
    }
}
