package io.quorate.engine.service.v3.watch;

import static java.util.Objects.requireNonNullElse;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.quorate.api.common.FairYield;
import io.quorate.api.common.ProgressPause;
import io.quorate.api.common.WatchExtensions;
import io.quorate.api.http.grpc.server.CoalescingTask;
import io.quorate.api.http.http2.SendBatch;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchCreateRequest.FilterType;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.engine.service.pipeline.RequestContext;
import io.quorate.engine.service.pipeline.ShutdownPhase;
import io.quorate.engine.service.policy.AuditTargets;
import io.quorate.engine.service.tracing.RequestTrace;
import io.quorate.engine.service.v3.convert.GrpcStatuses;
import io.quorate.engine.service.v3.response.Encoding;
import io.quorate.engine.service.v3.response.StreamedResponse;
import io.quorate.engine.service.v3.rpc.OperationSpans;
import io.quorate.engine.service.v3.rpc.RpcAudit;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.ZeroCopyBytes;
import io.quorate.engine.state.watch.EventCursor;
import io.quorate.engine.state.watch.WatchMessage;
import io.quorate.engine.state.watch.WatchQuery;
import io.quorate.engine.state.watch.WatchStream;
import io.quorate.engine.state.watch.Watches;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ScheduledFuture;

/**
 * Serves one Watch RPC: handles its requests and sends the messages of a {@link WatchStream}.
 *
 * <p>gRPC callbacks handle requests and never block. All sending happens in {@link #send}, which
 * runs serially on its own thread while there are messages and the client is ready. Messages for a
 * slow client stay in the stream, which bounds them. A large message is encoded in pages under flow
 * control; see {@link EventsField}. Messages that are available together are flushed together
 * ({@link SendBatch}).
 *
 * <p>As in etcd, a client that half-closes still receives events. The call ends when the client
 * cancels it, the connection closes, the server stops, or {@link WatchAccess} suspends it.
 *
 * <p>A <em>suspended</em> call sends no more events. It reports the progress of each watch and then
 * closes with {@code UNAVAILABLE}, so that even an idle watch resumes at a recent revision.
 */
final class WatchCall extends ServerCall.Listener<WatchRequest> {
    private final WatchService service;
    private final ServerCall<WatchRequest, StreamedResponse> call;
    private final WatchStream stream;
    private final CoalescingTask sendTask;
    private final RequestContext context;
    private final WatchAccess access;

    /** The status with which to close the call; null while it is open. */
    private volatile @Nullable Status closeStatus;

    /** The status with which to close the call after suspending it; null if there is no need. */
    private volatile @Nullable Status suspendStatus;

    private final Runnable removeAuthListener;
    private volatile boolean authChanged;
    private volatile boolean readsPaused;
    private volatile boolean progressDue;

    /** Whether a request for the progress of the stream is scheduled to be repeated. */
    private volatile boolean progressPostponed;

    // Confined to send().
    private boolean headersSent;
    private boolean suspended;
    private boolean finished;
    private @Nullable ScheduledFuture<?> progressTimer;
    private final ProgressPause progressPause = new ProgressPause();

    /**
     * Watches that requested progress notifications. The value is true if nothing was sent since
     * the last tick.
     */
    private final Map<Long, Boolean> idleByWatchId = new TreeMap<>();

    WatchCall(
            WatchService service,
            Watches watches,
            ServerCall<WatchRequest, StreamedResponse> call,
            RequestContext context) {
        this.service = service;
        this.call = call;
        this.context = context;
        this.sendTask =
                new CoalescingTask(
                        service.sendExecutor(),
                        this::send,
                        failure -> requestClose(GrpcStatuses.status(failure)));
        this.stream = watches.open(sendTask::schedule);
        this.access = new WatchAccess(service, context, stream, this::requestSuspend);
        this.removeAuthListener =
                context.onAuthChange(() -> {
                    authChanged = true;
                    sendTask.schedule();
                });
        service.onCallStarted();
        call.request(1);
        context.onShutdown(
                ShutdownPhase.DRAINING, () -> requestClose(GrpcStatuses.status(EtcdError.STOPPED)));
    }

    @Override
    public void onMessage(WatchRequest request) {
        switch (request.getRequestUnionCase()) {
            case CREATE_REQUEST -> {
                WatchCreateRequest createRequest = request.getCreateRequest();
                createWatch(createRequest);
            }
            case CANCEL_REQUEST -> stream.cancel(request.getCancelRequest().getWatchId());
            case PROGRESS_REQUEST -> stream.requestProgress();
            case REQUESTUNION_NOT_SET -> {
                // As in etcd, ignore request types that this release does not know.
            }
        }
        if (!stream.isBacklogged()) {
            call.request(1);
        } else {
            readsPaused = true;
            sendTask.schedule();
        }
    }

    /**
     * Creates a watch. If the caller may not read the range, the watch is rejected in a response
     * and the stream stays open. Clients never retry such a watch, so the call is suspended instead
     * if a new stream could succeed.
     */
    private void createWatch(WatchCreateRequest request) {
        // Responses match requests by their order, so none may follow an unanswered request.
        if (suspendStatus != null) return;
        WatchQuery query = toQuery(request);
        // A negative revision is rejected for every caller, so it needs no permission check.
        if (query.startRevision() >= 0) {
            try {
                access.authorize(query);
            } catch (RuntimeException rejection) {
                Status status = GrpcStatuses.status(rejection);
                audit(request, status);
                Status retryable = access.suspensionFor(status);
                if (retryable != null) requestSuspend(retryable);
                else stream.reject(cancelReason(status));
                return;
            }
        }
        if (suspendStatus != null) return;
        if (request.getUnknownFields().hasField(WatchExtensions.KEEP_STREAM_FIELD)) {
            access.keepStream();
        }
        audit(request, Status.OK);
        stream.create(request.getWatchId(), query);
    }

    private void audit(WatchCreateRequest request, Status status) {
        RpcAudit.record(
                context,
                call.getMethodDescriptor(),
                /* isWrite= */ false,
                status,
                null,
                () -> new AuditTargets().addKeyRange(request.getKey(), request.getRangeEnd()));
    }

    /** Formats a status as Go does, because clients match on the text. */
    private static String cancelReason(Status status) {
        return switch (status.getCode()) {
            case UNAUTHENTICATED ->
                    "rpc error: code = Unauthenticated desc = " + status.getDescription();
            case INVALID_ARGUMENT ->
                    "rpc error: code = InvalidArgument desc = " + status.getDescription();
            default ->
                    "rpc error: code = PermissionDenied desc = "
                            + EtcdError.PERMISSION_DENIED.message();
        };
    }

    private static WatchQuery toQuery(WatchCreateRequest request) {
        List<FilterType> filters = request.getFiltersList();
        return new WatchQuery(
                ZeroCopyBytes.of(request.getKey()),
                ZeroCopyBytes.of(request.getRangeEnd()),
                request.getStartRevision(),
                filters.contains(FilterType.NOPUT),
                filters.contains(FilterType.NODELETE),
                request.getPrevKv(),
                request.getProgressNotify(),
                request.getFragment());
    }

    @Override
    public void onReady() {
        sendTask.schedule();
    }

    /** Called when the client cancels the call or disconnects. */
    @Override
    public void onCancel() {
        requestClose(GrpcStatuses.status(EtcdError.WATCH_CANCELED));
    }

    /**
     * Called when the call was closed by {@link #finish} or, because there is no leader, by the
     * {@code LeaderMonitor}.
     */
    @Override
    public void onComplete() {
        requestClose(GrpcStatuses.status(EtcdError.WATCH_CANCELED));
    }

    /**
     * Signals the send task to close the call without sending queued messages. If called more than
     * once, the first status is used. Thread-safe.
     */
    private void requestClose(Status reason) {
        if (closeStatus == null) {
            closeStatus = reason;
        }
        sendTask.schedule();
    }

    /** Like {@link #requestClose}, but suspends the call first. Thread-safe. */
    private void requestSuspend(Status reason) {
        if (suspendStatus == null) {
            suspendStatus = reason;
        }
        sendTask.schedule();
    }

    /** Returns whether the call is suspended; see {@link WatchStream#suspend}. */
    private boolean suspendIfRequested(WatchMessage.@Nullable Events undelivered) {
        if (suspendStatus != null && !suspended) {
            suspended = true;
            stream.suspend(undelivered);
        }
        return suspended;
    }

    private void send() {
        if (finished) {
            return;
        }
        SendBatch.run(this::sendPending);
        if (closeStatus != null) {
            finish();
        } else if (readsPaused && !stream.isBacklogged()) {
            readsPaused = false;
            call.request(1);
        }
    }

    private void sendPending() {
        try {
            if (authChanged) {
                authChanged = false;
                access.checkAll();
            }
            suspendIfRequested(null);
            if (progressDue && call.isReady() && !stream.isBacklogged()) {
                progressDue = false;
                requestProgressForIdleWatches();
            }
            // One revision can cause any number of messages, so they share their time slices.
            var fairYield = new FairYield();
            while (closeStatus == null && call.isReady()) {
                WatchMessage message = stream.next();
                if (message == null) {
                    return;
                }
                send(message, fairYield);
                fairYield.onResponseProgress(0);
            }
        } catch (RuntimeException failure) {
            requestClose(GrpcStatuses.status(failure));
        }
    }

    private void finish() {
        finished = true;
        stream.close();
        removeAuthListener.run();
        service.onCallFinished();
        if (progressTimer != null) {
            progressTimer.cancel(false);
        }
        access.close();
        // If the client has already cancelled the call, this only updates the metrics.
        call.close(closeStatus, new Metadata());
    }

    private void send(WatchMessage message, FairYield fairYield) {
        RequestTrace trace = context.trace();
        if (trace != null) OperationSpans.onWatchMessage(trace, message);
        long startNanos = System.nanoTime();
        switch (message) {
            case WatchMessage.Created created -> {
                // The permission may have been lost just after the watch was authorized.
                access.check(created.watchId(), created.query());
                if (created.query().progressNotify()) {
                    startProgressTimer();
                    idleByWatchId.put(created.watchId(), true);
                }
                WatchResponse.Builder fields =
                        WatchResponse.newBuilder().setWatchId(created.watchId()).setCreated(true);
                fields.setUnknownFields(access.callerFields());
                sendControl(created.revision(), fields, startNanos);
            }
            case WatchMessage.Rejected(var revision, var reason) ->
                    sendControl(
                            revision,
                            WatchResponse.newBuilder()
                                    .setWatchId(WatchStream.ALL_WATCHES)
                                    .setCreated(true)
                                    .setCanceled(true)
                                    .setCancelReason(reason),
                            startNanos);
            case WatchMessage.Canceled(var id, var revision) -> {
                idleByWatchId.remove(id);
                var fields = WatchResponse.newBuilder().setWatchId(id).setCanceled(true);
                if (access.onWatchEnded(id)) {
                    fields.setCancelReason(cancelReason(Status.PERMISSION_DENIED));
                    progressPause.start();
                }
                sendControl(revision, fields, startNanos);
            }
            case WatchMessage.Compacted(var id, var compactRevision) -> {
                idleByWatchId.remove(id);
                access.onWatchEnded(id);
                // As in etcd, the header has no revision.
                sendControl(
                        0,
                        WatchResponse.newBuilder()
                                .setWatchId(id)
                                .setCanceled(true)
                                .setCompactRevision(compactRevision),
                        startNanos);
            }
            case WatchMessage.Progress(var id, var revision) ->
                    sendProgress(id, revision, startNanos);
            case WatchMessage.Events events -> sendEvents(events, fairYield, startNanos);
            case WatchMessage.Closed closed ->
                    requestClose(
                            requireNonNullElse(
                                    suspendStatus, GrpcStatuses.status(EtcdError.STOPPED)));
        }
    }

    /** Sends a notification, unless it may cover events that were withheld from a revoked watch. */
    private void sendProgress(long watchId, long revision, long startNanos) {
        if (watchId == WatchStream.ALL_WATCHES
                && (access.hasRevokedWatches() || progressPause.isActive())) {
            postponeProgress();
        } else if (!access.isRevoked(watchId)) {
            sendControl(revision, WatchResponse.newBuilder().setWatchId(watchId), startNanos);
        }
    }

    private void postponeProgress() {
        if (progressPostponed) return;
        progressPostponed = true;
        // The hub's lock can be held for long, so the timer's thread must not wait for it.
        Runnable repeat =
                () -> {
                    progressPostponed = false;
                    stream.requestProgress();
                };
        var _ =
                service.schedule(
                        () -> service.sendExecutor().execute(repeat), ProgressPause.DURATION);
    }

    private void sendControl(long revision, WatchResponse.Builder fields, long startNanos) {
        fields.setHeader(service.responses.header(revision));
        sendResponse(StreamedResponse.of(revision, fields.build()));
        service.sendMetrics.controlLatency.observeNanos(System.nanoTime() - startNanos);
    }

    private void sendEvents(WatchMessage.Events message, FairYield fairYield, long startNanos) {
        WatchResponse head =
                WatchResponse.newBuilder()
                        .setHeader(service.responses.header(message.revision()))
                        .setWatchId(message.watchId())
                        .build();
        long maxBytes = message.query().fragment() ? service.maxFragmentBytes : Long.MAX_VALUE;
        try (EventCursor events = message.events()) {
            // A change of permissions is applied before any later write, so no such write is sent.
            boolean permitted = access.check(message.watchId(), message.query());
            if (suspendIfRequested(message) || !permitted) return;
            EventsField field;
            do {
                field = new EventsField(events, head.getSerializedSize(), maxBytes, fairYield);
                var fields = field.isFragment() ? head.toBuilder().setFragment(true).build() : head;
                Encoding encoding = new Encoding().add(fields).add(field);
                sendResponse(StreamedResponse.of(message.revision(), encoding, () -> {}));
            } while (field.isFragment() && closeStatus == null);
            onEventsSent(message.watchId(), events.count(), startNanos);
        }
    }

    private void onEventsSent(long watchId, int eventCount, long startNanos) {
        idleByWatchId.computeIfPresent(watchId, (id, wasIdle) -> false);
        long nanos = System.nanoTime() - startNanos;
        service.sendMetrics.eventsLatency.observeNanos(nanos);
        service.sendMetrics.perEventLatency.observeNanos(nanos / eventCount);
    }

    private void sendResponse(StreamedResponse response) {
        if (!headersSent) {
            headersSent = true;
            call.sendHeaders(new Metadata());
        }
        call.sendMessage(response);
        if (response.available() > 0) {
            // The call was closed or reset. No later message may follow the lost one.
            requestClose(
                    call.isCancelled()
                            ? GrpcStatuses.status(EtcdError.WATCH_CANCELED)
                            : Status.UNAVAILABLE.withDescription("a watch response was not sent"));
        }
    }

    private void startProgressTimer() {
        if (progressTimer == null) {
            progressTimer =
                    service.scheduleProgressTicks(() -> {
                        progressDue = true;
                        sendTask.schedule();
                    });
        }
    }

    private void requestProgressForIdleWatches() {
        long startNanos = System.nanoTime();
        for (Map.Entry<Long, Boolean> watch : idleByWatchId.entrySet()) {
            if (watch.getValue()) {
                stream.requestProgress(watch.getKey());
            }
            watch.setValue(true);
        }
        service.sendMetrics.progressLatency.observeNanos(System.nanoTime() - startNanos);
    }
}
