package io.quorate.api.client;

import io.grpc.Status;
import io.quorate.api.proto.WatchResponse;

/** Thrown if the server rejects a watch, because its range is empty or the user may not read it. */
public final class WatchCanceledException extends RequestFailedException {
    private static final long serialVersionUID = 1;

    private final WatchResponse response;

    /** Creates an exception from the response that canceled the watch. */
    public WatchCanceledException(WatchResponse response) {
        super(Status.FAILED_PRECONDITION.withDescription(reason(response)));
        this.response = response;
    }

    private static String reason(WatchResponse response) {
        // The fallback is that of etcd's client.
        return response.getCancelReason().isEmpty()
                ? "etcdserver: mvcc: required revision is a future revision"
                : response.getCancelReason();
    }

    /** Returns the response that canceled the watch. */
    public WatchResponse response() {
        return response;
    }
}
