package io.quorate.engine.v2store;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The open cursors of a v2 store. A cursor keeps replaced and deleted nodes in memory, so the
 * oldest cursors are revoked when these nodes exceed a limit. Thread-safe.
 */
final class OpenCursors {

    private static final long MIN_RETAINED_BYTES = 4 << 20;

    /** A large store may retain this fraction of its size, because listing it takes longer. */
    private static final int RETAINED_FRACTION = 8;

    /** The tree nodes that an update replaces with copies, per path segment. */
    private static final int COPIED_BYTES_PER_SEGMENT = 128;

    /** The path at which a cursor started, and the value of {@link #retiredBytes} at that time. */
    private record Start(String path, long retiredBytes) {}

    /** Oldest first. */
    private final Map<V2Cursor, Start> cursors = new LinkedHashMap<>();

    /** The total size of the nodes that have left the tree while a cursor could reach them. */
    private long retiredBytes;

    synchronized V2Cursor open(V2Result.Found start) {
        var cursor = new V2Cursor(start, this::remove);
        cursors.put(cursor, new Start(start.path(), retiredBytes));
        return cursor;
    }

    private synchronized void remove(V2Cursor cursor) {
        cursors.remove(cursor);
    }

    /**
     * Accounts for an event, and revokes the cursors that now retain too much.
     *
     * @param removedBytes the size of the nodes that the event replaced or deleted
     * @param treeBytes the size of the tree after the event
     */
    synchronized void onEvent(V2StoreEvent event, long removedBytes, long treeBytes) {
        if (!isRetained(event)) return;
        long segments = event.path().chars().filter(c -> c == '/').count();
        retiredBytes += removedBytes + segments * COPIED_BYTES_PER_SEGMENT;
        long limit = Math.max(MIN_RETAINED_BYTES, treeBytes / RETAINED_FRACTION);
        for (Iterator<Map.Entry<V2Cursor, Start>> oldestFirst = cursors.entrySet().iterator();
                oldestFirst.hasNext(); ) {
            Map.Entry<V2Cursor, Start> entry = oldestFirst.next();
            if (retiredBytes - entry.getValue().retiredBytes <= limit) return;
            entry.getKey().revoke();
            oldestFirst.remove();
        }
    }

    /** Returns whether a cursor may reach the nodes that an event replaced. */
    private boolean isRetained(V2StoreEvent event) {
        long writtenAt = event.previous() instanceof V2Node.File file ? file.modifiedIndex() : 0;
        for (Map.Entry<V2Cursor, Start> entry : cursors.entrySet()) {
            String start = entry.getValue().path;
            boolean overlaps = event.path().startsWith(start) || start.startsWith(event.path());
            if (overlaps && writtenAt <= entry.getKey().index()) return true;
        }
        return false;
    }

    synchronized void revokeAll() {
        cursors.keySet().forEach(V2Cursor::revoke);
        cursors.clear();
    }
}
