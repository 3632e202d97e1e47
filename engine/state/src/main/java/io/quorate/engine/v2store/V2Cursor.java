package io.quorate.engine.v2store;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.Map;
import java.util.function.Consumer;

/**
 * A depth-first, pre-order cursor over a node and its descendants as of one store index. It starts
 * at that node, and visits siblings in order of their names. It needs memory in proportion to the
 * depth only, and does not recurse. Thread-safe.
 *
 * <p>The cursor exposes no references to children, so closing it releases the whole subtree even
 * while its reader is blocked.
 */
public final class V2Cursor implements AutoCloseable {

    /** The unvisited children of an ancestor of the current node, and the length of its path. */
    private record Level(Iterator<Map.Entry<String, V2Node>> children, int pathLength) {}

    private final long index;
    private final Consumer<V2Cursor> onClose;

    // Guarded by this.
    private final Deque<Level> levels = new ArrayDeque<>();
    private final StringBuilder path;
    private String name = "";
    private V2Node node;
    private boolean revoked;

    /**
     * Creates a cursor for a reader that does not block. It is never revoked and need not be
     * closed.
     */
    public V2Cursor(String path, V2Node node) {
        this(new V2Result.Found(path, node, 0), cursor -> {});
    }

    V2Cursor(V2Result.Found start, Consumer<V2Cursor> onClose) {
        this.index = start.index();
        this.onClose = onClose;
        this.path = new StringBuilder(start.path().equals(V2Path.ROOT) ? "" : start.path());
        this.node = start.node();
    }

    /** Returns the store index whose state the cursor reads. */
    public long index() {
        return index;
    }

    public synchronized String path() {
        return path.isEmpty() ? V2Path.ROOT : path.toString();
    }

    synchronized String name() {
        return name;
    }

    /** Returns the current node without its children. */
    public synchronized V2Node node() {
        return node.withoutChildren();
    }

    /** Returns the distance of the current node from the first one. */
    synchronized int depth() {
        return levels.size();
    }

    /**
     * Moves to the next node.
     *
     * @param descend whether to visit the children of the current node
     * @return false if there is none
     * @throws RevokedException if the cursor has been revoked or closed
     */
    synchronized boolean next(boolean descend) {
        if (revoked) throw new RevokedException();
        if (descend && node instanceof V2Node.Directory directory) {
            levels.addLast(new Level(directory.children().iterator(), path.length()));
        }
        while (!levels.isEmpty() && !levels.getLast().children.hasNext()) levels.removeLast();
        if (levels.isEmpty()) return false;
        Map.Entry<String, V2Node> child = levels.getLast().children.next();
        name = child.getKey();
        node = child.getValue();
        path.setLength(levels.getLast().pathLength);
        path.append('/').append(name);
        return true;
    }

    synchronized void revoke() {
        revoked = true;
        levels.clear();
        node = node.withoutChildren();
    }

    @Override
    public void close() {
        revoke();
        onClose.accept(this);
    }

    /** Thrown if the store has changed so much that the cursor's state was discarded. */
    public static final class RevokedException extends RuntimeException {
        private static final long serialVersionUID = 1;

        RevokedException() {
            super("the v2 directory changed too much while it was being read; retry the request");
        }
    }
}
