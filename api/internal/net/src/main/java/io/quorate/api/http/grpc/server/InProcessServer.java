package io.quorate.api.http.grpc.server;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.quorate.api.common.FairYield;
import io.quorate.api.common.MemberScope;
import io.quorate.api.http.grpc.GrpcMessageCodec;
import io.quorate.api.http.grpc.client.GrpcClientConnection;
import io.quorate.api.http.http2.ByteSink;
import io.quorate.api.http.memory.ServerMemory;

import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Serves clients in the same process. Thread-safe.
 *
 * <p>A client {@linkplain #connect connects} with HTTP/2 through memory, so parsing, limits, flow
 * control and shutdown are those of a socket. Thread handoffs cost far more than a short read, so
 * such a call can instead {@linkplain #tryCall run on the caller's thread}.
 */
public final class InProcessServer {
    /** The largest direct request. The fixed cost of a call covers its copies. */
    private static final int MAX_DIRECT_REQUEST_BYTES = 1 << 10;

    /** About a millisecond of direct calls. */
    private static final int CALLS_PER_YIELD = 256;

    private static final int PERMITS = Integer.MAX_VALUE;

    private final MemberScope scope = MemberScope.current();
    private final GrpcServer server;
    private final DirectCalls isDirect;

    /** Each connection and each direct call holds one permit. */
    private final Semaphore active = new Semaphore(PERMITS);

    /** Selects the unary calls that may run on the caller's thread. Must be thread-safe. */
    public interface DirectCalls {
        /** Returns whether the handler of a call is short, and tolerates interrupts. */
        boolean test(MethodDescriptor<?, ?> method, Object request, Metadata headers);
    }

    /** Creates an instance for a server, which the caller must stop. */
    public InProcessServer(GrpcServer server, DirectCalls isDirect) {
        this.server = server;
        this.isDirect = isDirect;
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
     * Runs a unary call on this thread, if it qualifies. The handler gets a parsed copy of the
     * request, and a gRPC context that is independent of the caller's.
     *
     * @param maxSendBytes the client's limit on the size of the request
     * @param response reads the serialized response, and fails the call by throwing
     * @return the final status, or empty if the call has not started and needs a connection
     */
    public <ReqT> Optional<Status> tryCall(
            MethodDescriptor<ReqT, ?> method,
            ReqT request,
            Metadata headers,
            int maxSendBytes,
            LocalCall.Responses response) {
        if (!isDirect.test(method, request, headers)) return Optional.empty();
        // A virtual thread that polls a key would otherwise keep its carrier from the server.
        if (ThreadLocalRandom.current().nextInt(CALLS_PER_YIELD) == 0) FairYield.yieldCarrier();
        byte[] frame = GrpcMessageCodec.frame(method.getRequestMarshaller(), request);
        byte[] bytes = Arrays.copyOfRange(frame, GrpcMessageCodec.PREFIX_BYTES, frame.length);
        ServerMemory memory = server.settings().memory();
        if (bytes.length > Math.min(maxSendBytes, MAX_DIRECT_REQUEST_BYTES)
                || !memory.tryCharge(StreamOpener.UNARY_CALL_BYTES, ServerMemory.Priority.NORMAL)) {
            return Optional.empty();
        }
        active.acquireUninterruptibly();
        try {
            if (server.isStopping()) return Optional.empty();
            var definition = server.methods().findByPath("/" + method.getFullMethodName());
            return definition.map(found -> run(found, bytes, headers, response));
        } finally {
            active.release();
            memory.connections().release(StreamOpener.UNARY_CALL_BYTES);
        }
    }

    private static <ReqT> Status run(
            ServerMethodDefinition<ReqT, ?> method,
            byte[] request,
            Metadata headers,
            LocalCall.Responses response) {
        var call = new LocalCall<>(method, Attributes.EMPTY, response, Status::fromThrowable);
        var marshaller = method.getMethodDescriptor().getRequestMarshaller();
        call.run(headers, GrpcMessageCodec.parse(marshaller, request));
        return call.status().join();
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
