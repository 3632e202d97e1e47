package io.quorate.engine.service.host.grpc;

import com.google.protobuf.Message;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.quorate.api.common.PluginFailureException;
import io.quorate.api.http.GrpcTimeout;
import io.quorate.api.http.RawMarshaller;
import io.quorate.api.http.grpc.server.HandlerCall;
import io.quorate.engine.service.extension.MessageSizes;
import io.quorate.engine.service.host.call.CallScope;
import io.quorate.engine.service.host.call.MemberAccess;
import io.quorate.engine.service.host.call.PluginRunner;
import io.quorate.engine.service.host.call.Statuses;
import io.quorate.engine.service.host.connection.GuardedStream;
import io.quorate.engine.service.host.memory.Charge;
import io.quorate.spi.service.StoreException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * A gRPC call as a plugin sees it. One virtual thread per call invokes the plugin's callbacks
 * serially, each on one of the plugin's threads and within its timeout.
 *
 * <p>Helidon sees only serialized messages, so no plugin code runs on its threads. This class
 * supplies the statuses for exceptions, deadlines and inbound demand (ADR 4, D4, D11 and D15).
 * Thread-safe.
 */
final class PluginCall<ReqT, RespT> extends HandlerCall<ReqT, RespT>
        implements CallScope.Client, ResponseQueue.Listener {
    private static final Metadata.Key<String> TIMEOUT_HEADER =
            Metadata.Key.of("grpc-timeout", Metadata.ASCII_STRING_MARSHALLER);

    /** A message without a descriptor may have an object for every two bytes. */
    private static final long LITE_MESSAGE_EXPANSION = 48;

    private final MethodDescriptor<ReqT, RespT> method;
    private final Supplier<ServerCallHandler<ReqT, RespT>> handler;
    private final PluginRunner plugin;
    private final Metadata headers;
    private final GuardedStream stream;
    private final CallScope scope;
    private final ResponseQueue responses;
    private final Charge requestCharge;

    /** Completes when the plugin or the server has decided the status. */
    private final CompletableFuture<Boolean> closed = new CompletableFuture<>();

    /** Completes when the status is final. */
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

    private volatile Context.@Nullable CancellableContext context;

    /** When the running callback times out; null between callbacks. */
    private volatile @Nullable Deadline callbackDeadline;

    /** Whether the previous callback has returned. Confined to the call's thread. */
    private boolean responsive = true;

    /**
     * Creates a call.
     *
     * @param handler instantiates the service; plugin code
     */
    PluginCall(
            MethodDescriptor<ReqT, RespT> method,
            Supplier<ServerCallHandler<ReqT, RespT>> handler,
            PluginRunner plugin,
            MemberAccess member,
            ServerCall<byte[], byte[]> transport,
            Metadata headers,
            GrpcStream stream) {
        super(method, stream.connection().attributes(), /* queueBytes= */ 1);
        this.method = method;
        this.handler = handler;
        this.plugin = plugin;
        this.headers = headers;
        this.stream = stream.stream();
        this.scope =
                new CallScope(
                        member,
                        plugin,
                        "/" + method.getFullMethodName(),
                        headers,
                        getAttributes(),
                        this);
        this.responses = new ResponseQueue(transport, stream, member, this);
        this.requestCharge = member.memory().forCall();
    }

    // ---- Events from Helidon

    /** Authenticates the call and starts it. Returns the listener for helidon-grpc. */
    Listener<byte[]> start() {
        Deadline deadline = null;
        Status admission = scope.admit();
        try {
            OptionalLong nanos =
                    GrpcTimeout.parse(Objects.requireNonNullElse(headers.get(TIMEOUT_HEADER), ""));
            if (nanos.isPresent()) {
                deadline = Deadline.after(nanos.getAsLong(), TimeUnit.NANOSECONDS);
                failUnless(
                        ended,
                        deadline.timeRemaining(TimeUnit.NANOSECONDS),
                        () ->
                                Status.DEADLINE_EXCEEDED.withDescription(
                                        "context deadline exceeded"));
            }
        } catch (IllegalArgumentException e) {
            admission = Status.INTERNAL.withDescription(e.getMessage());
        }
        if (admission.isOk()) {
            Deadline callDeadline = deadline;
            stream.onCallStart();
            start((_, _) -> startService(callDeadline), headers);
            signalReady();
            Thread.ofVirtual().name("extension-call").start(this::run);
        } else {
            fail(admission);
            scope.close();
        }
        return new Listener<>() {
            @Override
            public void onMessage(byte[] message) {
                // Blocks until the plugin has asked for the message, or the call is closed.
                queueRequest(() -> deliverRequest(message), 1);
                awaitRoom();
            }

            @Override
            public void onHalfClose() {
                halfClose();
            }

            @Override
            public void onCancel() {
                fail(Status.INTERNAL.withDescription("the transport has failed"));
            }
        };
    }

    private void failUnless(
            CompletableFuture<Boolean> event, long nanos, Supplier<Status> failure) {
        var _ =
                event.copy()
                        .completeOnTimeout(false, nanos, TimeUnit.NANOSECONDS)
                        .thenAccept(happened -> {
                            if (!happened) fail(failure.get());
                        });
    }

    // ---- The plugin's callbacks

    private void run() {
        try (scope;
                requestCharge) {
            runOnThisThread();
        } finally {
            stream.onCallEnd();
        }
    }

    private Listener<ReqT> startService(@Nullable Deadline deadline) {
        Context.CancellableContext created =
                deadline == null
                        ? Context.ROOT.withCancellation()
                        : Context.ROOT.withDeadline(deadline, plugin.deadlines());
        context = created;
        Context previous = created.attach();
        try {
            return handler.get().startCall(this, headers);
        } finally {
            created.detach(previous);
        }
    }

    /** Delivers the last callback, unless an earlier one may still be running. */
    @Override
    protected void finish(Runnable lastCallback) {
        // A call that the plugin has closed can still fail while its responses are written.
        ended.join();
        Context.CancellableContext current = context;
        if (current == null) return;
        var _ =
                scope.run(
                                () -> {
                                    try (current) {
                                        if (responsive) current.run(lastCallback);
                                    }
                                })
                        .join();
        if (current.isCancelled()) return;
        // The plugin had no free thread. The timer would retain the context until the client's
        // deadline.
        try {
            plugin.deadlines().execute(current::close);
        } catch (RejectedExecutionException e) {
            // The member is stopping, and has discarded the timer.
        }
    }

    private void deliverRequest(byte[] message) {
        // The credentials of a long-lived stream can expire, and auth can be enabled meanwhile.
        Status admission = method.getType().clientSendsOneMessage() ? Status.OK : scope.admit();
        if (admission.isOk() && !requestCharge.growTo(message.length + parsedBytes(message))) {
            admission = Statuses.OVERLOADED;
        }
        if (admission.isOk()) {
            invoke(() ->
                    listener()
                            .onMessage(
                                    method.parseRequest(RawMarshaller.INSTANCE.stream(message))));
        } else {
            fail(admission);
        }
    }

    private long parsedBytes(byte[] message) {
        if (!(method.getRequestMarshaller()
                instanceof MethodDescriptor.PrototypeMarshaller<?> marshaller)) {
            return message.length;
        }
        return marshaller.getMessagePrototype() instanceof Message prototype
                ? MessageSizes.parsed(prototype, message)
                : LITE_MESSAGE_EXPANSION * message.length;
    }

    @Override
    protected void deliverHalfClose() {
        // A client can delay the end of its request, and the method runs only now.
        Status admission = scope.admit();
        if (!admission.isOk()) {
            fail(admission);
            return;
        }
        super.deliverHalfClose();
        if (method.getType().serverSendsOneMessage()) {
            failUnless(
                    closed,
                    plugin.timeout().toNanos(),
                    () -> plugin.reportNoResponse(method.getFullMethodName()));
        }
    }

    /** Runs a callback in the call's context. */
    @Override
    protected void invoke(Runnable callback) {
        callbackDeadline = Deadline.after(plugin.timeout().toNanos(), TimeUnit.NANOSECONDS);
        Status status =
                scope.run(
                                () -> {
                                    Context current = context;
                                    if (!isCancelled()) {
                                        (current == null ? Context.ROOT : current).run(callback);
                                    }
                                })
                        .join();
        if (!status.isOk() && !isClosed()) fail(status);
        callbackDeadline = null;
        responsive =
                !(status.getCause() instanceof PluginFailureException failure)
                        || failure.reason() != PluginFailureException.Reason.TIMED_OUT;
    }

    // ---- Completion

    /** Returns whether the status has been decided, so that further requests are discarded. */
    boolean isClosed() {
        return closed.isDone();
    }

    @Override
    public void fail(Status status) {
        synchronized (this) {
            if (isCancelled() || !responses.abort(status)) return;
            tryCancel(status);
        }
        markClosed();
        ended.complete(true);
        Context.CancellableContext current = context;
        // The context's listeners are plugin code, and a running callback may be waiting for them.
        if (current != null) {
            var _ = scope.run(() -> current.cancel(status.asException()));
        }
    }

    private void markClosed() {
        scope.endRequests();
        closed.complete(true);
        stopCallbacks();
    }

    @Override
    public void onReady() {
        signalReady();
    }

    @Override
    public void onWriteFailed(Status status) {
        fail(status);
    }

    @Override
    public void onClosing(Status status) {
        Status.Code code = status.getCode();
        scope.audit(
                code.name(),
                Objects.requireNonNullElse(status.getDescription(), ""),
                code == Status.Code.UNAUTHENTICATED || code == Status.Code.PERMISSION_DENIED);
        // After fail() has replaced the status, it must be the one that ends the call.
        synchronized (this) {
            super.close(status, new Metadata());
        }
        ended.complete(true);
    }

    @Override
    public void awaitReady() {
        try {
            responses.awaitReady();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    // ---- io.grpc.ServerCall

    @Override
    public void sendHeaders(Metadata responseHeaders) {
        responses.sendHeaders(responseHeaders);
    }

    @Override
    public void sendMessage(RespT message) {
        try (InputStream serialized = method.streamResponse(message)) {
            Status status = responses.send(serialized.readAllBytes());
            if (!status.isOk()) fail(status);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close(Status status, Metadata trailers) {
        // A callback that was interrupted at its timeout must not report success.
        Deadline deadline = callbackDeadline;
        if (deadline != null && deadline.isExpired()) fail(plugin.timedOut());
        // StreamObserver.onError reports an exception that gRPC does not know as UNKNOWN.
        boolean fromStore = status.getCode() == Status.Code.UNKNOWN;
        markClosed();
        responses.close(
                fromStore && status.getCause() instanceof StoreException e
                        ? Statuses.of(e)
                        : status,
                trailers);
    }

    @Override
    public boolean isReady() {
        return responses.isReady();
    }
}
