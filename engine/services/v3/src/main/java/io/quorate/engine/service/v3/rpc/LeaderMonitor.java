package io.quorate.engine.service.v3.rpc;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.quorate.engine.service.v3.convert.GrpcStatuses;
import io.quorate.engine.state.model.EtcdError;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Closes the streams of clients that require a leader once this member has had no leader for three
 * election timeouts, so that the clients can reconnect to a member that is not partitioned. Polls
 * for the leader only while such streams are open.
 */
public final class LeaderMonitor {
    private static final int MAX_LEADERLESS_TIMEOUTS = 3;

    private final BooleanSupplier hasLeader;
    private final long electionTimeoutNanos;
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
            BooleanSupplier hasLeader, long electionTimeoutNanos, ScheduledExecutorService timer) {
        this.hasLeader = hasLeader;
        this.electionTimeoutNanos = electionTimeoutNanos;
        this.timer = timer;
    }

    /** Starts the handler of a stream that requires a leader, and monitors it until it ends. */
    <ReqT, RespT> ServerCall.Listener<ReqT> start(
            ServerCall<ReqT, RespT> call,
            Function<ServerCall<ReqT, RespT>, ServerCall.Listener<ReqT>> handler) {
        CloseableCall<ReqT, RespT> closeableCall = new CloseableCall<>(call);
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
        calls.add(call);
        if (periodicCheck == null) {
            consecutiveLeaderlessChecks = 0;
            periodicCheck =
                    timer.scheduleAtFixedRate(
                            this::checkLeader,
                            electionTimeoutNanos,
                            electionTimeoutNanos,
                            TimeUnit.NANOSECONDS);
        }
    }

    private synchronized void unregisterCall(CloseableCall<?, ?> call) {
        if (calls.remove(call) && calls.isEmpty()) {
            Objects.requireNonNull(periodicCheck).cancel(false);
            periodicCheck = null;
        }
    }

    /**
     * Closes the registered streams if this member has had no leader for too long. Runs once per
     * election timeout.
     */
    void checkLeader() {
        List<CloseableCall<?, ?>> callsToClose = List.of();
        synchronized (this) {
            consecutiveLeaderlessChecks =
                    hasLeader.getAsBoolean() ? 0 : consecutiveLeaderlessChecks + 1;
            if (consecutiveLeaderlessChecks >= MAX_LEADERLESS_TIMEOUTS) {
                callsToClose = new ArrayList<>(calls);
            }
        }
        // Use one thread per call, because closing may block on a client that does not read.
        callsToClose.forEach(
                call -> Thread.ofVirtual().name("leader-lost").start(call::closeWithNoLeader));
    }

    /** A call that another thread may close. After that, the handler's messages are discarded. */
    private static final class CloseableCall<ReqT, RespT>
            extends SimpleForwardingServerCall<ReqT, RespT> {
        private boolean closed;

        CloseableCall(ServerCall<ReqT, RespT> call) {
            super(call);
        }

        /** Closes the call. The handler is notified through its listener's {@code onComplete}. */
        synchronized void closeWithNoLeader() {
            close(GrpcStatuses.status(EtcdError.NO_LEADER), new Metadata());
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
