package io.quorate.proxy.watch;

import io.quorate.api.proto.WatchResponse;

import java.util.List;

/**
 * The events of one upstream response, in the form that all its client watches share.
 *
 * @param header the serialized header field, including its tag
 * @param fragments the events of each response to a client; at least one
 */
record EventBatch(byte[] header, List<EncodedEvents> fragments) {
    /** A member's default fragment size, less room for the other fields. */
    private static final int MAX_FRAGMENT_BYTES = (2 << 20) - 128;

    static EventBatch of(UpstreamWatchResponse response, boolean fragment) {
        return new EventBatch(
                WatchResponse.newBuilder().setHeader(response.header()).build().toByteArray(),
                response.events().split(fragment ? MAX_FRAGMENT_BYTES : Integer.MAX_VALUE));
    }

    /** Returns whether a watch needs only the later events, and therefore its own copy of them. */
    boolean needsCopy(ClientWatch watcher) {
        return watcher.nextRevision > fragments.getFirst().firstRevision();
    }

    /** Queues the events that a watch has not received. */
    void sendTo(ClientWatch watcher) {
        for (int i = 0; i < fragments.size(); i++) {
            EncodedEvents unsentEvents = fragments.get(i).startingAt(watcher.nextRevision);
            if (!unsentEvents.isEmpty()) {
                boolean hasMore = i < fragments.size() - 1;
                watcher.stream.send(
                        SerializedWatchResponse.of(header, watcher.id, hasMore, unsentEvents));
            }
        }
    }
}
