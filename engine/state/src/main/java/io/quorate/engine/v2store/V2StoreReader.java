package io.quorate.engine.v2store;

import io.quorate.engine.v2store.V2Result.Lookup;

import java.util.Optional;
import java.util.OptionalLong;

/** Reads and watches a v2 store. Thread-safe. */
public interface V2StoreReader {
    /** Returns the index of the last event, or 0 if there has been none. */
    long index();

    /**
     * Returns the earliest expiry time in nanoseconds since the epoch, or {@link Long#MAX_VALUE} if
     * no node has a TTL.
     */
    long nextExpiry();

    /** Returns the operation counters since this object was created. */
    V2Statistics statistics();

    /** Returns the number of registered watchers. */
    int watcherCount();

    /** Looks up a node. If it does not exist, the error names the first missing path segment. */
    Lookup get(String path);

    /** Like {@link #get}, but not counted in the statistics. For the server's internal reads. */
    Lookup peek(String path);

    /**
     * Opens a cursor for a reader that may block, and must therefore not keep the result of {@link
     * #get}. The store revokes the cursor if it retains too many deleted or replaced nodes.
     *
     * @return a cursor that the caller must close; empty if the node does not exist
     */
    Optional<V2Cursor> openCursor(String path);

    /**
     * Starts a watch.
     *
     * @param path the path to watch
     * @param recursive whether to include events for descendants
     * @param stream whether to continue after the first event
     * @param sinceIndex the lowest unsigned index to deliver, or 0 for the next event
     * @param listener called when the watcher has a new event or has ended. It runs on the thread
     *     that modifies the store, and must not block
     */
    V2WatchResult watch(
            String path, boolean recursive, boolean stream, long sinceIndex, Runnable listener);

    /**
     * Recomputes the hash of all nodes from memory, in linear time. Equal stores have equal hashes.
     */
    V2StoreHash hash();

    /**
     * Returns the hash of all nodes that was recorded with the event at an index, or empty if that
     * event is not in the history.
     */
    OptionalLong hash(long index);

    /**
     * Returns the heap that the nodes and the event history retain, in bytes, including room for
     * deleting all nodes in one command. It depends only on the content. Takes constant time.
     */
    long memoryBytes();
}
