package io.quorate.engine.service.host.call;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;

import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A call to the v3 API within the process, with one request message. Thread-safe. */
final class LocalCall<ReqT> extends ServerCall<ReqT, Object> {
    private final ServerMethodDefinition<ReqT, Object> method;
    private final Attributes attributes;
    private final Consumer<InputStream> responses;
    private final CompletableFuture<Status> status = new CompletableFuture<>();
    private volatile boolean cancelled;

    /**
     * Creates the call.
     *
     * @param responses reads each serialized response. It may block, and cancels the call by
     *     throwing
     */
    LocalCall(
            ServerMethodDefinition<ReqT, Object> method,
            Attributes attributes,
            Consumer<InputStream> responses) {
        this.method = method;
        this.attributes = attributes;
        this.responses = responses;
    }

    /** Runs the call on this thread, until it is closed or cancelled. */
    void run(Metadata headers, ReqT request) {
        try (Context.CancellableContext context = Context.ROOT.withCancellation()) {
            context.run(() -> invoke(headers, request));
        }
    }

    private void invoke(Metadata headers, ReqT request) {
        Listener<ReqT> listener = new Listener<>() {};
        try {
            listener = method.getServerCallHandler().startCall(this, headers);
            if (!status.isDone()) {
                listener.onMessage(request);
                listener.onHalfClose();
            }
        } catch (RuntimeException | Error e) {
            cancel(Statuses.of(e));
        }
        var _ = status.join();
        if (cancelled) listener.onCancel();
        else listener.onComplete();
    }

    /** Returns the final status. The future never fails. */
    CompletableFuture<Status> status() {
        return status;
    }

    /** Ends the call, unless it has ended. */
    void cancel(Status reason) {
        if (status.isDone()) return;
        cancelled = true;
        status.complete(reason);
    }

    @Override
    public void request(int messages) {
        // The only request is delivered regardless of demand.
    }

    @Override
    public void sendHeaders(Metadata headers) {
        // The store has no use for response metadata.
    }

    @Override
    public void sendMessage(Object message) {
        try (InputStream serialized = getMethodDescriptor().streamResponse(message)) {
            if (!status.isDone()) responses.accept(serialized);
        } catch (IOException | RuntimeException e) {
            cancel(Statuses.of(e));
        }
    }

    @Override
    public void close(Status closeStatus, Metadata trailers) {
        status.complete(closeStatus);
    }

    @Override
    public boolean isReady() {
        return !status.isDone();
    }

    @Override
    public boolean isCancelled() {
        return cancelled;
    }

    @Override
    public Attributes getAttributes() {
        return attributes;
    }

    @Override
    public MethodDescriptor<ReqT, Object> getMethodDescriptor() {
        return method.getMethodDescriptor();
    }
}
