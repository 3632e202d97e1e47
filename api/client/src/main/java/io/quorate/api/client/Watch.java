package io.quorate.api.client;

import static io.quorate.api.client.rpc.ClientPolicy.Rule.GUARDS_WATCHES;
import static io.quorate.api.client.rpc.ClientPolicy.Rule.LEAVES_BAD_MEMBERS;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.call.Futures;
import io.quorate.api.client.call.History;
import io.quorate.api.client.call.RpcStream;
import io.quorate.api.client.call.StreamOpener;
import io.quorate.api.client.rpc.RetryPolicy;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.client.watch.WatchMessages;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.WatchResponse;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A watch on a key range. If its member fails, freezes or loses the leader, the watch resumes on
 * another member at the revision after the last one delivered. Events are neither lost nor
 * repeated, and the events of one revision are never split across responses. While no member is
 * available, the watch waits.
 *
 * <p>Each watch has its own gRPC stream. A watch that is not read buffers a bounded number of bytes
 * and applies backpressure to the server, without affecting other watches.
 *
 * <p>One thread at a time may call {@link #next}; any thread may call {@link #close} and {@link
 * #requestProgress}. There is no background thread: {@code next} detects a lost connection and
 * resumes the watch.
 */
public final class Watch implements AutoCloseable {
    /** The watch ID of the response to {@link #requestProgress}. */
    private static final long ALL_WATCHES = -1;

    private final RpcClient rpc;
    private final WatchCreateRequest request;
    private final AtomicBoolean progressRequested = new AtomicBoolean();
    private final History history;

    private final StreamOpener<WatchRequest, WatchResponse> opener;
    private volatile RpcStream<WatchRequest, WatchResponse> stream;

    /** The revision to resume from; 0 until the server has reported its current revision. */
    private volatile long nextRevision;

    private Optional<WatchResponse.Builder> partialResponse = Optional.empty();

    /**
     * Opens the watch and blocks until the server has confirmed it.
     *
     * @param policy applies until then; afterwards, the watch is always persistent
     */
    Watch(RpcClient rpc, WatchCreateRequest request, RetryPolicy policy) {
        this(rpc, request, policy, new History());
    }

    /** Opens a watch that continues an earlier read. */
    Watch(RpcClient rpc, WatchCreateRequest request, RetryPolicy policy, History history) {
        this.history = history;
        this.rpc = rpc;
        this.request = request.toBuilder().clearWatchId().build();
        this.opener = new StreamOpener<>(rpc, WatchGrpc.getWatchMethod(), true, null);
        this.nextRevision = request.getStartRevision();
        this.stream = create(policy);
    }

    /**
     * Blocks until the next response arrives. A response contains either events or, if requested, a
     * progress notification: no events, and a header revision up to which all events have been
     * delivered. Any exception ends the watch.
     *
     * @return the response, or empty once the watch has ended
     * @throws CompactedException if events that the watch has not delivered were compacted
     * @throws HistoryChangedException if the cluster was replaced, or its revision has gone back
     * @throws RequestFailedException for other failures; CANCELLED after an interrupt, or if the
     *     client is closed
     */
    public Optional<WatchResponse> next() {
        try {
            Optional<WatchResponse> response = Optional.empty();
            while (response.isEmpty() && !opener.isClosed()) response = process(receive());
            return response;
        } catch (StatusRuntimeException e) {
            if (opener.isClosed()) return Optional.empty();
            close();
            throw e;
        }
    }

    /**
     * Requests a progress notification from the server. Has no effect while the watch is
     * reconnecting or catching up. Several pending requests may share one notification.
     */
    public void requestProgress() {
        progressRequested.set(true);
        stream.send(WatchMessages.PROGRESS_REQUEST);
    }

    /** Returns the lowest revision that the next event can have. */
    public long nextRevision() {
        return nextRevision;
    }

    private WatchResponse receive() {
        while (true) {
            try {
                return receive(stream);
            } catch (StatusRuntimeException e) {
                opener.backOff(e, RetryPolicy.PERSISTENT);
                partialResponse = Optional.empty();
                stream = create(RetryPolicy.PERSISTENT);
            }
        }
    }

    private WatchResponse receive(RpcStream<WatchRequest, WatchResponse> source) {
        WatchResponse response =
                source.next()
                        .orElseThrow(() ->
                                new RequestFailedException(
                                        Status.UNAVAILABLE.withDescription(
                                                "the server ended the watch")));
        if (rpc.follows(GUARDS_WATCHES)) history.observe(response.getHeader());
        if (!response.getCanceled()) return response;
        RequestFailedException failure = WatchMessages.failureOf(response);
        if (failure instanceof CompactedException) throw failure;
        if (!isRetryable(failure.getStatus())) throw new WatchCanceledException(response);
        source.reportFailure(failure.getStatus());
        throw failure;
    }

    /** Like etcd's, Quorate's tools report an overloaded member. */
    private boolean isRetryable(Status status) {
        return rpc.isRetryable(
                status,
                rpc.follows(LEAVES_BAD_MEMBERS) ? RetryPolicy.PERSISTENT : RetryPolicy.READ);
    }

    /** Opens streams until the server has created the watch on one. */
    private RpcStream<WatchRequest, WatchResponse> create(RetryPolicy policy) {
        var create = request.toBuilder().setStartRevision(nextRevision);
        while (true) {
            try {
                var opened = opener.open();
                opened.send(WatchRequest.newBuilder().setCreateRequest(create).build());
                ResponseHeader header = receive(opened).getHeader();
                if (rpc.follows(GUARDS_WATCHES)) {
                    Futures.await(history.verify(header, rpc, request.getKey()));
                }
                if (nextRevision == 0) nextRevision = header.getRevision() + 1;
                if (rpc.follows(GUARDS_WATCHES)) {
                    opened.whileIdle(
                            WatchMessages.PROGRESS_PERIOD,
                            () -> opened.send(WatchMessages.PROGRESS_REQUEST));
                }
                return opened;
            } catch (StatusRuntimeException e) {
                opener.backOff(e, policy);
            }
        }
    }

    /**
     * Updates the resume revision and reassembles fragments. Returns empty if there is nothing to
     * deliver.
     */
    private Optional<WatchResponse> process(WatchResponse response) {
        if (response.getEventsCount() == 0) {
            // A progress notification: all events up to this revision have been sent.
            nextRevision = Math.max(nextRevision, response.getHeader().getRevision() + 1);
            boolean isWanted =
                    response.getWatchId() != ALL_WATCHES
                            ? request.getProgressNotify()
                            : !rpc.follows(GUARDS_WATCHES) || progressRequested.getAndSet(false);
            return isWanted ? Optional.of(response) : Optional.empty();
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

    /** Cancels the watch. A blocked {@link #next} returns empty. Idempotent. */
    @Override
    public void close() {
        opener.close();
    }
}
