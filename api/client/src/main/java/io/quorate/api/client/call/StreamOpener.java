package io.quorate.api.client.call;

import io.grpc.Channel;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.rpc.Backoff;
import io.quorate.api.client.rpc.RetryPolicy;
import io.quorate.api.client.rpc.RpcClient;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Opens the successive streams of one streaming RPC, with backoff between them. One thread at a
 * time uses it, and any thread may {@link #close} it.
 */
public final class StreamOpener<ReqT, RespT> implements AutoCloseable {
    public static final Status CLOSED = Status.CANCELLED.withDescription("closed by the caller");

    private final RpcClient rpc;
    private final MethodDescriptor<ReqT, RespT> method;
    private final boolean needsLeader;
    private final @Nullable Deadline deadline;
    private final Backoff backoff;

    /** Null before the first failure. */
    private @Nullable Deadline retryDeadline;

    /** What {@link #close} must end: a wait or a stream. */
    private volatile Runnable canceller = () -> {};

    private volatile boolean closed;

    public StreamOpener(
            RpcClient rpc,
            MethodDescriptor<ReqT, RespT> method,
            boolean needsLeader,
            @Nullable Deadline deadline) {
        this.rpc = rpc;
        this.method = rpc.inNamespace(method);
        this.needsLeader = needsLeader;
        this.deadline = deadline;
        this.backoff = rpc.newBackoff();
    }

    /** Closes the previous stream, and makes one attempt to open the next. */
    public RpcStream<ReqT, RespT> open() {
        canceller.run();
        Channel connection = await(rpc.connect(deadline));
        Metadata headers = await(rpc.headers(connection, needsLeader, deadline));
        var stream = new RpcStream<>(rpc, connection, headers, method, deadline);
        onClose(stream::close);
        return stream;
    }

    /** Waits before the next attempt, or throws the failure if the policy allows none. */
    public void backOff(StatusRuntimeException failure, RetryPolicy policy) {
        canceller.run();
        if (retryDeadline == null) {
            retryDeadline =
                    Deadline.after(rpc.config().retryTimeout().toNanos(), TimeUnit.NANOSECONDS);
        }
        boolean hasTime = policy == RetryPolicy.PERSISTENT || !retryDeadline.isExpired();
        if (closed || !hasTime || !rpc.isRetryable(failure.getStatus(), policy)) throw failure;
        long delayNanos = backoff.nextDelayNanos(System.nanoTime());
        if (deadline != null) {
            delayNanos = Math.min(delayNanos, deadline.timeRemaining(TimeUnit.NANOSECONDS));
        }
        var elapsed = new CompletableFuture<Boolean>();
        var unused = rpc.schedule(() -> elapsed.complete(true), delayNanos);
        await(elapsed);
    }

    private <T> T await(CompletableFuture<T> step) {
        onClose(() -> step.cancel(false));
        try {
            if (closed) throw CLOSED.asRuntimeException();
            return RpcClient.await(step);
        } catch (StatusRuntimeException e) {
            throw Failures.of(e);
        }
    }

    private void onClose(Runnable action) {
        canceller = action;
        if (closed) action.run();
    }

    public boolean isClosed() {
        return closed;
    }

    @Override
    public void close() {
        closed = true;
        canceller.run();
    }
}
