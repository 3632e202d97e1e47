package io.quorate.api.client.watch;

import com.google.protobuf.ByteString;

import io.grpc.Status;
import io.quorate.api.client.CompactedException;
import io.quorate.api.client.Keys;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.client.WatchCanceledException;
import io.quorate.api.client.rpc.Statuses;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchProgressRequest;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.WatchResponse;

import java.time.Duration;
import java.util.List;

/** Builds the requests of the Watch RPC, and interprets its cancellations. */
public final class WatchMessages {
    /** Keeps the revision of an idle watch ahead of compactions, so that it can still resume. */
    public static final Duration PROGRESS_PERIOD = Duration.ofSeconds(5);

    public static final WatchRequest PROGRESS_REQUEST =
            WatchRequest.newBuilder()
                    .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                    .build();

    /** A server wraps these errors in the cancel reason of a response. */
    private static final List<String> RETRYABLE_REASONS =
            List.of(
                    Statuses.INVALID_AUTH_TOKEN,
                    Statuses.USER_NAME_EMPTY,
                    Statuses.AUTH_REVISION_OLD,
                    Statuses.TOO_MANY_REQUESTS);

    private WatchMessages() {}

    /** Returns a request for all keys with a prefix; 0 starts after the current revision. */
    public static WatchCreateRequest prefixRequest(ByteString prefix, long startRevision) {
        return WatchCreateRequest.newBuilder()
                .setKey(Keys.prefixStart(prefix))
                .setRangeEnd(Keys.prefixEnd(prefix))
                .setStartRevision(startRevision)
                .build();
    }

    /** Returns the reason for which a response cancels or rejects its watch. */
    public static RequestFailedException failureOf(WatchResponse response) {
        if (response.getCompactRevision() > 0) return new CompactedException(response);
        for (String reason : RETRYABLE_REASONS) {
            if (response.getCancelReason().endsWith(reason)) {
                return new RequestFailedException(
                        Status.FAILED_PRECONDITION.withDescription(reason));
            }
        }
        return new WatchCanceledException(response);
    }
}
