package io.quorate.engine.state.watch;

/**
 * A message on a {@link WatchStream}. After {@link Events} and {@link Progress}, a watch has all
 * its events up to the message's revision. The other messages have the store revision, as in etcd.
 */
public sealed interface WatchMessage {
    /**
     * A watch was created. This is the first message for the watch.
     *
     * @param revision the current revision; the watch receives all later events from its start
     *     revision onward
     */
    record Created(long watchId, long revision, WatchQuery query) implements WatchMessage {}

    /**
     * A watch could not be created.
     *
     * @param reason the text that clients expect in {@code cancel_reason}
     */
    record Rejected(long revision, String reason) implements WatchMessage {}

    /**
     * The events of one or more complete revisions, in order.
     *
     * @param revision at least that of the last event, and lower than that of the watch's next
     *     event, so a client can resume after it
     * @param events at least one event. They have previous key-values if the query requests them
     */
    record Events(long watchId, long revision, EventCursor events, WatchQuery query)
            implements WatchMessage {}

    /**
     * All events up to and including {@code revision} have been delivered, either for one watch or,
     * with {@link WatchStream#ALL_WATCHES}, for all watches of the stream.
     */
    record Progress(long watchId, long revision) implements WatchMessage {}

    /** A watch was canceled on request. This is the last message for the watch. */
    record Canceled(long watchId, long revision) implements WatchMessage {}

    /**
     * A watch ended because events that it had not received were compacted.
     *
     * @param compactRevision the oldest revision at which a new watch can start
     */
    record Compacted(long watchId, long compactRevision) implements WatchMessage {}

    /** The state machine was closed, or the stream was suspended. The consumer must stop here. */
    record Closed() implements WatchMessage {}
}
