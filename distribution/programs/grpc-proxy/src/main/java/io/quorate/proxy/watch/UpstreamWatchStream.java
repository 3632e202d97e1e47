package io.quorate.proxy.watch;

import com.google.protobuf.InvalidProtocolBufferException;

import io.grpc.Status;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.WatchCancelRequest;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchProgressRequest;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.proxy.upstream.CallerMetadata;
import io.quorate.proxy.upstream.ReconnectingStream;
import io.quorate.proxy.upstream.Upstream;
import io.quorate.proxy.watch.WatchCoalescer.ProgressRequest;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The watch stream of one caller to the cluster, with all its feeds: what members are asked, and
 * which feed an answer is about. Members answer creations in order; everything else names the
 * watch.
 *
 * <p>Guarded by {@link WatchCoalescer}, but for {@link #parse}.
 */
final class UpstreamWatchStream implements ReconnectingStream.Handler<UpstreamWatchResponse> {
    private static final WatchRequest PROGRESS_REQUEST =
            WatchRequest.newBuilder()
                    .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                    .build();

    /** Answers that may come ahead of the one that is worked on. */
    private static final int PREFETCH = 16;

    /**
     * How often to ask a quiet stream how far it is, in ticks. What a feed has seen must not fall
     * behind the next compaction, or it could not be made again elsewhere.
     */
    private static final int PROGRESS_INTERVAL_TICKS = 5;

    final CallerMetadata caller;
    final Set<UpstreamWatch> upstreamWatches = new LinkedHashSet<>();

    /** The one client that the stream is for, which has to keep up with it; empty for any. */
    private final Optional<ClientWatchStream> slowClient;

    private final WatchCoalescer coalescer;
    private final ReconnectingStream<UpstreamWatchResponse> stream;

    /** Feeds whose creation was asked for and not answered, also such as were closed since. */
    private final ArrayDeque<UpstreamWatch> pendingCreates = new ArrayDeque<>();

    private final Map<Long, UpstreamWatch> watchesById = new HashMap<>();

    /** Answered by the progress that was asked for last. */
    private List<ProgressRequest> inFlightProgressRequests = new ArrayList<>();

    /** Too late for it: another question follows. */
    private final List<ProgressRequest> queuedProgressRequests = new ArrayList<>();

    private boolean progressInFlight;
    private int ticksSinceProgress;
    private boolean idle;

    UpstreamWatchStream(
            WatchCoalescer coalescer,
            Upstream upstream,
            CallerMetadata caller,
            Optional<ClientWatchStream> slowClient) {
        this.coalescer = coalescer;
        this.caller = caller;
        this.slowClient = slowClient;
        this.stream =
                new ReconnectingStream<>(
                        upstream,
                        WatchGrpc.getWatchMethod(),
                        caller,
                        this,
                        coalescer,
                        isPaced() ? 1 : PREFETCH,
                        coalescer.executor());
    }

    // ---- feeds

    /** Creates a feed at the member, from its {@link UpstreamWatch#nextRevision} on. */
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
        pendingCreates.add(watch);
        stream.send(
                WatchRequest.newBuilder()
                        .setCreateRequest(watch.range.toRequest(watch.nextRevision))
                        .build());
    }

    /** Ends a feed that nobody needs any more. */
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

    /** Creates a feed again, from another revision on. */
    void reopen(UpstreamWatch watch) {
        close(watch);
        open(watch);
    }

    // ---- progress

    void enqueueProgressRequest(ProgressRequest request) {
        queuedProgressRequests.add(request);
        requestProgress();
    }

    /** Asks how far the stream is, unless that is on its way already. */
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
            coalescer.advance(watch, header.getRevision());
        }
        List<ProgressRequest> completed = inFlightProgressRequests;
        inFlightProgressRequests = new ArrayList<>();
        completed.forEach(request -> coalescer.onProgressResponse(request, this, header));
        if (!queuedProgressRequests.isEmpty()) {
            requestProgress();
        }
    }

    /** Once a second. A member does not answer while it catches up: it is asked again. */
    void tick() {
        ticksSinceProgress++;
        boolean due = ticksSinceProgress >= PROGRESS_INTERVAL_TICKS;
        if (progressInFlight && ticksSinceProgress > 1 || due && !upstreamWatches.isEmpty()) {
            progressInFlight = false;
            requestProgress();
        }
    }

    /** Whether there was nothing to do at the last tick either. */
    boolean markIdle() {
        boolean wasIdle = idle;
        idle = true;
        return wasIdle;
    }

    void close() {
        stream.close();
    }

    /** Whether it is read only as fast as its client reads. */
    boolean isPaced() {
        return slowClient.isPresent();
    }

    /** The client has read. */
    void resume() {
        stream.resume();
    }

    // ---- what comes of the stream

    @Override
    public boolean needsStream() {
        return !upstreamWatches.isEmpty();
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

    @Override
    public void onDisconnected() {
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
        return slowClient.isPresent() && slowClient.get().checkBackpressure();
    }

    @Override
    public UpstreamWatchResponse parse(byte[] message) throws InvalidProtocolBufferException {
        return UpstreamWatchResponse.parse(coalescer.translate(message));
    }

    @Override
    public void onResponse(UpstreamWatchResponse response) {
        WatchResponse envelope = response.envelope();
        coalescer.observe(response.header());
        if (envelope.getCreated()) {
            onCreated(envelope);
        } else if (envelope.getWatchId() == WatchCoalescer.NO_WATCH_ID) {
            onProgress(response.header());
        } else {
            UpstreamWatch watch = watchesById.get(envelope.getWatchId());
            // Of one that was closed there may still be something on the way.
            if (watch != null) {
                dispatch(watch, response);
            }
        }
    }

    private void onCreated(WatchResponse envelope) {
        UpstreamWatch watch = pendingCreates.remove();
        boolean stillNeeded = upstreamWatches.contains(watch);
        if (envelope.getCanceled()) {
            if (stillNeeded) {
                upstreamWatches.remove(watch);
                coalescer.onCreateRejected(watch, envelope);
            }
        } else if (stillNeeded) {
            watch.id = envelope.getWatchId();
            watchesById.put(watch.id, watch);
            coalescer.onCreated(watch, envelope.getHeader());
        } else {
            requestCancel(envelope.getWatchId());
        }
    }

    private void dispatch(UpstreamWatch watch, UpstreamWatchResponse response) {
        if (response.envelope().getCanceled()) {
            upstreamWatches.remove(watch);
            watchesById.remove(watch.id);
            watch.established = false;
            coalescer.onCanceled(watch, response.envelope());
        } else if (response.events().isEmpty()) {
            coalescer.onProgress(watch, response.header());
        } else {
            coalescer.onEvents(watch, response);
        }
    }
}
