package io.quorate.engine.v2store;

import java.util.ArrayDeque;
import java.util.Deque;

/** Receives the nodes of a depth-first traversal. Siblings are visited in order of their names. */
public interface V2NodeVisitor {
    /**
     * Visits a node before its children.
     *
     * @param node the node without its children
     * @return whether to visit its children and then call {@link #leave}
     */
    boolean enter(String path, String name, V2Node node);

    /** Visits a node after its children. */
    void leave(V2Node node);

    /**
     * Visits all descendants of a directory. Does not recurse: clients choose the depth of the
     * tree, and must not be able to overflow the stack.
     */
    default void traverse(String path, V2Node.Directory directory) {
        traverse(new V2Cursor(path, directory));
    }

    /**
     * Visits all descendants of the first node of a cursor that has not moved yet.
     *
     * @throws V2Cursor.RevokedException if the cursor is revoked
     */
    default void traverse(V2Cursor cursor) {
        Deque<V2Node> entered = new ArrayDeque<>();
        boolean descend = true;
        while (cursor.next(descend)) {
            while (!entered.isEmpty() && entered.size() >= cursor.depth()) leave(entered.pop());
            V2Node node = cursor.node();
            descend = enter(cursor.path(), cursor.name(), node);
            if (descend) entered.push(node);
        }
        entered.forEach(this::leave);
    }
}
