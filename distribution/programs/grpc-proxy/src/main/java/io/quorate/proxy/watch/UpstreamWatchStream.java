package io.quorate.proxy.watch;

import com.google.protobuf.InvalidProtocolBufferException;

import io.grpc.CallOptions;
import io.grpc.Status;
import io.quorate.api.common.LogFields;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.WatchCancelRequest;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchProgressRequest;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.proxy.upstream.CallerMetadata;
import io.quorate.proxy.upstream.ReconnectingStream;
import io.quorate.proxy.upstream.ResponseMemory;
import io.quorate.proxy.upstream.Upstream;
import io.quorate.proxy.watch.WatchCoalescer.ProgressRequest;

import java.lang.System.Logger.Level;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * An upstream watch stream for one set of credentials. Sends create, cancel and progress requests,
 * and routes responses to its {@link UpstreamWatch}s. Members acknowledge creations in request
 * order; all other responses carry a watch ID.
 *
 * <p>Guarded by {@link WatchCoalescer}, except for {@link #parse} and {@link #callOptions}.
 */
final class UpstreamWatchStream implements ReconnectingStream.Handler<UpstreamWatchResponse> {
    private static final System.Logger LOG = System.getLogger("io.quorate.proxy");

    private static final WatchRequest PROGRESS_REQUEST =
            WatchRequest.newBuilder()
                    .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                    .build();

    /** Number of responses that may be received ahead of the one being processed. */
    private static final int PREFETCH = 16;

    /**
     * Interval of progress requests, in ticks. They keep the resume revision of an idle watch ahead
     * of compaction, so that the watch can be recreated on another member.
     */
    private static final int PROGRESS_INTERVAL_TICKS = 5;

    /** Further progress requests are ignored, as a member ignores them while watches catch up. */
    private static final int MAX_PROGRESS_REQUESTS = 1 << 16;

    /** Every member accepts a message of this size, whatever its {@code --max-request-bytes}. */
    private static final int ALWAYS_ACCEPTED_BYTES = 500 << 10;

    /** A response is held as received, as events, and without its namespace or as fragments. */
    private static final int RESPONSE_COPIES = 3;

    final CallerMetadata caller;
    final Set<UpstreamWatch> upstreamWatches = new LinkedHashSet<>();

    /**
     * The lagging client that this stream is dedicated to and whose read rate it follows, or empty
     * for a shared stream.
     */
    private final Optional<ClientWatchStream> laggingClient;

    private final WatchCoalescer coalescer;
    private final ResponseMemory responseMemory;
    private final ReconnectingStream<UpstreamWatchResponse> stream;

    /** Watches whose creation is not acknowledged yet, including those that were closed since. */
    private final ArrayDeque<UpstreamWatch> pendingCreates = new ArrayDeque<>();

    private final Map<Long, UpstreamWatch> watchesById = new HashMap<>();

    /** Client progress requests that the upstream request in flight will complete. */
    private List<ProgressRequest> inFlightProgressRequests = new ArrayList<>();

    /**
     * Client progress requests that arrived after the upstream request in flight was sent, and
     * therefore need a new upstream request.
     */
    private final List<ProgressRequest> queuedProgressRequests = new ArrayList<>();

    private boolean progressInFlight;
    private int ticksSinceProgress;
    private boolean idle;

    UpstreamWatchStream(
            WatchCoalescer coalescer,
            Upstream upstream,
            CallerMetadata caller,
            Optional<ClientWatchStream> laggingClient) {
        this.coalescer = coalescer;
        this.responseMemory = upstream.responseMemory();
        this.caller = caller;
        this.laggingClient = laggingClient;
        this.stream =
                new ReconnectingStream<>(
                        upstream,
                        WatchGrpc.getWatchMethod(),
                        caller,
                        this,
                        coalescer,
                        isCatchUpStream() ? 1 : PREFETCH,
                        coalescer.executor());
    }

    // ---- watches

    /** Creates an upstream watch that starts at its {@link UpstreamWatch#nextRevision}. */
    void open(UpstreamWatch watch) {
        watch.stream = this;
        upstreamWatches.add(watch);
        idle = false;
        if (stream.isConnected()) {
            requestCreation(watch);
        } else {
            stream.connectIfNeeded();
        }
    }

    private void requestCreation(UpstreamWatch watch) {
        watch.creation = new CompletableFuture<>();
        pendingCreates.add(watch);
        stream.send(
                WatchRequest.newBuilder()
                        .setCreateRequest(watch.key.toRequest(watch.nextRevision))
                        .build());
    }

    /** Cancels an upstream watch that is no longer needed. */
    void close(UpstreamWatch watch) {
        upstreamWatches.remove(watch);
        if (watch.established) {
            watch.established = false;
            requestCancel(watch.id);
        }
    }

    private void requestCancel(long id) {
        watchesById.remove(id);
        stream.send(
                WatchRequest.newBuilder()
                        .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
                        .build());
    }

    /** Recreates an upstream watch after its start revision has changed. */
    void reopen(UpstreamWatch watch) {
        close(watch);
        open(watch);
    }

    // ---- progress

    void enqueueProgressRequest(ProgressRequest request) {
        if (queuedProgressRequests.size() + inFlightProgressRequests.size()
                < MAX_PROGRESS_REQUESTS) {
            queuedProgressRequests.add(request);
        }
        requestProgress();
    }

    /** Sends a progress request unless one is already in flight. */
    void requestProgress() {
        if (!progressInFlight && stream.isConnected()) {
            progressInFlight = true;
            ticksSinceProgress = 0;
            inFlightProgressRequests.addAll(queuedProgressRequests);
            queuedProgressRequests.clear();
            stream.send(PROGRESS_REQUEST);
        }
    }

    private void onProgress(ResponseHeader header) {
        progressInFlight = false;
        for (UpstreamWatch watch : List.copyOf(watchesById.values())) {
            coalescer.advanceRevision(watch, header.getRevision());
        }
        List<ProgressRequest> completedRequests = inFlightProgressRequests;
        inFlightProgressRequests = new ArrayList<>();
        completedRequests.forEach(request -> coalescer.onProgressResponse(request, this, header));
        if (!queuedProgressRequests.isEmpty()) {
            requestProgress();
        }
    }

    /**
     * Runs once per second. Repeats a pending progress request, because a member ignores it while
     * watches are catching up.
     */
    void tick() {
        // A request retains the call of its client, and needs no response without a watch.
        queuedProgressRequests.removeIf(request -> request.clientStream().watchers.isEmpty());
        inFlightProgressRequests.removeIf(request -> request.clientStream().watchers.isEmpty());
        ticksSinceProgress++;
        boolean isProgressDue = ticksSinceProgress >= PROGRESS_INTERVAL_TICKS;
        if (progressInFlight && ticksSinceProgress > 1
                || isProgressDue && !upstreamWatches.isEmpty()) {
            progressInFlight = false;
            requestProgress();
        }
    }

    /** Marks the stream as idle, and returns whether it was already idle at the previous tick. */
    boolean markIdle() {
        boolean wasIdle = idle;
        idle = true;
        return wasIdle;
    }

    void close() {
        stream.close();
        pendingCreates.forEach(watch -> watch.creation.complete(null));
    }

    /**
     * Returns whether the stream is dedicated to a lagging client, and so is read only as fast as
     * that client reads.
     */
    boolean isCatchUpStream() {
        return laggingClient.isPresent();
    }

    /** Resumes reading after the client has drained its queue. */
    void resume() {
        stream.resume();
    }

    // ---- upstream callbacks

    @Override
    public boolean needsStream() {
        return !upstreamWatches.isEmpty();
    }

    @Override
    public CallOptions callOptions() {
        return responseMemory.streamOptions(
                RESPONSE_COPIES, isCatchUpStream() ? WatchMemory.CATCH_UP_STREAM_BYTES : 0);
    }

    @Override
    public void onConnected() {
        upstreamWatches.forEach(this::requestCreation);
        queuedProgressRequests.addAll(inFlightProgressRequests);
        inFlightProgressRequests.clear();
        if (!queuedProgressRequests.isEmpty()) {
            requestProgress();
        }
    }

    /** Rejects the largest pending watch, which would otherwise break every new connection. */
    @Override
    public void onRequestTooLarge(String reason) {
        pendingCreates.stream()
                .filter(watch -> watch.key.template().getSerializedSize() > ALWAYS_ACCEPTED_BYTES)
                .max(Comparator.comparingInt(watch -> watch.key.template().getSerializedSize()))
                .ifPresent(watch -> {
                    if (upstreamWatches.remove(watch)) {
                        coalescer.onCreateRejected(watch, coalescer.rejection(reason));
                    }
                });
    }

    /**
     * Cancels the response's watch. If that is unknown, the next connection repeats the response.
     */
    @Override
    public void onResponseTooLarge(byte[] head, String reason) {
        OptionalLong id = UpstreamWatchResponse.watchIdOf(head);
        UpstreamWatch watch = id.isPresent() ? watchesById.get(id.getAsLong()) : null;
        if (watch == null) return;
        String message =
                reason
                        + ": the gRPC proxy cannot forward these events; watch fewer keys or omit"
                        + " prev_kv, connect to a member, or raise the proxy's memory limit or"
                        + " --max-recv-bytes";
        LOG.log(Level.WARNING, "canceling watch", LogFields.of("error", message));
        onCanceled(watch, coalescer.rejection(message).toBuilder().clearCreated().build());
    }

    @Override
    public void onDisconnected() {
        pendingCreates.forEach(watch -> watch.creation.complete(null));
        pendingCreates.clear();
        watchesById.clear();
        progressInFlight = false;
        coalescer.onDisconnected(this);
    }

    @Override
    public void onRejected(Status status) {
        coalescer.onRejected(this, status);
    }

    @Override
    public boolean shouldPause() {
        return laggingClient.isPresent() && laggingClient.get().checkBackpressure();
    }

    @Override
    public UpstreamWatchResponse parse(byte[] message) throws InvalidProtocolBufferException {
        return UpstreamWatchResponse.parse(coalescer.stripNamespace(message));
    }

    @Override
    public void onResponse(UpstreamWatchResponse response) {
        WatchResponse envelope = response.envelope();
        coalescer.updateLatestHeader(response.header());
        if (envelope.getCreated()) {
            onCreated(envelope);
        } else if (envelope.getWatchId() == WatchCoalescer.NO_WATCH_ID) {
            onProgress(response.header());
        } else {
            UpstreamWatch watch = watchesById.get(envelope.getWatchId());
            // Responses for a canceled watch may still arrive.
            if (watch != null) {
                dispatch(watch, response);
            }
        }
    }

    private void onCreated(WatchResponse envelope) {
        UpstreamWatch watch = pendingCreates.remove();
        watch.creation.complete(null);
        boolean stillNeeded = upstreamWatches.contains(watch);
        if (envelope.getCanceled()) {
            if (stillNeeded) {
                upstreamWatches.remove(watch);
                coalescer.onCreateRejected(watch, envelope);
            }
        } else if (stillNeeded) {
            watch.id = envelope.getWatchId();
            watchesById.put(watch.id, watch);
            coalescer.onCreated(watch, envelope);
        } else {
            requestCancel(envelope.getWatchId());
        }
    }

    private void onCanceled(UpstreamWatch watch, WatchResponse response) {
        upstreamWatches.remove(watch);
        watchesById.remove(watch.id);
        watch.established = false;
        coalescer.onCanceled(watch, response);
    }

    private void dispatch(UpstreamWatch watch, UpstreamWatchResponse response) {
        if (response.envelope().getCanceled()) {
            onCanceled(watch, response.envelope());
        } else if (response.events().isEmpty()) {
            coalescer.onProgress(watch, response.header());
        } else {
            coalescer.onEvents(watch, response);
        }
    }
}
