package io.quorate.engine.state.watch;

import io.quorate.engine.state.index.HeapSize;
import io.quorate.engine.state.model.RangeQuery;

/**
 * The parameters of a watch; the equivalent of etcd's {@code WatchCreateRequest}.
 *
 * @param key the first key; empty means the key that consists of one zero byte
 * @param rangeEnd interpreted as in {@link RangeQuery#rangeEnd}
 * @param startRevision the first revision to deliver, which may be in the future; 0 for the next
 *     revision
 * @param noPuts whether to filter out puts
 * @param noDeletes whether to filter out deletions
 * @param prevKv whether to include each event's previous key-value, unless it has been compacted
 * @param progressNotify whether the client wants periodic progress notifications for an idle watch;
 *     implemented by the stream's consumer
 * @param fragment whether the client accepts fragmented responses; implemented by the stream's
 *     consumer
 */
public record WatchQuery(
        byte[] key,
        byte[] rangeEnd,
        long startRevision,
        boolean noPuts,
        boolean noDeletes,
        boolean prevKv,
        boolean progressNotify,
        boolean fragment) {
    private static final byte[] NO_RANGE_END = new byte[0];

    /** Returns a query for all changes to one key from a revision onward. */
    public static WatchQuery key(byte[] key, long startRevision) {
        return range(key, NO_RANGE_END, startRevision);
    }

    /** Returns a query for all changes to a range from a revision onward. */
    public static WatchQuery range(byte[] key, byte[] rangeEnd, long startRevision) {
        return new WatchQuery(key, rangeEnd, startRevision, false, false, false, false, false);
    }

    /** Returns the heap that the key and the range end occupy. */
    long keyBytes() {
        return HeapSize.ofArray(key.length) + HeapSize.ofArray(rangeEnd.length);
    }

    /** Returns whether an event passes the filters. */
    boolean accepts(WatchEvent event) {
        return event.isDelete() ? !noDeletes : !noPuts;
    }
}
