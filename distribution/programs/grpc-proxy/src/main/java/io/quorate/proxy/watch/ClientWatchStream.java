package io.quorate.proxy.watch;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.quorate.api.http.grpc.server.CoalescingTask;
import io.quorate.api.http.http2.SendBatch;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.proxy.upstream.CallerMetadata;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * A watch call of a client: requests in, answers out of a queue. Requests are worked on one after
 * the other, so that creations are answered in their order, which clients rely on.
 *
 * <p>The fields without a modifier are guarded by {@link WatchCoalescer}, which also calls all
 * methods that are not callbacks; what it has to say is queued. {@link #send} alone talks to the
 * client, one thread at a time.
 */
final class ClientWatchStream extends ServerCall.Listener<WatchRequest> {
    final CallerMetadata caller;
    final Map<Long, ClientWatch> watchers = new HashMap<>();

    /** Watches that wait until the client has read what it has been told. */
    final Set<ClientWatch> laggingWatchers = new HashSet<>();

    /** The watch whose creation is not answered yet; null for none. */
    ClientWatch pendingCreate;

    private long nextId;
    private long lastProgressRevision;

    private final WatchCoalescer coalescer;
    private final ServerCall<WatchRequest, SerializedWatchResponse> call;
    private final WatchResponseQueue queue = new WatchResponseQueue();
    private final CoalescingTask sendTask;
    private volatile boolean readyForRequest;
    private volatile boolean catchUpNeeded;

    /** Why the proxy ends the call; null while it goes on. */
    private volatile Status closeStatus;

    // Touched by send() only.
    private boolean headersSent;
    private boolean closed;

    ClientWatchStream(
            WatchCoalescer coalescer,
            ServerCall<WatchRequest, SerializedWatchResponse> call,
            CallerMetadata caller) {
        this.coalescer = coalescer;
        this.call = call;
        this.caller = caller;
        this.sendTask = new CoalescingTask(coalescer.executor(), this::send);
        call.request(1);
    }

    // ---- the client

    @Override
    public void onMessage(WatchRequest request) {
        switch (request.getRequestUnionCase()) {
            case CREATE_REQUEST -> coalescer.create(this, request.getCreateRequest());
            case CANCEL_REQUEST -> {
                coalescer.cancel(this, request.getCancelRequest().getWatchId());
                requestNext();
            }
            case PROGRESS_REQUEST -> {
                coalescer.requestProgress(this);
                requestNext();
            }
            // As a member: a request of a kind that this release does not know is passed over.
            case REQUESTUNION_NOT_SET -> requestNext();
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

    // ---- what Watches has to say

    /** The watch that was to be created is there. */
    void onCreated(ResponseHeader header) {
        ClientWatch watcher = pendingCreate;
        pendingCreate = null;
        if (watcher.id == 0) {
            while (watchers.containsKey(nextId)) {
                nextId++;
            }
            watcher.id = nextId++;
        }
        watchers.put(watcher.id, watcher);
        send(
                WatchResponse.newBuilder()
                        .setHeader(header)
                        .setWatchId(watcher.id)
                        .setCreated(true)
                        .build());
        requestNext();
    }

    /** The watch that was to be created is not; the answer says why. */
    void onCreateRejected(WatchResponse response) {
        pendingCreate = null;
        send(response);
        requestNext();
    }

    /** All watches have seen everything up to the header's revision. Never told backwards. */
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

    /** Keeps a watch until the client has read; then {@link WatchCoalescer#catchUp} is called. */
    void markLagging(ClientWatch watcher) {
        laggingWatchers.add(watcher);
        scheduleCatchUp();
    }

    /** Whether the client has to read first; then {@link WatchCoalescer#catchUp} is called. */
    boolean checkBackpressure() {
        if (hasCapacity()) {
            return false;
        }
        scheduleCatchUp();
        return true;
    }

    private void scheduleCatchUp() {
        catchUpNeeded = true;
        sendTask.schedule();
    }

    void send(WatchResponse response) {
        send(SerializedWatchResponse.of(response));
    }

    void send(SerializedWatchResponse response) {
        queue.add(response);
        sendTask.schedule();
    }

    /** Ends the call, whatever waits. The first reason counts. */
    void close(Status status) {
        if (closeStatus == null) {
            closeStatus = status;
        }
        sendTask.schedule();
    }

    private void requestNext() {
        readyForRequest = true;
        sendTask.schedule();
    }

    // ---- sending

    private void send() {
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
            SerializedWatchResponse response = queue.poll();
            if (response == null) {
                if (catchUpNeeded) {
                    catchUpNeeded = false;
                    coalescer.catchUp(this);
                }
                return;
            }
            if (!headersSent) {
                headersSent = true;
                call.sendHeaders(new Metadata());
            }
            call.sendMessage(response);
        }
    }
}
