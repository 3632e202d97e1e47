package io.quorate.engine.service.host.call;

import io.grpc.Status;
import io.quorate.api.http.grpc.server.LocalCall;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.engine.service.host.memory.Charge;
import io.quorate.spi.service.Watch;
import io.quorate.spi.service.WatchEvent;
import io.quorate.spi.service.WatchListener;

import java.io.InputStream;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * Delivers one watch to a plugin. The v3 service's sender blocks while a batch is being delivered,
 * so later events wait in the watch hub, which bounds them as it does for a slow client (ADR 9).
 */
final class WatchDelivery {
    private static final String REASON_PREFIX = " desc = ";

    private final CallScope scope;
    private final WatchListener listener;
    private final CompletableFuture<Status> created = new CompletableFuture<>();
    private volatile boolean ended;

    WatchDelivery(CallScope scope, WatchListener listener) {
        this.scope = scope;
        this.listener = Objects.requireNonNull(listener);
    }

    /** Creates the watch, and waits until the server has accepted it. */
    Watch start(WatchRequest request) {
        LocalCall<WatchRequest, ?> call =
                scope.start(WatchGrpc.getWatchMethod(), request, this::onResponse);
        var _ =
                call.status()
                        .thenAccept(status -> {
                            if (status.getCode() == Status.Code.CANCELLED) ended = true;
                            if (!created.complete(status) && !ended) {
                                Thread.startVirtualThread(() -> onFailure(status));
                            }
                        });
        Status status = Results.await(created);
        if (!status.isOk()) throw Statuses.toException(status);
        return () -> call.cancel(Status.CANCELLED);
    }

    private void onResponse(InputStream serialized) {
        try (Charge charge = scope.member().memory().forCall()) {
            WatchResponse response =
                    Results.read(
                            serialized, WatchResponse.getDefaultInstance(), scope.member(), charge);
            if (response.getCanceled()) throw cancellation(response).asRuntimeException();
            created.complete(Status.OK);
            if (response.getEventsCount() == 0) return;
            List<WatchEvent> events =
                    response.getEventsList().stream()
                            .map(event ->
                                    new WatchEvent(
                                            event.getType() == Event.EventType.DELETE,
                                            Results.convert(event.getKv())))
                            .toList();
            scope.client().awaitReady();
            onEvents(events);
        }
    }

    private synchronized void onEvents(List<WatchEvent> events) {
        if (ended) return;
        Status status = scope.run(() -> listener.onEvents(events)).join();
        if (status.isOk()) return;
        ended = true;
        scope.client().fail(status);
        throw Status.CANCELLED.asRuntimeException();
    }

    private synchronized void onFailure(Status cause) {
        if (ended) return;
        ended = true;
        Status status = scope.run(() -> listener.onError(Statuses.toException(cause))).join();
        if (!status.isOk()) scope.client().fail(status);
    }

    /** Recovers the status from a cancellation, whose reason is formatted as in Go. */
    private static Status cancellation(WatchResponse response) {
        if (response.getCompactRevision() != 0) {
            return Status.OUT_OF_RANGE.withDescription(
                    "the revision has been compacted; the oldest one is "
                            + response.getCompactRevision());
        }
        String reason = response.getCancelReason();
        int prefix = reason.indexOf(REASON_PREFIX);
        Status status = Status.UNAVAILABLE;
        if (reason.contains("code = PermissionDenied")) status = Status.PERMISSION_DENIED;
        else if (reason.contains("code = Unauthenticated")) status = Status.UNAUTHENTICATED;
        else if (reason.contains("code = InvalidArgument")) status = Status.INVALID_ARGUMENT;
        else if (reason.contains(Statuses.message(Statuses.OVERLOADED))) {
            status = Statuses.OVERLOADED;
        }
        return status.withDescription(
                prefix < 0 ? reason : reason.substring(prefix + REASON_PREFIX.length()));
    }
}
