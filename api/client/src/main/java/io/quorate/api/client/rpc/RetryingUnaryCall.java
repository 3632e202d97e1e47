package io.quorate.api.client.rpc;

import static io.quorate.api.client.rpc.ClientPolicy.Rule.SHIELDS_FROM_APPLICATION;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.http.grpc.client.GrpcClientConnection;
import io.quorate.api.http.grpc.server.InProcessServer;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * A unary RPC with retries:
 *
 * <pre>
 *   permit -> connect -> (log in) -> send -> response
 *      ^                               |
 *      +---------- back off -----------+  retryable; see {@link RpcClient#isRetryable}
 * </pre>
 *
 * <p>The attempts run one after the other. The public methods are thread-safe.
 */
public final class RetryingUnaryCall<ReqT, RespT> {
    /** Receives the result of one attempt: a response, or a status other than OK. */
    interface AttemptListener<RespT> {
        void onComplete(Optional<RespT> response, Status status, Metadata trailers);
    }

    private final RpcClient client;
    private final MethodDescriptor<ReqT, RespT> method;
    private final RetryPolicy policy;
    private final boolean needsLeader;
    private final Metadata extraMetadata;
    private final CallOptions options;
    private final @Nullable Deadline deadline;
    private final CompletableFuture<RespT> result = new CompletableFuture<>();

    /** Cleared on completion, because a pending connection attempt retains a cancelled call. */
    private volatile @Nullable ReqT request;

    /** The connection or the login that the call has last waited for. */
    private volatile @Nullable Future<?> pendingStep;

    /** Whether the latest attempt was sent and has not failed. */
    private volatile boolean sent;

    private volatile boolean hasLostAttempt;
    private volatile boolean mayBeAppliedLater;
    private volatile boolean abandoned;
    private volatile boolean isUrgent;
    private final AtomicBoolean hasPermit = new AtomicBoolean();

    /** Null before the first failure. */
    private @Nullable Backoff backoff;

    private long firstFailureNanos;

    /** The thread that waits for the result; null for an asynchronous call. */
    private @Nullable Thread caller;

    RetryingUnaryCall(
            RpcClient client,
            MethodDescriptor<ReqT, RespT> method,
            ReqT request,
            RetryPolicy policy,
            Metadata extraMetadata,
            CallOptions options) {
        this.client = client;
        this.method = method;
        this.request = request;
        this.policy = policy;
        this.needsLeader = Methods.needsLeader(method, request);
        this.extraMetadata = extraMetadata;
        this.options = options.withExecutor(Runnable::run);
        this.deadline = options.getDeadline();
        var unused =
                result.whenComplete((response, failure) -> {
                    this.request = null;
                    Future<?> step = pendingStep;
                    if (step != null) step.cancel(false);
                    releasePermit();
                });
    }

    /** Sends this call in the urgent lane; see {@link RpcClient}. Must precede the start. */
    public RetryingUnaryCall<ReqT, RespT> urgent() {
        isUrgent = true;
        return this;
    }

    /**
     * Starts the RPC.
     *
     * @return a future that completes on a thread of the client, so its stages must not block.
     *     Cancelling it cancels the RPC
     */
    public CompletableFuture<RespT> start() {
        runOrFail(this::attempt);
        return result;
    }

    /**
     * Starts the RPC and waits for its response. An interrupted thread sends nothing.
     *
     * @throws StatusRuntimeException if the RPC fails; CANCELLED after an interrupt
     */
    public RespT execute() {
        caller = Thread.currentThread();
        if (caller.isInterrupted()) throw Statuses.INTERRUPTED.asRuntimeException();
        return RpcClient.await(start());
    }

    /** Sends no further attempt. An attempt in flight continues, so that its outcome is known. */
    public void abandon() {
        abandoned = true;
        if (!sent) result.cancel(false);
    }

    /**
     * Returns whether an attempt has ended without showing its outcome. Final once the call has
     * completed.
     */
    public boolean hasLostAttempt() {
        return hasLostAttempt;
    }

    /**
     * Returns whether a member may apply a lost attempt at any later time, even after a retry.
     * Final once the call has completed.
     */
    public boolean mayBeAppliedLater() {
        return mayBeAppliedLater;
    }

    /** Returns whether a call that has failed or was cancelled may have changed something. */
    public boolean mayHaveBeenApplied() {
        return policy != RetryPolicy.READ && (sent || hasLostAttempt);
    }

    private void attempt() {
        if (result.isDone()) return;
        if (!Methods.isShort(method)) {
            connect();
            return;
        }
        continueWith(
                client.limit(client.lane(isUrgent).acquirePermit(), deadline),
                granted -> {
                    hasPermit.set(true);
                    if (result.isDone()) releasePermit();
                    else connect();
                });
    }

    private void releasePermit() {
        if (hasPermit.getAndSet(false)) client.lane(isUrgent).releasePermit();
    }

    private void connect() {
        continueWith(
                client.connect(isUrgent, deadline),
                connection ->
                        continueWith(
                                client.headers(connection, needsLeader, deadline),
                                headers -> send(connection, headers)));
    }

    private <T> void continueWith(CompletableFuture<T> step, Consumer<T> next) {
        pendingStep = step;
        if (result.isDone()) step.cancel(false);
        var unused =
                step.whenComplete((value, failure) ->
                        runOrFail(() -> {
                            if (failure == null) next.accept(value);
                            else onFailureBeforeSend(Status.fromThrowable(failure));
                        }));
    }

    /** Runs a step on a thread that would swallow its exception, and leave the caller waiting. */
    private void runOrFail(Runnable step) {
        try {
            step.run();
        } catch (RuntimeException | Error e) {
            fail(GrpcClientConnection.toStatus(e), new Metadata());
        }
    }

    private void onFailureBeforeSend(Status status) {
        boolean persists = policy == RetryPolicy.PERSISTENT;
        if (client.isRetryable(status, persists ? policy : RetryPolicy.READ)) {
            retry(status, new Metadata());
        } else {
            fail(status, new Metadata());
        }
    }

    private void send(Channel connection, Metadata headers) {
        // Set first, so that a thread that cancels the call either sees it or prevents the send.
        sent = true;
        ReqT message = request;
        if (message == null || abandoned || result.isDone()) {
            sent = false;
            result.cancel(false);
            return;
        }
        headers.merge(extraMetadata);
        ClientCall<ReqT, RespT> call = connection.newCall(method, optionsForThisThread());
        startAttempt(
                call,
                headers,
                message,
                (response, status, trailers) -> {
                    if (response.isPresent()) result.complete(response.get());
                    else runOrFail(() -> onAttemptFailure(connection, headers, status, trailers));
                });
        var unused =
                result.whenComplete((response, failure) -> {
                    if (result.isCancelled()) call.cancel("cancelled by the caller", null);
                });
    }

    private CallOptions optionsForThisThread() {
        boolean isCaller = Thread.currentThread().equals(caller);
        if (client.isInProcess()) {
            return isCaller ? options.withOption(InProcessServer.CALLER_WAITS, true) : options;
        }
        boolean mayWrite =
                !client.follows(SHIELDS_FROM_APPLICATION)
                        || (isCaller && client.survivesInterrupts());
        return mayWrite ? options : options.withOption(GrpcClientConnection.ASYNC_WRITES, true);
    }

    private void onAttemptFailure(
            Channel connection, Metadata headers, Status status, Metadata trailers) {
        if (!Statuses.hadNoEffect(status)) hasLostAttempt = true;
        if (!Statuses.isSettled(status)) mayBeAppliedLater = true;
        sent = false;
        client.onFailure(connection, headers, status);
        // A token that a proxy forwards cannot be renewed, and would be rejected again.
        boolean hasOutdatedToken =
                extraMetadata.containsKey(RpcClient.TOKEN_KEY)
                        && Statuses.text(status).equals(Statuses.AUTH_REVISION_OLD);
        if (client.isRetryable(status, policy) && !hasOutdatedToken) retry(status, trailers);
        else fail(status, trailers);
    }

    private void retry(Status status, Metadata trailers) {
        releasePermit();
        long now = System.nanoTime();
        if (backoff == null) {
            backoff = client.newBackoff();
            firstFailureNanos = now;
        }
        long retryNanos = client.config().retryTimeout().toNanos();
        if (abandoned
                || (policy != RetryPolicy.PERSISTENT && now - firstFailureNanos >= retryNanos)) {
            fail(status, trailers);
            return;
        }
        long delayNanos = backoff.nextDelayNanos(now);
        if (deadline != null && deadline.timeRemaining(TimeUnit.NANOSECONDS) <= delayNanos) {
            Status expired = Statuses.DEADLINE_EXCEEDED.withCause(status.asRuntimeException());
            schedule(
                    () -> fail(client.isClosed() ? Statuses.CLIENT_CLOSED : expired, trailers),
                    deadline.timeRemaining(TimeUnit.NANOSECONDS));
        } else {
            schedule(this::attempt, delayNanos);
        }
    }

    private void schedule(Runnable task, long delayNanos) {
        var unused =
                client.schedule(
                        () ->
                                runOrFail(() ->
                                        client.tasks(isUrgent).execute(() -> runOrFail(task))),
                        delayNanos);
    }

    private void fail(Status status, Metadata trailers) {
        result.completeExceptionally(status.asRuntimeException(trailers));
    }

    /** Starts a single attempt of a unary RPC. */
    static <ReqT, RespT> void startAttempt(
            ClientCall<ReqT, RespT> call,
            Metadata metadata,
            ReqT request,
            AttemptListener<RespT> listener) {
        call.start(
                new ClientCall.Listener<RespT>() {
                    private Optional<RespT> response = Optional.empty();

                    @Override
                    public void onMessage(RespT message) {
                        response = Optional.of(message);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        if (!status.isOk()) {
                            listener.onComplete(Optional.empty(), status, trailers);
                        } else if (response.isEmpty()) {
                            listener.onComplete(
                                    Optional.empty(),
                                    Status.INTERNAL.withDescription(
                                            "the server completed the RPC without a response"),
                                    trailers);
                        } else {
                            listener.onComplete(response, status, trailers);
                        }
                    }
                },
                metadata);
        call.request(2);
        try {
            call.sendMessage(request);
        } catch (RuntimeException | Error e) {
            call.cancel("cannot send the request: " + e, e);
            return;
        }
        call.halfClose();
    }
}
