package io.quorate.api.client;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.mvcc.KeyValue;

import org.jspecify.annotations.Nullable;

import java.util.AbstractCollection;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.Iterator;

/**
 * An immutable set of keys, in key order. A change takes logarithmic time, because the new tree
 * shares all nodes but those on one path with the old. It is an AVL tree.
 */
final class KeyTree extends AbstractCollection<KeyValue> {
    static final KeyTree EMPTY = new KeyTree(null, 0);

    private static final Comparator<ByteString> ORDER =
            ByteString.unsignedLexicographicalComparator();

    private record Node(@Nullable Node left, KeyValue kv, @Nullable Node right, int height) {
        Node(@Nullable Node left, KeyValue kv, @Nullable Node right) {
            this(left, kv, right, 1 + Math.max(heightOf(left), heightOf(right)));
        }
    }

    private final @Nullable Node root;
    private final int size;

    private KeyTree(@Nullable Node root, int size) {
        this.root = root;
        this.size = size;
    }

    @Nullable KeyValue get(ByteString key) {
        for (Node node = root; node != null; ) {
            int order = ORDER.compare(key, node.kv.getKey());
            if (order == 0) return node.kv;
            node = order < 0 ? node.left : node.right;
        }
        return null;
    }

    KeyTree with(KeyValue kv) {
        return new KeyTree(with(root, kv), get(kv.getKey()) == null ? size + 1 : size);
    }

    private static Node with(@Nullable Node node, KeyValue kv) {
        if (node == null) return new Node(null, kv, null);
        int order = ORDER.compare(kv.getKey(), node.kv.getKey());
        if (order == 0) return new Node(node.left, kv, node.right);
        return order < 0
                ? balanced(with(node.left, kv), node.kv, node.right)
                : balanced(node.left, node.kv, with(node.right, kv));
    }

    KeyTree without(ByteString key) {
        return get(key) == null ? this : new KeyTree(without(requireNonNull(root), key), size - 1);
    }

    private static @Nullable Node without(Node node, ByteString key) {
        int order = ORDER.compare(key, node.kv.getKey());
        if (order < 0) {
            return balanced(without(requireNonNull(node.left), key), node.kv, node.right);
        }
        if (order > 0) {
            return balanced(node.left, node.kv, without(requireNonNull(node.right), key));
        }
        if (node.right == null) return node.left;
        Node successor = node.right;
        while (successor.left != null) successor = successor.left;
        return balanced(node.left, successor.kv, without(node.right, successor.kv.getKey()));
    }

    /** Joins two trees whose heights differ by at most two. */
    private static Node balanced(@Nullable Node left, KeyValue kv, @Nullable Node right) {
        if (left != null && left.height > heightOf(right) + 1) {
            Node inner = left.right;
            return inner == null || inner.height <= heightOf(left.left)
                    ? new Node(left.left, left.kv, new Node(inner, kv, right))
                    : new Node(
                            new Node(left.left, left.kv, inner.left),
                            inner.kv,
                            new Node(inner.right, kv, right));
        }
        if (right != null && right.height > heightOf(left) + 1) {
            Node inner = right.left;
            return inner == null || inner.height <= heightOf(right.right)
                    ? new Node(new Node(left, kv, inner), right.kv, right.right)
                    : new Node(
                            new Node(left, kv, inner.left),
                            inner.kv,
                            new Node(inner.right, right.kv, right.right));
        }
        return new Node(left, kv, right);
    }

    private static int heightOf(@Nullable Node node) {
        return node == null ? 0 : node.height;
    }

    int height() {
        return heightOf(root);
    }

    @Override
    public int size() {
        return size;
    }

    @Override
    public Iterator<KeyValue> iterator() {
        Deque<Node> path = new ArrayDeque<>();
        pushLeftmost(path, root);
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return !path.isEmpty();
            }

            @Override
            public KeyValue next() {
                Node node = path.pop();
                pushLeftmost(path, node.right);
                return node.kv;
            }
        };
    }

    private static void pushLeftmost(Deque<Node> path, @Nullable Node start) {
        for (Node node = start; node != null; node = node.left) path.push(node);
    }
}
