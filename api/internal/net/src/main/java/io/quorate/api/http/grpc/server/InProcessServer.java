package io.quorate.api.http.grpc.server;

import io.grpc.Attributes;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.common.FairYield;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberScope;
import io.quorate.api.http.grpc.GrpcMessageCodec;
import io.quorate.api.http.grpc.client.GrpcClientConnection;
import io.quorate.api.http.http2.ByteSink;
import io.quorate.api.http.memory.ServerMemory;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Serves clients in the same process. Thread-safe.
 *
 * <p>A client {@linkplain #connect connects} with HTTP/2 through memory, so parsing, limits, flow
 * control and shutdown are those of a socket. A call with one small request needs none of that, and
 * can {@linkplain #tryCall reach its handler directly}. The handler, with its authorization, limits
 * and auditing, is the same on every route.
 */
public final class InProcessServer {
    /** The largest direct request. Larger ones may have to wait for memory. */
    private static final int MAX_DIRECT_REQUEST_BYTES = 1 << 10;

    /** About a millisecond of direct calls. */
    private static final int CALLS_PER_YIELD = 256;

    private static final int PERMITS = Integer.MAX_VALUE;

    private static final System.Logger LOG = LogFields.logger("io.quorate.api.http");
    private static final Status ABORTED =
            Status.UNAVAILABLE.withDescription("the server has stopped");
    private static final Status HANDLER_FAILED =
            Status.UNKNOWN.withDescription("Application error processing RPC");

    private final MemberScope scope = MemberScope.current();
    private final GrpcServer server;
    private final Router router;

    /** Each connection and each direct call holds one permit. */
    private final Semaphore active = new Semaphore(PERMITS);

    /** The outcomes of the direct calls that have not ended. */
    private final Set<CompletableFuture<Status>> running = ConcurrentHashMap.newKeySet();

    /** How a call with one request reaches its handler. */
    public enum Route {
        /** Through a connection, like any other call. */
        CONNECTION,
        /** Directly, on a new thread. Once its call is cancelled, the handler must end soon. */
        SERVER_THREAD,
        /** Directly, on the thread of a caller that waits. The handler must tolerate interrupts. */
        CALLER_THREAD
    }

    /** Selects the cheapest route that the handler of a call allows. Must be thread-safe. */
    public interface Router {
        /** Returns the route for a call. */
        Route routeOf(MethodDescriptor<?, ?> method, Object request, Metadata headers);
    }

    /** Creates an instance for a server, which the caller must stop, and then {@link #abort}. */
    public InProcessServer(GrpcServer server, Router router) {
        this.server = server;
        this.router = router;
    }

    /**
     * Opens a connection, with one virtual reader thread for each side. May block like {@link
     * GrpcServer#open}.
     *
     * @param newClient creates the client's side, which writes to the given sink
     */
    public GrpcClientConnection connect(Function<ByteSink, GrpcClientConnection> newClient) {
        var requests = new MemoryPipe();
        var responses = new MemoryPipe();
        GrpcClientConnection client = newClient.apply(requests);
        GrpcServerConnection connection = server.open(responses, Attributes.EMPTY);
        // A server that has stopped no longer enforces a grace period.
        if (server.isStopping()) connection.abort();
        // No call may start before the limit on concurrent streams is known.
        byte[] settings = responses.read();
        client.receive(settings, 0, settings.length);
        active.acquireUninterruptibly();
        scope.startThread("grpc-in-process", () -> readRequests(requests, connection));
        scope.startThread("grpc-in-process", () -> readResponses(responses, client, requests));
        client.flush();
        return client;
    }

    private void readRequests(MemoryPipe requests, GrpcServerConnection connection) {
        try (requests) {
            for (byte[] bytes = requests.read(); bytes.length > 0; bytes = requests.read()) {
                if (connection.receive(bytes, 0, bytes.length)) connection.readComplete();
            }
        } finally {
            active.release();
            connection.disconnected();
        }
    }

    private static void readResponses(
            MemoryPipe responses, GrpcClientConnection client, MemoryPipe requests) {
        try (responses;
                requests) {
            for (byte[] bytes = responses.read(); bytes.length > 0; bytes = responses.read()) {
                if (client.receive(bytes, 0, bytes.length)) client.readComplete();
            }
            client.disconnected("the server has closed the connection");
        } catch (RuntimeException | Error e) {
            client.failed(e);
        }
    }

    /**
     * Starts a call with one request without a connection, if it qualifies. The handler gets a
     * parsed copy of the request, and a gRPC context that is independent of the caller's.
     *
     * @param callerWaits whether the call may run on this thread
     * @param maxSendBytes the client's limit on the size of the request
     * @param response reads each serialized response, and fails the call by throwing. There is no
     *     flow control
     * @return the final status, or empty if the call has not started and needs a connection. The
     *     future never fails, and its stages must not block. Completing it cancels the call
     */
    public <ReqT> Optional<CompletableFuture<Status>> tryCall(
            MethodDescriptor<ReqT, ?> method,
            ReqT request,
            Metadata headers,
            boolean callerWaits,
            int maxSendBytes,
            LocalCall.Responses response) {
        Route route = router.routeOf(method, request, headers);
        boolean onThisThread = route == Route.CALLER_THREAD && callerWaits;
        boolean limitsStreams =
                server.settings().maxConcurrentStreams() != GrpcServerSettings.UNLIMITED_STREAMS;
        if (route == Route.CONNECTION || (limitsStreams && !onThisThread)) return Optional.empty();
        byte[] bytes = serialize(method, request, Math.min(maxSendBytes, MAX_DIRECT_REQUEST_BYTES));
        if (bytes == null) return Optional.empty();
        return server.methods()
                .findByPath("/" + method.getFullMethodName())
                .map(definition -> start(definition, bytes, headers, onThisThread, response));
    }

    private static <ReqT> byte @Nullable [] serialize(
            MethodDescriptor<ReqT, ?> method, ReqT request, int maxBytes) {
        try (InputStream in = method.streamRequest(request)) {
            if (!(in instanceof KnownLength) || in.available() > maxBytes) return null;
            return in.readNBytes(in.available());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns null for a call that a connection would reject, so that it does. */
    private <ReqT> @Nullable CompletableFuture<Status> start(
            ServerMethodDefinition<ReqT, ?> definition,
            byte[] bytes,
            Metadata headers,
            boolean onThisThread,
            LocalCall.Responses response) {
        MethodDescriptor<ReqT, ?> method = definition.getMethodDescriptor();
        ReqT request;
        try {
            request = GrpcMessageCodec.parse(method.getRequestMarshaller(), bytes);
        } catch (StatusRuntimeException malformed) {
            return null;
        }
        ServerMemory memory = server.settings().memory();
        // The copy of the request is not charged, because it is no larger than the caller's object.
        long charge = StreamOpener.UNARY_CALL_BYTES;
        // A stream can stay open indefinitely, and needs less memory on a connection.
        ServerMemory.Priority priority =
                method.getType() == MethodDescriptor.MethodType.UNARY
                        ? ServerMemory.Priority.NORMAL
                        : ServerMemory.Priority.OPPORTUNISTIC;
        if (!memory.tryCharge(charge, priority)) return null;
        var outcome = new CompletableFuture<Status>();
        active.acquireUninterruptibly();
        running.add(outcome);
        if (server.isStopping()) {
            release(outcome, charge);
            return null;
        }
        var call = new LocalCall<>(definition, Attributes.EMPTY, response, this::toStatus);
        Runnable task =
                () -> {
                    try {
                        call.run(headers, request);
                    } finally {
                        outcome.complete(call.status().getNow(HANDLER_FAILED));
                        release(outcome, charge);
                    }
                };
        if (onThisThread) {
            // A virtual thread that polls a key would otherwise keep its carrier from the server.
            if (ThreadLocalRandom.current().nextInt(CALLS_PER_YIELD) == 0) FairYield.yieldCarrier();
            task.run();
        } else {
            var unused = outcome.thenAccept(call::cancel);
            scope.startThread("grpc-in-process", task);
        }
        return outcome;
    }

    private void release(CompletableFuture<Status> outcome, long charge) {
        running.remove(outcome);
        active.release();
        server.settings().memory().connections().release(charge);
    }

    /** Maps what a handler throws as {@link GrpcServerCall} does. */
    private Status toStatus(Throwable failure) {
        if (failure instanceof StatusRuntimeException e) return e.getStatus();
        scope.failIfFatal(failure);
        LOG.log(System.Logger.Level.ERROR, "the handler of an in-process call failed", failure);
        return HANDLER_FAILED;
    }

    /** Ends the direct calls that remain after the server has closed its connections. */
    public void abort() {
        running.forEach(outcome -> outcome.complete(ABORTED));
    }

    /**
     * Waits until the connections and direct calls of a stopping server have ended.
     *
     * @return false after the timeout or an interrupt, whose status is kept
     */
    public boolean awaitDrained(Duration timeout) {
        try {
            if (!active.tryAcquire(PERMITS, timeout.toNanos(), TimeUnit.NANOSECONDS)) return false;
            active.release(PERMITS);
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
