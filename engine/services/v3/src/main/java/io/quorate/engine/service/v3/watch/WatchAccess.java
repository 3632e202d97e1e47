package io.quorate.engine.service.v3.watch;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;

import io.grpc.Status;
import io.quorate.api.common.WatchExtensions;
import io.quorate.engine.service.pipeline.RequestContext;
import io.quorate.engine.service.pipeline.StreamCaller;
import io.quorate.engine.service.v3.convert.GrpcStatuses;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.watch.WatchQuery;
import io.quorate.engine.state.watch.WatchStream;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Authorizes the watches of one {@link WatchCall}, and ends those that lose access:
 *
 * <ul>
 *   <li>A watch that has lost its permission is canceled.
 *   <li>If no watch would remain, the call is suspended instead. etcd's Go client reports the
 *       reason of a rejection, which it gets when it resumes, but not that of a cancellation.
 *   <li>If the client has to log in again, the call is suspended.
 * </ul>
 *
 * <p>The call's request callbacks use {@link #authorize}, {@link #suspensionFor} and {@link
 * #keepStream}. The other methods are confined to its send task.
 */
final class WatchAccess {
    private static final byte[] MIN_KEY = {0};

    private final WatchService service;
    private final RequestContext context;
    private final WatchStream stream;
    private final Consumer<Status> suspendCall;

    /** Null until a watch has passed the permission check. */
    private volatile @Nullable StreamCaller streamCaller;

    /** Suspends the call; null until an external user has created a watch. */
    private volatile @Nullable ScheduledFuture<?> sessionTimer;

    private volatile boolean keepsStream;
    private volatile boolean closed;

    /** Watches that have lost their permission, and whose last message is still queued. */
    private final Set<Long> revokedIds = new TreeSet<>();

    WatchAccess(
            WatchService service,
            RequestContext context,
            WatchStream stream,
            Consumer<Status> suspendCall) {
        this.service = service;
        this.context = context;
        this.stream = stream;
        this.suspendCall = suspendCall;
    }

    /** Verifies the credentials, and throws unless they permit a new watch. */
    void authorize(WatchQuery query) {
        StreamCaller authenticated = context.authenticateStream();
        authenticated.requireRead(keyOf(query), query.rangeEnd());
        Caller caller = authenticated.caller();
        StreamCaller first = streamCaller;
        if (first == null) {
            streamCaller = authenticated;
        } else if (caller.isExternal()
                && !caller.externalRoles().equals(first.caller().externalRoles())) {
            // A plugin has assigned other roles to the same token.
            suspendCall.accept(GrpcStatuses.ACCESS_REVOKED);
        }
        if (sessionTimer == null) context.remainingSession(caller).ifPresent(this::suspendAfter);
    }

    private void suspendAfter(Duration remainingSession) {
        ScheduledFuture<?> timer =
                service.schedule(
                        () -> suspendCall.accept(GrpcStatuses.SESSION_ENDED), remainingSession);
        sessionTimer = timer;
        // close() may have run before the timer was assigned.
        if (closed) timer.cancel(false);
    }

    /**
     * Returns the status with which to suspend the call after {@link #authorize} has failed, or
     * null if a new stream would not help.
     */
    @Nullable Status suspensionFor(Status failure) {
        if (failure.getCode() == Status.Code.UNAVAILABLE
                || failure.getCode() == Status.Code.RESOURCE_EXHAUSTED) {
            return Status.UNAVAILABLE.withDescription(failure.getDescription());
        }
        StreamCaller first = streamCaller;
        if (first != null && !first.isAuthenticated()) return GrpcStatuses.ACCESS_REVOKED;
        // The token of a session can expire just before the timer fires.
        ScheduledFuture<?> timer = sessionTimer;
        boolean isSessionOver = timer != null && timer.getDelay(TimeUnit.SECONDS) <= 0;
        return isSessionOver ? GrpcStatuses.SESSION_ENDED : null;
    }

    /** See {@link WatchExtensions#KEEP_STREAM_FIELD}. */
    void keepStream() {
        keepsStream = true;
    }

    /** Returns whether a watch may receive events. If it may not, it is ended. */
    boolean check(long watchId, WatchQuery query) {
        if (isRevoked(watchId)) return false;
        if (mayRead(query)) return true;
        endDenied(Map.of(watchId, query));
        return false;
    }

    /** Ends the watches that have lost access. */
    void checkAll() {
        endDenied(Map.of());
    }

    /** Ends the given watches, even if they would pass now, and all that fail a check. */
    private void endDenied(Map<Long, WatchQuery> denied) {
        Map<Long, WatchQuery> watches = stream.queries();
        Map<Long, WatchQuery> lost = new TreeMap<>(denied);
        watches.forEach((id, query) -> {
            if (!mayRead(query)) lost.put(id, query);
        });
        if (lost.isEmpty()) return;
        boolean hasSurvivor = !lost.keySet().containsAll(watches.keySet());
        if (requireNonNull(streamCaller).isAuthenticated() && (hasSurvivor || keepsStream)) {
            revokedIds.addAll(lost.keySet());
            lost.forEach(stream::cancel);
        } else {
            suspendCall.accept(GrpcStatuses.ACCESS_REVOKED);
        }
    }

    private boolean mayRead(WatchQuery query) {
        return requireNonNull(streamCaller).mayRead(keyOf(query), query.rangeEnd());
    }

    private static byte[] keyOf(WatchQuery query) {
        return query.key().length == 0 ? MIN_KEY : query.key();
    }

    /** Returns whether a watch has lost its permission, and its client has yet to be told. */
    boolean isRevoked(long watchId) {
        return revokedIds.contains(watchId);
    }

    /** Like {@link #isRevoked}, for any watch. */
    boolean hasRevokedWatches() {
        return !revokedIds.isEmpty();
    }

    /** Records that the last message of a watch is being sent, and returns if it was revoked. */
    boolean onWatchEnded(long watchId) {
        return revokedIds.remove(watchId);
    }

    /** Tells a proxy which clients may share a watch of this stream. */
    UnknownFieldSet callerFields() {
        var fields = UnknownFieldSet.newBuilder();
        StreamCaller current = requireNonNull(streamCaller);
        if (sessionTimer != null) {
            fields.mergeVarintField(WatchExtensions.SESSION_BOUND_FIELD, 1);
        } else if (!current.caller().user().isEmpty()) {
            fields.mergeLengthDelimitedField(
                    WatchExtensions.USER_FIELD, ByteString.copyFromUtf8(current.account()));
        }
        return fields.build();
    }

    /** Cancels the timer of the session. */
    void close() {
        closed = true;
        ScheduledFuture<?> timer = sessionTimer;
        if (timer != null) timer.cancel(false);
    }
}
