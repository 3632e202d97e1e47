package io.quorate.engine.state.watch;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Objects;

/**
 * The events of the most recent revisions, kept on the heap. The history holds all uncommitted
 * revisions, which are not available in order anywhere else, and the latest committed ones, so that
 * a slightly lagging watcher need not read the store.
 *
 * <p>The history is a singly linked list that the apply thread appends to and trims. Any thread may
 * traverse it from {@link #oldest()}, but the traversal ends early if the list is trimmed
 * concurrently. Evicted nodes are unlinked, because a dead node in the old generation would keep
 * all its successors alive in every young collection.
 */
public final class EventHistory {
    /** How far {@link #retainAfter} may extend the size limit. */
    static final long MAX_RETAINED_BYTES = 4 << 20;

    /** Size limit for the events of committed revisions. */
    private final long maxCommittedBytes;

    private volatile Node oldest;
    private volatile Node newest;
    private long retainAfterRevision = Long.MAX_VALUE; // guarded by this
    private long bytes;

    /**
     * Creates an empty history.
     *
     * @param revision the last revision that is in the store
     */
    public EventHistory(long revision, long maxCommittedBytes) {
        this.maxCommittedBytes = maxCommittedBytes;
        oldest = newest = new Node(revision, List.of());
    }

    /** Appends the events of the next revision, in the order of their sub revisions. */
    public void append(long revision, List<WatchEvent> events) {
        Node node = new Node(revision, events);
        bytes += node.bytes;
        newest.next = node;
        newest = node;
    }

    /**
     * Empties the history, after a snapshot install or a revision whose events are too many to
     * keep. A thread that is traversing the old list reaches its end, and continues in the store.
     *
     * @param revision the last revision, which is in the store with all earlier ones
     */
    public void reset(long revision) {
        bytes = 0;
        oldest = newest = new Node(revision, List.of());
    }

    /**
     * Signals that all appended revisions are in the store, and trims the list to its size limit.
     */
    public synchronized void onCommitted() {
        while (bytes > maxCommittedBytes
                && oldest.next != null
                && (oldest.revision < retainAfterRevision
                        || bytes - maxCommittedBytes > MAX_RETAINED_BYTES)) {
            Node evictedNode = oldest;
            oldest = Objects.requireNonNull(evictedNode.next);
            bytes -= oldest.bytes;
            evictedNode.next = null;
        }
    }

    /**
     * Prevents the revisions after {@code revision} from being trimmed, until the next call or
     * until they exceed {@link #MAX_RETAINED_BYTES}. Pass {@link Long#MAX_VALUE} to lift the
     * restriction. May be called from any thread, but there is only one such restriction at a time.
     */
    synchronized void retainAfter(long revision) {
        retainAfterRevision = revision;
    }

    /** Returns the head of the list. Its revision and all earlier ones are in the store. */
    Node oldest() {
        return oldest;
    }

    /** Returns the node of the last appended revision, which may not be published yet. */
    Node newest() {
        return newest;
    }

    /** The events of one revision. */
    static final class Node {
        final long revision;
        final List<WatchEvent> events;
        final long bytes;

        /** Null for the last node and for evicted nodes. */
        volatile @Nullable Node next;

        Node(long revision, List<WatchEvent> events) {
            this.revision = revision;
            this.events = events;
            long totalBytes = 64;
            for (WatchEvent event : events) totalBytes += event.bytes();
            bytes = totalBytes;
        }
    }
}
