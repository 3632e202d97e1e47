package io.quorate.api.http.grpc.server;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;

import org.jspecify.annotations.Nullable;

import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A call of a gRPC handler that does not come from {@link GrpcServerConnection}: from this process,
 * the JSON gateway or the plugin host. A subclass reports the client's events and sends the
 * responses. Thread-safe.
 *
 * <p>The handler's callbacks run one at a time, in this order. Those that are still pending when
 * the call ends are dropped.
 *
 * <pre>
 *   start -> ready | message | halfClose -> ... -> complete   closed by the handler
 *                                               -> cancel     disconnect, deadline or failure
 * </pre>
 */
public abstract class HandlerCall<ReqT, RespT> extends ServerCall<ReqT, RespT> {
    private record Ending(Status status, boolean cancelled) {}

    private final MethodDescriptor<ReqT, RespT> method;
    private final Attributes attributes;
    private final CallbackQueue callbacks;

    /** Null while the call is open. */
    private final AtomicReference<@Nullable Ending> ending = new AtomicReference<>();

    private volatile Listener<ReqT> listener = new Listener<>() {};

    /** Confined to the callbacks. */
    private boolean finished;

    /**
     * Creates a call that runs no callback before {@link #runOn} or {@link #runOnThisThread}.
     *
     * @param queueBytes the size of the undelivered requests at which {@link #queueRequest} blocks
     */
    protected HandlerCall(
            MethodDescriptor<ReqT, RespT> method, Attributes attributes, int queueBytes) {
        this.method = method;
        this.attributes = attributes;
        this.callbacks = new CallbackQueue(queueBytes, () -> {});
    }

    /** Runs one of the handler's callbacks, and ends the call if it throws. */
    protected abstract void invoke(Runnable callback);

    /** Runs the handler's last callback, and then releases what the call holds. Called once. */
    protected abstract void finish(Runnable lastCallback);

    /**
     * Reports that the call has been closed or cancelled. Called once, by the thread that did it.
     */
    protected void afterEnd(Status status, Metadata trailers) {}

    // ---- The client's events

    /** Queues the start of the handler. Call this before reporting any other event. */
    protected final void start(ServerCallHandler<ReqT, RespT> handler, Metadata headers) {
        callbacks.signal(
                whileOpen(() -> invoke(() -> listener = handler.startCall(this, headers))));
    }

    /**
     * Queues a request until the handler asks for it. Blocks while the queue is full.
     *
     * @param delivery passes the request to {@link #listener} through {@link #invoke}
     * @return false after an interrupt, which is kept
     */
    protected final boolean queueRequest(Runnable delivery, int bytes) {
        return callbacks.add(whileOpen(delivery), bytes);
    }

    /** Blocks while the queue is full. An interrupt ends the wait, and is kept. */
    protected final void awaitRoom() {
        callbacks.awaitRoom();
    }

    /** Reports that the client has sent its last request. */
    protected final void halfClose() {
        callbacks.end(whileOpen(this::deliverHalfClose));
    }

    /** Runs among the callbacks, after the last request. */
    protected void deliverHalfClose() {
        invoke(listener::onHalfClose);
    }

    /** Reports that the client can accept responses. */
    protected final void signalReady() {
        callbacks.ready(whileOpen(() -> invoke(listener::onReady)));
    }

    /** Ends the call without the handler's consent. Returns false if it had already ended. */
    protected final boolean tryCancel(Status reason) {
        return end(new Ending(reason, true), new Metadata());
    }

    // ---- Running the callbacks

    /**
     * Lets the callbacks run, in tasks that last while some are pending. Only the first call
     * counts.
     */
    protected final void runOn(Executor executor) {
        callbacks.open(executor);
    }

    /** Runs all callbacks on this thread. An interrupt cancels the call, and is kept. */
    protected final void runOnThisThread() {
        var tasks = new LinkedBlockingQueue<Runnable>();
        callbacks.open(tasks::offer);
        boolean interrupted = false;
        while (!finished) {
            try {
                tasks.take().run();
            } catch (InterruptedException e) {
                interrupted = true;
                tryCancel(Status.CANCELLED);
            }
        }
        if (interrupted) Thread.currentThread().interrupt();
    }

    /** Runs a whole call on this thread. The only request is delivered regardless of demand. */
    protected final void runWithRequest(
            ServerCallHandler<ReqT, RespT> handler, Metadata headers, ReqT request) {
        start(handler, headers);
        request(1);
        queueRequest(() -> invoke(() -> listener.onMessage(request)), 0);
        halfClose();
        runOnThisThread();
    }

    /** Drops the pending and later callbacks, so that {@link #finish} is the next to run. */
    protected final void stopCallbacks() {
        callbacks.abort(() -> {
            finished = true;
            finish(() -> {
                if (isCancelled()) listener.onCancel();
                else listener.onComplete();
            });
        });
    }

    private boolean end(Ending how, Metadata trailers) {
        if (!ending.compareAndSet(null, how)) return false;
        try {
            afterEnd(how.status(), trailers);
        } finally {
            stopCallbacks();
        }
        return true;
    }

    private Runnable whileOpen(Runnable callback) {
        return () -> {
            if (isOpen()) callback.run();
        };
    }

    /** Returns the handler's listener. Only a callback may use it. */
    protected final Listener<ReqT> listener() {
        return listener;
    }

    /** Returns whether the call has been neither closed nor cancelled. */
    protected final boolean isOpen() {
        return ending.get() == null;
    }

    /** Returns the status of a call that has ended. */
    protected final Status finalStatus() {
        return Objects.requireNonNull(ending.get()).status();
    }

    // ---- io.grpc.ServerCall

    @Override
    public final void request(int messages) {
        callbacks.request(messages);
    }

    @Override
    public void sendHeaders(Metadata headers) {
        // Only a plugin's clients receive response metadata.
    }

    /** Does nothing if the call has ended, which the handler's other threads cannot know. */
    @Override
    public void close(Status status, Metadata trailers) {
        end(new Ending(status, false), trailers);
    }

    @Override
    public boolean isReady() {
        return isOpen();
    }

    @Override
    public final boolean isCancelled() {
        Ending current = ending.get();
        return current != null && current.cancelled();
    }

    @Override
    public final Attributes getAttributes() {
        return attributes;
    }

    @Override
    public final MethodDescriptor<ReqT, RespT> getMethodDescriptor() {
        return method;
    }
}
