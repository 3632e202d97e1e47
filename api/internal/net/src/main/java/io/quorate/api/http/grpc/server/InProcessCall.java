package io.quorate.api.http.grpc.server;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.http.grpc.client.GrpcClientConnection;
import io.quorate.api.http.grpc.client.GrpcClientSettings;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The client's side of a call within the process. Its listener runs on the thread that causes the
 * event, which is normally the handler's, so it must not block.
 */
final class InProcessCall<ReqT, RespT> extends ClientCall<ReqT, RespT> {
    /** What a queued message costs beyond its size. */
    static final int MESSAGE_OVERHEAD_BYTES = 128;

    private static final System.Logger LOG = System.getLogger("io.quorate.api.http");

    private final InProcessServer.Connection connection;
    private final MethodDescriptor<ReqT, RespT> method;
    private final CallOptions options;
    private final GrpcClientSettings settings;
    private final CallbackQueue callbacks;
    private final AtomicBoolean isCloseDelivered = new AtomicBoolean();

    /** Whether the handler may have been told to wait for the client's next request. */
    private final AtomicBoolean awaitsRequest = new AtomicBoolean();

    private Listener<RespT> listener = new Listener<>() {};
    private Metadata headers = new Metadata();
    private boolean runsOnCaller;

    /** Null if the call has not been admitted. */
    private volatile @Nullable InProcessServerCall<?, ?> server;

    InProcessCall(
            InProcessServer.Connection connection,
            GrpcClientSettings settings,
            MethodDescriptor<ReqT, RespT> method,
            CallOptions options) {
        this.connection = connection;
        this.method = method;
        this.options = options;
        this.settings = settings;
        this.callbacks =
                new CallbackQueue(
                        GrpcClientSettings.STREAM_QUEUE_BYTES,
                        () -> requireNonNull(server).signalReady());
    }

    // ---- io.grpc.ClientCall

    @Override
    public void start(Listener<RespT> responseListener, Metadata metadata) {
        listener = responseListener;
        headers = metadata;
        callbacks.open(Runnable::run);
        try {
            InProcessServerCall<?, ?> admitted =
                    connection.admit(this, method.getFullMethodName(), options);
            server = admitted;
            admitted.start(metadata);
            if (!method.getType().clientSendsOneMessage()) admitted.open(false);
        } catch (StatusRuntimeException refusal) {
            fail(refusal.getStatus());
        }
    }

    @Override
    public void request(int messages) {
        callbacks.request(messages);
        InProcessServerCall<?, ?> target = server;
        if (target != null && awaitsRequest.getAndSet(false)) target.signalReady();
    }

    /**
     * The handler gets a copy that it parses like any other request. The member keeps parts of a
     * request, which must therefore neither share a buffer nor exceed the parser's limits.
     */
    @Override
    public void sendMessage(ReqT message) {
        InProcessServerCall<?, ?> target = server;
        if (target == null) return;
        runsOnCaller =
                options.getOption(InProcessServer.CALLER_WAITS)
                        && connection.mayRunOnCaller(message, headers);
        int limit =
                requireNonNullElse(options.getMaxOutboundMessageSize(), settings.maxSendBytes());
        try (InputStream in = method.streamRequest(message)) {
            int size = in.available();
            if (size > limit) fail(tooLarge("trying to send", size, limit));
            else target.onRequest(in.readNBytes(size));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void halfClose() {
        InProcessServerCall<?, ?> target = server;
        if (target == null) return;
        target.halfClose();
        target.open(runsOnCaller);
    }

    @Override
    public void cancel(@Nullable String message, @Nullable Throwable cause) {
        fail(Status.CANCELLED.withDescription(message).withCause(cause));
    }

    /** Ends both sides at once, unless the listener has the final status. */
    void fail(Status status) {
        InProcessServerCall<?, ?> target = server;
        callbacks.abort(() -> deliverClose(status, new Metadata()));
        if (target != null) target.tryCancel(status);
    }

    /** Uses the messages of grpc-go, which etcd's clients print. */
    static Status tooLarge(String action, int size, int limit) {
        return Status.RESOURCE_EXHAUSTED.withDescription(
                action + " message larger than max (" + size + " vs. " + limit + ")");
    }

    // ---- Events from the server's side

    /**
     * Returns whether the handler should send another response.
     *
     * @param hasMemory whether the server can spare memory for one that the client has not
     *     requested
     */
    boolean isReady(boolean hasMemory) {
        if (!callbacks.hasRoom()) return false;
        if (hasMemory) return true;
        awaitsRequest.set(true);
        return callbacks.hasDemand();
    }

    /** Reads a response before it returns. Blocks while the client has too many unread ones. */
    void onResponse(InputStream in) throws IOException {
        int size = in.available();
        int limit =
                requireNonNullElse(options.getMaxInboundMessageSize(), settings.maxMessageBytes());
        if (size > limit) {
            fail(tooLarge("grpc: received", size, limit));
            return;
        }
        if (!callbacks.hasDemand()) chargeUnread(size);
        RespT response;
        try {
            response = method.parseResponse(in);
        } catch (OutOfMemoryError e) {
            fail(GrpcClientConnection.toStatus(e));
            return;
        }
        if (!callbacks.add(() -> deliver(response), size + MESSAGE_OVERHEAD_BYTES)) {
            cancel("interrupted", null);
        }
    }

    private void chargeUnread(int nextBytes) {
        requireNonNull(server).chargeResponses(callbacks.queuedBytes() + nextBytes);
    }

    private void deliver(RespT response) {
        chargeUnread(0);
        try {
            listener.onMessage(response);
        } catch (RuntimeException | Error e) {
            fail(GrpcClientConnection.toStatus(e));
        }
    }

    /** As over a socket, the client does not see the cause of a status. */
    void onClose(Status status, Metadata trailers) {
        callbacks.end(() -> deliverClose(status.withCause(null), trailers));
    }

    private void deliverClose(Status status, Metadata trailers) {
        if (isCloseDelivered.getAndSet(true)) return;
        try {
            listener.onClose(status, trailers);
        } catch (RuntimeException | Error e) {
            LOG.log(System.Logger.Level.ERROR, "onClose of an in-process call failed", e);
        }
    }
}
