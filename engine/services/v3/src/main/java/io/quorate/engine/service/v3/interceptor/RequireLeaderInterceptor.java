package io.quorate.engine.service.v3.interceptor;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.quorate.engine.service.v3.convert.GrpcStatuses;
import io.quorate.engine.state.model.EtcdError;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Ends the open streams of clients that insist on a leader, once there has been none for three
 * election timeouts (GS-09): such a client would rather watch at a member that is not cut off.
 * Looks for the leader only while there are such streams.
 */
public final class RequireLeaderInterceptor implements ServerInterceptor {
    private static final int MAX_LEADERLESS_TIMEOUTS = 3;

    private final BooleanSupplier hasLeader;
    private final long timeoutNanos;
    private final ScheduledExecutorService timer;

    /** Guarded by this, as is what follows. */
    private final Set<GuardedCall<?, ?>> calls = new HashSet<>();

    private ScheduledFuture<?> periodicCheck;
    private int leaderlessChecks;

    /**
     * @param timeoutNanos election timeout
     */
    public RequireLeaderInterceptor(
            BooleanSupplier hasLeader, long timeoutNanos, ScheduledExecutorService timer) {
        this.hasLeader = hasLeader;
        this.timeoutNanos = timeoutNanos;
        this.timer = timer;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        boolean stream = call.getMethodDescriptor().getType() != MethodType.UNARY;
        if (!stream || !AdmissionInterceptor.requiresLeader(headers)) {
            return next.startCall(call, headers);
        }
        GuardedCall<Q, A> guarded = new GuardedCall<>(call);
        add(guarded);
        return new SimpleForwardingServerCallListener<>(next.startCall(guarded, headers)) {
            @Override
            public void onCancel() {
                remove(guarded);
                super.onCancel();
            }

            @Override
            public void onComplete() {
                remove(guarded);
                super.onComplete();
            }
        };
    }

    private synchronized void add(GuardedCall<?, ?> call) {
        calls.add(call);
        if (periodicCheck == null) {
            leaderlessChecks = 0;
            periodicCheck =
                    timer.scheduleAtFixedRate(
                            this::checkLeader, timeoutNanos, timeoutNanos, TimeUnit.NANOSECONDS);
        }
    }

    private synchronized void remove(GuardedCall<?, ?> call) {
        if (calls.remove(call) && calls.isEmpty()) {
            periodicCheck.cancel(false);
            periodicCheck = null;
        }
    }

    /** Once for each election timeout. */
    void checkLeader() {
        List<GuardedCall<?, ?>> toClose = List.of();
        synchronized (this) {
            leaderlessChecks = hasLeader.getAsBoolean() ? 0 : leaderlessChecks + 1;
            if (leaderlessChecks >= MAX_LEADERLESS_TIMEOUTS) {
                toClose = new ArrayList<>(calls);
            }
        }
        // On threads of their own: a client that does not read may hold up the end of its call.
        toClose.forEach(
                call -> Thread.ofVirtual().name("leader-lost").start(call::closeWithNoLeader));
    }

    /** A call that somebody else than its handler may end; after that the handler is not heard. */
    private static final class GuardedCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
        private boolean closed;

        GuardedCall(ServerCall<Q, A> call) {
            super(call);
        }

        /** The handler learns it by its listener's onComplete. */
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
        public synchronized void sendMessage(A message) {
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
