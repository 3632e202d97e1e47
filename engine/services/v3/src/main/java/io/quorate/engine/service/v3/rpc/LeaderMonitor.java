package io.quorate.engine.service.v3.rpc;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.quorate.api.common.MemberScope;
import io.quorate.api.common.Watchdog;
import io.quorate.api.http.grpc.server.ClientEvictedException;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.engine.service.v3.convert.GrpcStatuses;
import io.quorate.engine.state.model.EtcdError;

import org.jspecify.annotations.Nullable;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Closes the streams of clients that require a leader while this member expects none, so that the
 * clients can reconnect to a member that is not partitioned. Keep-alive streams are closed at once,
 * because their leases expire meanwhile. Others are closed after two and a half election timeouts;
 * etcd takes two to three. Polls only while streams are open.
 *
 * <p>While this member lacks the space to follow its leader, all watch and keep-alive streams are
 * closed at once. Clients resume them elsewhere, as when an etcd member exits on a full disk.
 */
public final class LeaderMonitor {
    static final int MAX_LEADERLESS_CHECKS = 25;

    private static final int CHECKS_PER_ELECTION_TIMEOUT = 10;
    private static final String KEEP_ALIVE =
            LeaseGrpc.getLeaseKeepAliveMethod().getFullMethodName();

    private static final String WATCH = WatchGrpc.getWatchMethod().getFullMethodName();

    private final BooleanSupplier hasLeader;
    private final BooleanSupplier isRefusingClients;
    private final long checkIntervalNanos;
    private final ScheduledExecutorService timer;

    /** Guarded by this, as are the following fields. */
    private final Set<CloseableCall<?, ?>> calls = new HashSet<>();

    private @Nullable ScheduledFuture<?> periodicCheck;
    private int consecutiveLeaderlessChecks;

    /**
     * Creates the monitor.
     *
     * @param electionTimeoutNanos the election timeout
     */
    public LeaderMonitor(
            BooleanSupplier hasLeader,
            BooleanSupplier isRefusingClients,
            long electionTimeoutNanos,
            ScheduledExecutorService timer) {
        this.hasLeader = hasLeader;
        this.isRefusingClients = isRefusingClients;
        this.checkIntervalNanos = Math.ceilDiv(electionTimeoutNanos, CHECKS_PER_ELECTION_TIMEOUT);
        this.timer = timer;
    }

    /** Returns whether a method is a stream that must end when this member falls behind. */
    static boolean isSubscription(MethodDescriptor<?, ?> method) {
        return method.getFullMethodName().equals(WATCH)
                || method.getFullMethodName().equals(KEEP_ALIVE);
    }

    /**
     * Returns the status that ends a call. A lease cannot wait for a lucky retry, unlike a watch.
     */
    static Status closeStatus(MethodDescriptor<?, ?> method, EtcdError error) {
        Status status = GrpcStatuses.status(error);
        return error == EtcdError.OUT_OF_SPACE && method.getFullMethodName().equals(KEEP_ALIVE)
                ? status.withCause(new ClientEvictedException())
                : status;
    }

    boolean isRefusingClients() {
        return isRefusingClients.getAsBoolean();
    }

    /** Starts the handler of a stream, and monitors it until it ends. */
    <ReqT, RespT> ServerCall.Listener<ReqT> start(
            ServerCall<ReqT, RespT> call,
            boolean requiresLeader,
            Function<ServerCall<ReqT, RespT>, ServerCall.Listener<ReqT>> handler) {
        CloseableCall<ReqT, RespT> closeableCall = new CloseableCall<>(call, requiresLeader);
        ServerCall.Listener<ReqT> listener = handler.apply(closeableCall);
        // Only now, because a call that fails to start gets no callback to unregister it.
        registerCall(closeableCall);
        return new SimpleForwardingServerCallListener<>(listener) {
            @Override
            public void onCancel() {
                unregisterCall(closeableCall);
                super.onCancel();
            }

            @Override
            public void onComplete() {
                unregisterCall(closeableCall);
                super.onComplete();
            }
        };
    }

    private synchronized void registerCall(CloseableCall<?, ?> call) {
        if (calls.isEmpty()) consecutiveLeaderlessChecks = 0;
        calls.add(call);
        if (periodicCheck == null) {
            periodicCheck =
                    timer.scheduleWithFixedDelay(
                            Watchdog.current().periodic("leader-monitor", this::checkLeader),
                            checkIntervalNanos,
                            checkIntervalNanos,
                            TimeUnit.NANOSECONDS);
        }
    }

    private synchronized void unregisterCall(CloseableCall<?, ?> call) {
        calls.remove(call);
    }

    /** Closes the registered streams if this member has had no leader for too long. */
    void checkLeader() {
        boolean refusing = isRefusingClients();
        EtcdError error = refusing ? EtcdError.OUT_OF_SPACE : EtcdError.NO_LEADER;
        List<CloseableCall<?, ?>> callsToClose;
        synchronized (this) {
            // Not when the last stream ends: each short stream would then wake the timer's thread.
            if (calls.isEmpty() && periodicCheck != null) {
                periodicCheck.cancel(false);
                periodicCheck = null;
            }
            consecutiveLeaderlessChecks =
                    hasLeader.getAsBoolean() ? 0 : consecutiveLeaderlessChecks + 1;
            if (consecutiveLeaderlessChecks == 0 && !refusing) return;
            boolean closesAll = consecutiveLeaderlessChecks >= MAX_LEADERLESS_CHECKS;
            callsToClose =
                    calls.stream()
                            .filter(call ->
                                    refusing
                                            ? isSubscription(call.getMethodDescriptor())
                                            : call.requiresLeader
                                                    && (closesAll || call.isKeepAlive()))
                            .toList();
            callsToClose.forEach(this::unregisterCall);
        }
        // Use one thread per call, because closing may block on a client that does not read.
        callsToClose.forEach(call ->
                MemberScope.virtualThread().name("leader-lost").start(() -> call.closeWith(error)));
    }

    /** A call that another thread may close. After that, the handler's messages are discarded. */
    private static final class CloseableCall<ReqT, RespT>
            extends SimpleForwardingServerCall<ReqT, RespT> {
        private final boolean requiresLeader;
        private boolean closed;

        CloseableCall(ServerCall<ReqT, RespT> call, boolean requiresLeader) {
            super(call);
            this.requiresLeader = requiresLeader;
        }

        boolean isKeepAlive() {
            return getMethodDescriptor().getFullMethodName().equals(KEEP_ALIVE);
        }

        /** Closes the call. The handler is notified through its listener's {@code onComplete}. */
        synchronized void closeWith(EtcdError error) {
            close(closeStatus(getMethodDescriptor(), error), new Metadata());
        }

        @Override
        public synchronized void sendHeaders(Metadata headers) {
            if (!closed) {
                super.sendHeaders(headers);
            }
        }

        @Override
        public synchronized void sendMessage(RespT message) {
            if (!closed) {
                super.sendMessage(message);
            }
        }

        @Override
        public synchronized void close(Status status, Metadata trailers) {
            if (!closed) {
                closed = true;
                super.close(status, trailers);
            }
        }
    }
}
