package io.quorate.api.client;

import io.quorate.api.client.rpc.Statuses;
import io.quorate.api.proto.WatchResponse;

/**
 * Thrown if a read or a watch needs a revision that has been compacted. Read the current state, and
 * continue from its revision.
 */
public final class CompactedException extends RequestFailedException {
    private static final long serialVersionUID = 1;

    private final WatchResponse response;

    /** Creates an exception; see {@link #response}. */
    public CompactedException(WatchResponse response) {
        super(Statuses.COMPACTED);
        this.response = response;
    }

    /**
     * Returns the oldest revision at which a watch can start. Only a watch learns it; otherwise 0.
     */
    public long compactRevision() {
        return response.getCompactRevision();
    }

    /** Returns the response that ended the watch, or the default instance for other requests. */
    public WatchResponse response() {
        return response;
    }
}
