package io.quorate.api.client;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchProgressRequest;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.WatchResponse;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;

/**
 * A watch on a key range. If the connection is lost, the watch resumes on another member at the
 * revision after the last one delivered, so events are neither lost nor duplicated. The events of
 * one revision are never split across responses.
 *
 * <p>Each watch has its own gRPC stream. A watch that is not read buffers a bounded number of bytes
 * and applies backpressure to the server, without affecting other watches.
 *
 * <p>One thread at a time may call {@link #next}; any thread may call {@link #close} and {@link
 * #requestProgress}. There is no background thread: {@code next} detects a lost connection and
 * resumes the watch.
 *
 * <pre>
 *   (open) --created--> running --events, progress--> running
 *      ^                   |
 *      +--- back off ------+ connection lost            running --canceled--> ended
 * </pre>
 */
public final class Watch implements AutoCloseable {
    private static final String NO_LEADER = "etcdserver: no leader";

    private final Client client;
    private final WatchCreateRequest request;

    /** The revision to resume from; 0 until the server has reported its current revision. */
    private long nextRevision;

    private long watchId;
    private Optional<WatchResponse.Builder> partialResponse = Optional.empty();
    private boolean tokenRenewed;
    private boolean ended;

    // Guarded by this.
    private @Nullable BidiStream<WatchRequest, WatchResponse> stream;

    private boolean closed;

    /** Opens the watch and blocks until the server has confirmed it. */
    Watch(Client client, WatchCreateRequest request) {
        this.client = client;
        this.request = request;
        this.nextRevision = request.getStartRevision();
        while (!tryOpenStream()) {
            // The auth token was rejected, so the next attempt obtains a new one.
        }
    }

    /**
     * Blocks until the next response arrives. A response contains either events or, if requested, a
     * progress notification: no events, and a header revision up to which all events have been
     * delivered.
     *
     * @return the response, or empty after {@link #close}
     * @throws WatchCanceledException once, if the server cancels the watch
     * @throws StatusRuntimeException if the watch cannot be resumed; CANCELLED after an interrupt
     */
    public Optional<WatchResponse> next() {
        for (int consecutiveFailures = 0; !ended; ) {
            Optional<WatchResponse> response;
            try {
                response = currentStream().next();
                consecutiveFailures = 0;
            } catch (StatusRuntimeException e) {
                if (isClosed()) {
                    break;
                }
                resume(e, consecutiveFailures++);
                continue;
            }
            if (response.isEmpty()) {
                resume(Status.UNAVAILABLE.asRuntimeException(), consecutiveFailures++);
                continue;
            }
            Optional<WatchResponse> completeResponse = processResponse(response.get());
            if (completeResponse.isPresent()) {
                return completeResponse;
            }
        }
        return Optional.empty();
    }

    /**
     * Requests a progress notification from the server. Has no effect while the watch is
     * reconnecting.
     */
    public void requestProgress() {
        currentStream()
                .send(
                        WatchRequest.newBuilder()
                                .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                                .build());
    }

    /** Returns the lowest revision that the next event can have, or 0 if it is not known yet. */
    public long nextRevision() {
        return nextRevision;
    }

    /**
     * Updates the resume revision and reassembles fragments. Returns empty if there is nothing to
     * deliver yet.
     */
    private Optional<WatchResponse> processResponse(WatchResponse response) {
        if (response.getCanceled()) {
            ended = true;
            close();
            throw new WatchCanceledException(response);
        }
        if (response.getCreated()
                || response.getWatchId() != watchId && response.getWatchId() != -1) {
            return Optional.empty();
        }
        if (response.getEventsCount() == 0) {
            // A progress notification: all events up to this revision have been sent.
            nextRevision = Math.max(nextRevision, response.getHeader().getRevision() + 1);
            return Optional.of(response);
        }
        WatchResponse completeResponse = response;
        if (response.getFragment() || partialResponse.isPresent()) {
            WatchResponse.Builder mergedResponse =
                    partialResponse.orElseGet(() -> response.toBuilder().clearEvents());
            mergedResponse.addAllEvents(response.getEventsList());
            if (response.getFragment()) {
                partialResponse = Optional.of(mergedResponse);
                return Optional.empty();
            }
            partialResponse = Optional.empty();
            completeResponse = mergedResponse.clearFragment().build();
        }
        // Uses the last event's revision, because a catch-up batch may end before the header's
        // revision.
        nextRevision =
                completeResponse
                                .getEvents(completeResponse.getEventsCount() - 1)
                                .getKv()
                                .getModRevision()
                        + 1;
        return Optional.of(completeResponse);
    }

    private void resume(StatusRuntimeException failure, int consecutiveFailures) {
        throwUnlessRetryable(failure);
        partialResponse = Optional.empty();
        for (int attempt = consecutiveFailures; ; attempt++) {
            if (attempt > 0) {
                backOff();
            }
            if (isClosed()) {
                return;
            }
            try {
                if (tryOpenStream()) {
                    return;
                }
            } catch (StatusRuntimeException e) {
                throwUnlessRetryable(e);
            }
        }
    }

    /**
     * Rethrows the failure unless reconnecting may resolve it. The rules are those of etcd's
     * client.
     */
    private void throwUnlessRetryable(StatusRuntimeException failure) {
        Status.Code code = failure.getStatus().getCode();
        boolean retryable = code == Status.Code.UNAVAILABLE || code == Status.Code.INTERNAL;
        boolean noLeader =
                client.config().requireLeader()
                        && NO_LEADER.equals(failure.getStatus().getDescription());
        if (!retryable || noLeader || client.connections().isClosed()) {
            ended = true;
            close();
            throw failure;
        }
    }

    private void backOff() {
        long meanMillis = Math.max(1, client.config().retryBackoff().toMillis());
        long delayMillis =
                Math.max(
                        1,
                        meanMillis
                                + ThreadLocalRandom.current()
                                        .nextLong(-meanMillis / 4, meanMillis));
        synchronized (this) {
            try {
                if (!closed) {
                    wait(delayMillis);
                }
            } catch (InterruptedException e) {
                closed = true;
                ended = true;
                Thread.currentThread().interrupt();
                throw Status.CANCELLED
                        .withDescription("interrupted")
                        .withCause(e)
                        .asRuntimeException();
            }
        }
    }

    /**
     * Opens a stream and blocks until the server has created the watch on it.
     *
     * @return false if the auth token was rejected and the caller should retry
     */
    private boolean tryOpenStream() {
        var newStream = client.open(WatchGrpc.getWatchMethod(), Duration.ZERO);
        synchronized (this) {
            stream = newStream;
            if (closed) {
                newStream.close();
                return true;
            }
        }
        newStream.send(
                WatchRequest.newBuilder()
                        .setCreateRequest(request.toBuilder().setStartRevision(nextRevision))
                        .build());
        WatchResponse createResponse =
                newStream
                        .next()
                        .orElseThrow(() ->
                                Status.UNAVAILABLE
                                        .withDescription("the watch was not created")
                                        .asRuntimeException());
        if (createResponse.getCanceled()) {
            newStream.close();
            if (!tokenRenewed && isTokenRejected(createResponse.getCancelReason())) {
                tokenRenewed = true;
                client.invalidateToken();
                return false;
            }
            ended = true;
            throw new WatchCanceledException(createResponse);
        }
        tokenRenewed = false;
        watchId = createResponse.getWatchId();
        if (nextRevision == 0) {
            nextRevision = createResponse.getHeader().getRevision() + 1;
        }
        return true;
    }

    private boolean isTokenRejected(String reason) {
        return client.config().credentials().isPresent()
                && (reason.endsWith(Client.INVALID_AUTH_TOKEN)
                        || reason.endsWith(RetryingUnaryCall.AUTH_REVISION_OLD));
    }

    private synchronized BidiStream<WatchRequest, WatchResponse> currentStream() {
        return Objects.requireNonNull(stream);
    }

    private synchronized boolean isClosed() {
        return closed;
    }

    /** Cancels the watch. A blocked {@link #next} returns empty. Idempotent. */
    @Override
    public void close() {
        BidiStream<WatchRequest, WatchResponse> currentStream;
        synchronized (this) {
            closed = true;
            currentStream = stream;
            notifyAll();
        }
        if (currentStream != null) {
            currentStream.close();
        }
    }
}
