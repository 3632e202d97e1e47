package io.quorate.api.client.call;

import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.BidiStream;
import io.quorate.api.client.ResponseStream;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.client.rpc.Statuses;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** One attempt of a streaming RPC; see {@link BidiStream}. */
public final class RpcStream<ReqT, RespT> implements ResponseStream<RespT> {
    /** The messages that are parsed ahead of the reader. Each can have megabytes. */
    private static final int PREFETCH_MESSAGES = 2;

    private final ClientCall<ReqT, RespT> call;
    private final Consumer<Status> onFailure;

    /** Unread messages of a member in this process stay within its memory budget instead. */
    private final boolean prefetches;

    /** The messages, and then one empty element for the end. A monitor would pin on Java 21. */
    private final BlockingQueue<Optional<RespT>> received = new LinkedBlockingQueue<>();

    private volatile @Nullable StatusRuntimeException failure;

    // Confined to the receiving thread.
    private boolean ended;
    private long idleNanos = Long.MAX_VALUE;
    private Runnable idleAction = () -> {};

    RpcStream(
            RpcClient rpc,
            Channel connection,
            Metadata headers,
            MethodDescriptor<ReqT, RespT> method,
            @Nullable Deadline deadline) {
        this.prefetches = !rpc.isInProcess();
        this.onFailure = status -> rpc.onFailure(connection, headers, status);
        this.call = connection.newCall(method, rpc.streamOptions().withDeadline(deadline));
        call.start(new Listener(), headers);
        if (prefetches) call.request(PREFETCH_MESSAGES);
    }

    public void send(ReqT request) {
        call.sendMessage(request);
    }

    public void halfClose() {
        call.halfClose();
    }

    @Override
    public Optional<RespT> next() {
        if (!prefetches && !ended) call.request(1);
        Optional<RespT> message = ended ? Optional.empty() : take();
        if (message.isPresent()) {
            if (prefetches) call.request(1);
            return message;
        }
        ended = true;
        StatusRuntimeException reason = failure;
        if (reason != null) throw Failures.of(reason);
        return message;
    }

    /** Runs an action each time that {@link #next} has waited for the given period. */
    public void whileIdle(Duration period, Runnable action) {
        idleNanos = period.toNanos();
        idleAction = action;
    }

    private Optional<RespT> take() {
        try {
            while (true) {
                var element = received.poll(idleNanos, TimeUnit.NANOSECONDS);
                if (element != null) return element;
                idleAction.run();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            call.cancel("interrupted", e);
            failure = Statuses.INTERRUPTED.withCause(e).asRuntimeException();
            return Optional.empty();
        }
    }

    /** Reports a failure that the server has sent as a message. */
    public void reportFailure(Status status) {
        onFailure.accept(status);
    }

    @Override
    public void close() {
        call.cancel("closed by the caller", null);
    }

    /** Runs on the connection's reader thread, so it only queues events and never blocks. */
    private final class Listener extends ClientCall.Listener<RespT> {
        @Override
        public void onMessage(RespT message) {
            received.add(Optional.of(message));
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (!status.isOk()) {
                onFailure.accept(status);
                failure = status.asRuntimeException(trailers);
            }
            received.add(Optional.empty());
        }
    }
}
