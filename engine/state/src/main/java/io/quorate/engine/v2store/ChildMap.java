package io.quorate.engine.v2store;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * The children of a directory, sorted by the UTF-8 bytes of their names. It is a persistent AVL
 * tree: each update returns a new map that shares all but one path with the old one. Immutable.
 */
public final class ChildMap {
    /** The map without children. */
    @SuppressWarnings("NullAway") // the fields of the sentinel are never read
    public static final ChildMap EMPTY = new ChildMap(null, null, null, null);

    private final ChildMap left;
    private final String name;
    private final V2Node node;
    private final ChildMap right;
    private final int height;

    private ChildMap(ChildMap left, String name, V2Node node, ChildMap right) {
        this.left = left;
        this.name = name;
        this.node = node;
        this.right = right;
        this.height = name == null ? 0 : 1 + Math.max(left.height, right.height);
    }

    /** Returns whether there are no children. */
    public boolean isEmpty() {
        return this == EMPTY;
    }

    /** Returns the child with the given name, or null if there is none. */
    public @Nullable V2Node get(String childName) {
        ChildMap current = this;
        while (current != EMPTY) {
            int comparison = compare(childName, current.name);
            if (comparison == 0) {
                return current.node;
            }
            current = comparison < 0 ? current.left : current.right;
        }
        return null;
    }

    /** Visits all children in order of their names. */
    public void forEach(BiConsumer<String, V2Node> visitor) {
        if (this != EMPTY) {
            left.forEach(visitor);
            visitor.accept(name, node);
            right.forEach(visitor);
        }
    }

    /** Returns the children in order of their names. */
    Iterator<Map.Entry<String, V2Node>> iterator() {
        return new Iterator<>() {
            private final Deque<ChildMap> ancestors = new ArrayDeque<>(height);
            private ChildMap unvisited = ChildMap.this;

            @Override
            public boolean hasNext() {
                return unvisited != EMPTY || !ancestors.isEmpty();
            }

            @Override
            public Map.Entry<String, V2Node> next() {
                for (; unvisited != EMPTY; unvisited = unvisited.left) ancestors.push(unvisited);
                ChildMap current = ancestors.pop();
                unvisited = current.right;
                return Map.entry(current.name, current.node);
            }
        };
    }

    /** Returns a map in which a child has been added or replaced. */
    ChildMap with(String childName, V2Node child) {
        if (this == EMPTY) {
            return new ChildMap(EMPTY, childName, child, EMPTY);
        }
        int comparison = compare(childName, name);
        if (comparison == 0) {
            return new ChildMap(left, name, child, right);
        }
        return comparison < 0
                ? rebalance(left.with(childName, child), name, node, right)
                : rebalance(left, name, node, right.with(childName, child));
    }

    /** Returns a map without the named child, which need not be present. */
    ChildMap without(String childName) {
        if (this == EMPTY) {
            return this;
        }
        int comparison = compare(childName, name);
        if (comparison < 0) {
            return rebalance(left.without(childName), name, node, right);
        }
        if (comparison > 0) {
            return rebalance(left, name, node, right.without(childName));
        }
        if (left == EMPTY || right == EMPTY) {
            return left == EMPTY ? right : left;
        }
        ChildMap successor = right;
        while (successor.left != EMPTY) {
            successor = successor.left;
        }
        return rebalance(left, successor.name, successor.node, right.without(successor.name));
    }

    /** Joins two subtrees whose heights differ by at most 2, and rotates if necessary. */
    private static ChildMap rebalance(ChildMap left, String name, V2Node node, ChildMap right) {
        if (left.height > right.height + 1) {
            if (left.left.height >= left.right.height) {
                return new ChildMap(
                        left.left,
                        left.name,
                        left.node,
                        new ChildMap(left.right, name, node, right));
            }
            ChildMap pivot = left.right;
            return new ChildMap(
                    new ChildMap(left.left, left.name, left.node, pivot.left),
                    pivot.name,
                    pivot.node,
                    new ChildMap(pivot.right, name, node, right));
        }
        if (right.height > left.height + 1) {
            if (right.right.height >= right.left.height) {
                return new ChildMap(
                        new ChildMap(left, name, node, right.left),
                        right.name,
                        right.node,
                        right.right);
            }
            ChildMap pivot = right.left;
            return new ChildMap(
                    new ChildMap(left, name, node, pivot.left),
                    pivot.name,
                    pivot.node,
                    new ChildMap(pivot.right, right.name, right.node, right.right));
        }
        return new ChildMap(left, name, node, right);
    }

    /**
     * Compares names in UTF-8 byte order, which is code point order and differs from UTF-16 order.
     */
    private static int compare(String a, String b) {
        int length = Math.min(a.length(), b.length());
        for (int i = 0; i < length; i++) {
            char x = a.charAt(i);
            char y = b.charAt(i);
            if (x != y) {
                // A surrogate belongs to a code point that is greater than any single char.
                boolean surrogate = Character.isSurrogate(x);
                return surrogate == Character.isSurrogate(y) ? x - y : surrogate ? 1 : -1;
            }
        }
        return a.length() - b.length();
    }
}
