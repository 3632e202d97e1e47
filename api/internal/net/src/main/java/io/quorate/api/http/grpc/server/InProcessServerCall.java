package io.quorate.api.http.grpc.server;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.quorate.api.http.ConnectionAttributes;
import io.quorate.api.http.memory.RequestMemory;
import io.quorate.api.http.memory.ServerMemory;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * The handler's side of an {@link InProcessCall}. Its context is independent of the caller's. As on
 * a socket, its callbacks have a thread only while events are pending. Thread-safe.
 */
final class InProcessServerCall<ReqT, RespT> extends HandlerCall<ReqT, RespT> {
    static final Status DEADLINE_EXCEEDED =
            Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded");

    /** Measuring loads protobuf's descriptors, and a copy is no larger than the caller's object. */
    private static final int MAX_UNMEASURED_BYTES = 1 << 10;

    private final InProcessServer.Connection connection;
    private final GrpcServer server;
    private final InProcessCall<?, ?> client;
    private final ServerMethodDefinition<ReqT, RespT> definition;
    private final Executor executor;
    private final RequestMemory memory;
    private final @Nullable Deadline deadline;
    private final Context.CancellableContext context = Context.ROOT.withCancellation();
    private volatile @Nullable Future<?> deadlineTimer;

    InProcessServerCall(
            InProcessServer.Connection connection,
            GrpcServer server,
            InProcessCall<?, ?> client,
            ServerMethodDefinition<ReqT, RespT> definition,
            Executor executor,
            RequestMemory memory,
            @Nullable Deadline deadline) {
        super(
                definition.getMethodDescriptor(),
                executor.equals(server.executor())
                        ? Attributes.EMPTY
                        : Attributes.newBuilder()
                                .set(ConnectionAttributes.EXECUTOR, executor)
                                .build(),
                server.settings().streamQueueBytes());
        this.executor = executor;
        this.connection = connection;
        this.server = server;
        this.client = client;
        this.definition = definition;
        this.memory = memory;
        this.deadline = deadline;
    }

    // ---- Events from the client's side

    void start(Metadata headers) {
        start(definition.getServerCallHandler(), headers);
        if (!getMethodDescriptor().getType().serverSendsOneMessage()) signalReady();
        connection.register(client);
    }

    /**
     * Lets the callbacks run. Only the first call has an effect.
     *
     * @param runsOnCaller the deadline is then checked only when the handler responds
     */
    void open(boolean runsOnCaller) {
        if (runsOnCaller) {
            runOn(context::run);
            return;
        }
        if (deadline != null && deadlineTimer == null) {
            Future<?> timer =
                    server.schedule(
                            () -> client.fail(DEADLINE_EXCEEDED),
                            deadline.timeRemaining(TimeUnit.NANOSECONDS));
            deadlineTimer = timer;
            if (!isOpen()) timer.cancel(false);
        }
        runOn(task -> executor.execute(context.wrap(task)));
    }

    /** Blocks while the handler has too many unread requests. */
    void onRequest(byte[] bytes) {
        int limit = server.settings().maxMessageBytes();
        if (bytes.length > limit) {
            client.fail(InProcessCall.tooLarge("grpc: received", bytes.length, limit));
        } else if (!queueRequest(
                () -> invoke(() -> deliver(bytes)),
                bytes.length + InProcessCall.MESSAGE_OVERHEAD_BYTES)) {
            client.cancel("interrupted", null);
        }
    }

    /** A single request keeps its reservation until the call ends. */
    private void deliver(byte[] bytes) {
        MethodDescriptor<ReqT, RespT> method = getMethodDescriptor();
        boolean isSingle = method.getType().clientSendsOneMessage();
        ServerMemory serverMemory = server.settings().memory();
        long parsedBytes =
                bytes.length <= MAX_UNMEASURED_BYTES
                        ? bytes.length
                        : serverMemory.classifier().parsedBytes(method, bytes);
        ReqT request;
        try {
            request =
                    GrpcServerCall.reserveAndParse(
                            method, bytes, parsedBytes, memory, serverMemory);
        } catch (StatusRuntimeException unparsable) {
            // Unlike the parser, the measurement names a limit that the request exceeds.
            serverMemory.classifier().parsedBytes(method, bytes);
            throw unparsable;
        } catch (StatusException e) {
            throw e.getStatus().asRuntimeException();
        }
        if (isSingle && !memory.retain()) {
            throw GrpcServerConnection.OVERLOADED.asRuntimeException();
        }
        listener().onMessage(request);
        if (!isSingle) memory.reserve(0);
    }

    void chargeResponses(long bytes) {
        memory.setOutputBytes(bytes);
    }

    // ---- The handler's side

    @Override
    protected void invoke(Runnable callback) {
        try {
            callback.run();
        } catch (RuntimeException | Error e) {
            Metadata trailers = Status.trailersFromThrowable(e);
            close(connection.statusOf(e), trailers == null ? new Metadata() : trailers);
        }
    }

    @Override
    protected void afterEnd(Status status, Metadata trailers) {
        if (isCancelled()) {
            memory.cancel();
            // A blocked handler cannot receive the callback. The context's listeners may block.
            executor.execute(() -> context.cancel(status.asRuntimeException()));
        } else {
            client.onClose(status, trailers);
        }
        // The call may end before it has been opened.
        runOn(executor);
        Future<?> timer = deadlineTimer;
        if (timer != null) timer.cancel(false);
    }

    @Override
    protected void finish(Runnable lastCallback) {
        if (isCancelled()) context.cancel(finalStatus().asRuntimeException());
        invoke(lastCallback);
        context.cancel(null);
        // One reference is the connection's, and the other the handler's.
        memory.release();
        memory.release();
        connection.unregister(client);
    }

    @Override
    public void sendMessage(RespT message) {
        if (deadline != null && deadline.isExpired()) client.fail(DEADLINE_EXCEEDED);
        if (!isOpen()) return;
        try (InputStream in = getMethodDescriptor().streamResponse(message)) {
            client.onResponse(in);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public boolean isReady() {
        return isOpen()
                && client.isReady(
                        server.settings().memory().hasRoom(0, ServerMemory.Priority.OPPORTUNISTIC));
    }
}
