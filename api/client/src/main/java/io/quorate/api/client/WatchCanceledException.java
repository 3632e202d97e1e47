package io.quorate.api.client;

import io.quorate.api.proto.WatchResponse;

/**
 * Thrown if the server cancels a watch because its revision has been compacted, its key range is
 * empty, or the user lacks read permission.
 */
public final class WatchCanceledException extends RuntimeException {
    private static final long serialVersionUID = 1;
    private static final String COMPACTED_MESSAGE =
            "etcdserver: mvcc: required revision has been compacted";

    private final transient WatchResponse response;

    WatchCanceledException(WatchResponse response) {
        super(cancelReason(response));
        this.response = response;
    }

    private static String cancelReason(WatchResponse response) {
        if (!response.getCancelReason().isEmpty()) {
            return response.getCancelReason();
        }
        // The server sends no reason for a compacted revision. Both fallback messages are those of
        // etcd's client.
        return response.getCompactRevision() > 0
                ? COMPACTED_MESSAGE
                : "etcdserver: mvcc: required revision is a future revision";
    }

    /** Returns the response that canceled the watch. */
    public WatchResponse response() {
        return response;
    }

    /**
     * Returns the oldest revision at which a watch can start, or 0 if the cause was not a
     * compaction.
     */
    public long compactRevision() {
        return response.getCompactRevision();
    }
}
