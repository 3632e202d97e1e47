package io.quorate.proxy.watch;

import static java.util.Objects.requireNonNull;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.quorate.api.common.ProgressPause;
import io.quorate.api.http.grpc.server.CoalescingTask;
import io.quorate.api.http.http2.SendBatch;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.proxy.upstream.CallerMetadata;
import io.quorate.proxy.upstream.ProxyFailures;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * The watch stream of one client. Requests are processed one at a time, so that creations are
 * acknowledged in request order, which clients rely on. Responses are queued.
 *
 * <p>The watch state is guarded by {@link WatchCoalescer}, which calls all methods except the gRPC
 * callbacks. Only the send task writes to the client, on one thread at a time.
 */
final class ClientWatchStream extends ServerCall.Listener<WatchRequest> {
    final CallerMetadata caller;
    final Map<Long, ClientWatch> watchers = new HashMap<>();

    /** Watches that are suspended until the client has drained its queue. */
    final Set<ClientWatch> laggingWatchers = new HashSet<>();

    /** The watch whose creation is not acknowledged yet, or null. */
    @Nullable ClientWatch pendingCreate;

    final ProgressPause progressPause = new ProgressPause();

    /** Whether a progress request has to be repeated because of {@link #progressPause}. */
    boolean progressPostponed;

    private long nextWatchId;
    private long lastProgressRevision;

    private final WatchCoalescer coalescer;
    private final ServerCall<WatchRequest, SerializedWatchResponse> call;
    private final WatchResponseQueue queue = new WatchResponseQueue();
    private final CoalescingTask sendTask;
    private volatile boolean readyForRequest;
    private volatile boolean catchUpNeeded;
    private volatile boolean ended;

    /** The status with which to close the stream, or null while it is open. */
    private volatile @Nullable Status closeStatus;

    /** The status with which to close the stream once the queue is empty, if any. */
    private volatile @Nullable Status drainedStatus;

    // Accessed only by send().
    private boolean headersSent;
    private boolean closed;

    ClientWatchStream(
            WatchCoalescer coalescer,
            ServerCall<WatchRequest, SerializedWatchResponse> call,
            CallerMetadata caller) {
        this.coalescer = coalescer;
        this.call = call;
        this.caller = caller;
        this.sendTask =
                new CoalescingTask(
                        coalescer.executor(),
                        this::send,
                        failure -> close(ProxyFailures.toStatus(failure)));
        call.request(1);
    }

    // ---- gRPC callbacks

    @Override
    public void onMessage(WatchRequest request) {
        switch (request.getRequestUnionCase()) {
            // Waits, because a request is charged only until this callback returns.
            case CREATE_REQUEST -> coalescer.createWatch(this, request.getCreateRequest()).join();
            case CANCEL_REQUEST -> {
                coalescer.cancelWatch(this, request.getCancelRequest().getWatchId());
                scheduleNextRead();
            }
            case PROGRESS_REQUEST -> {
                coalescer.requestProgress(this);
                scheduleNextRead();
            }
            // Like a member, ignore unknown request types.
            case REQUESTUNION_NOT_SET -> scheduleNextRead();
        }
    }

    @Override
    public void onReady() {
        sendTask.schedule();
    }

    @Override
    public void onCancel() {
        coalescer.close(this);
    }

    @Override
    public void onComplete() {
        coalescer.close(this);
    }

    // ---- called by the coalescer

    /** Acknowledges the pending creation, and assigns a watch ID unless the client chose one. */
    void onCreated(WatchResponse response) {
        ClientWatch watcher = requireNonNull(pendingCreate);
        pendingCreate = null;
        if (watcher.id == 0) {
            while (watchers.containsKey(nextWatchId)) {
                nextWatchId++;
            }
            watcher.id = nextWatchId++;
        }
        watchers.put(watcher.id, watcher);
        send(response.toBuilder().setWatchId(watcher.id).build());
        scheduleNextRead();
    }

    /** Rejects the pending creation with the given response. */
    void onCreateRejected(WatchResponse response) {
        pendingCreate = null;
        send(response);
        scheduleNextRead();
    }

    /**
     * Notifies the client that all its watches have reached the header's revision, unless a later
     * revision was already reported.
     */
    void sendProgress(ResponseHeader header) {
        if (header.getRevision() >= lastProgressRevision) {
            lastProgressRevision = header.getRevision();
            send(
                    WatchResponse.newBuilder()
                            .setHeader(header)
                            .setWatchId(WatchCoalescer.NO_WATCH_ID)
                            .build());
        }
    }

    boolean hasCapacity() {
        return queue.hasCapacity();
    }

    /**
     * Suspends a watch until the client has drained its queue, at which point {@link
     * WatchCoalescer#catchUp} is called.
     */
    void markLagging(ClientWatch watcher) {
        laggingWatchers.add(watcher);
        scheduleCatchUp();
    }

    /**
     * Returns whether the queue is full. If so, {@link WatchCoalescer#catchUp} is called once the
     * client has drained it.
     */
    boolean checkBackpressure() {
        if (hasCapacity()) {
            return false;
        }
        scheduleCatchUp();
        return true;
    }

    /** Calls {@link WatchCoalescer#catchUp} once the client has drained its queue. */
    void scheduleCatchUp() {
        catchUpNeeded = true;
        sendTask.schedule();
    }

    void send(WatchResponse response) {
        send(SerializedWatchResponse.of(response));
    }

    void send(SerializedWatchResponse response) {
        coalescer.memory.retainEvents(response.events());
        queue.add(response);
        sendTask.schedule();
    }

    /** Closes the stream and discards queued responses. The first status wins. */
    void close(Status status) {
        if (closeStatus == null) {
            closeStatus = status;
        }
        sendTask.schedule();
    }

    /** Closes the stream after the queued responses have been sent. */
    void closeWhenDrained(Status status) {
        drainedStatus = status;
        sendTask.schedule();
    }

    /** Releases the queued responses after the call has ended. */
    void onEnded() {
        ended = true;
        sendTask.schedule();
    }

    private void scheduleNextRead() {
        readyForRequest = true;
        sendTask.schedule();
    }

    // ---- sending

    private void send() {
        if (ended) {
            for (var response = queue.poll(); response != null; response = queue.poll()) {
                coalescer.memory.releaseEvents(response.events());
            }
            return;
        }
        if (closed) {
            return;
        }
        SendBatch.run(this::drainQueue);
        if (closeStatus != null) {
            closed = true;
            call.close(closeStatus, new Metadata());
        } else if (readyForRequest && !queue.hasTooManyResponses()) {
            readyForRequest = false;
            call.request(1);
        }
    }

    private void drainQueue() {
        while (closeStatus == null && call.isReady()) {
            // Read first, so that the poll sees all responses that precede it.
            Status finalStatus = drainedStatus;
            SerializedWatchResponse response = queue.poll();
            if (response == null) {
                if (finalStatus != null) {
                    close(finalStatus);
                } else if (catchUpNeeded) {
                    catchUpNeeded = false;
                    coalescer.catchUp(this);
                }
                return;
            }
            try {
                if (!headersSent) {
                    headersSent = true;
                    call.sendHeaders(new Metadata());
                }
                call.sendMessage(response);
            } finally {
                coalescer.memory.releaseEvents(response.events());
            }
        }
    }
}
