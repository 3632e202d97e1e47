package io.quorate.proxy.upstream;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.common.ExponentialBackoff;
import io.quorate.api.common.LogFields;
import io.quorate.api.http.MessageTooLargeException;
import io.quorate.api.http.RawMarshaller;
import io.quorate.api.http.grpc.server.CoalescingTask;

import org.jspecify.annotations.Nullable;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;

/**
 * A bidirectional stream to the cluster that reconnects to the next member for as long as its
 * handler needs it.
 *
 * <p>State is guarded by the handler's monitor, which callers must hold for all methods. Only
 * {@link #sendTask} runs without it: that task connects and sends, runs on one thread at a time,
 * and may block.
 *
 * <p>The stream is charged to the memory budget until it is closed and that task has released it,
 * which can be long after its clients have left. The charge cannot fail, because established
 * watches may need a new stream; a full pool rejects new watches and calls instead.
 *
 * @param <RespT> the parsed response type
 */
public final class ReconnectingStream<RespT> {
    /** Callbacks of the stream. They are invoked with the monitor held, unless stated otherwise. */
    public interface Handler<RespT> {
        /** Returns whether the stream should be connected. */
        boolean needsStream();

        /** Called for each new connection, so that the handler can send or resend its requests. */
        void onConnected();

        /**
         * Parses a response. Called without the monitor.
         *
         * @throws InvalidProtocolBufferException if the response is malformed, which closes the
         *     connection
         */
        RespT parse(byte[] message) throws InvalidProtocolBufferException;

        /** Called for each response, in order. */
        void onResponse(RespT response);

        /** Returns whether to stop receiving until {@link ReconnectingStream#resume} is called. */
        default boolean shouldPause() {
            return false;
        }

        /** Returns the options of a new connection. Called without the monitor. */
        default CallOptions callOptions() {
            return CallOptions.DEFAULT;
        }

        /** Called before {@link #onDisconnected} if a request exceeded a size limit. */
        default void onRequestTooLarge(String reason) {}

        /**
         * Called before {@link #onDisconnected} if a response exceeded a size limit.
         *
         * @param head the first bytes of the response; possibly none
         */
        default void onResponseTooLarge(byte[] head, String reason) {}

        /** Called when the connection is lost. Requests without a response must be resent. */
        void onDisconnected();

        /**
         * Called when the cluster rejects this caller with an error that retrying would not fix.
         */
        void onRejected(Status status);
    }

    private static final System.Logger LOG = System.getLogger("io.quorate.proxy");
    private static final String NO_LEADER_MESSAGE = "etcdserver: no leader";

    /** Reconnect delay after the second consecutive failure; it doubles up to the maximum. */
    private static final ExponentialBackoff BACKOFF_MILLIS = new ExponentialBackoff(25, 1000);

    /** Lack of memory counts as this many failures, so that the retry waits about 300 ms. */
    private static final int OVERLOAD_FAILURES = 6;

    /** How long the cluster may be without a leader before streams that require a leader fail. */
    private static final long MAX_LEADERLESS_NANOS = Duration.ofSeconds(3).toNanos();

    /** Approximate size of a stream, its call and its handler, excluding the token. */
    private static final int STREAM_BYTES = 4 << 10;

    /** The token is held as a string, as metadata and in the encoded headers. */
    private static final int TOKEN_COPIES = 3;

    private final Upstream upstream;
    private final MethodDescriptor<byte[], byte[]> method;
    private final CallerMetadata caller;
    private final Handler<RespT> handler;
    private final Object monitor;
    private final int prefetch;
    private final CoalescingTask sendTask;

    private final ArrayDeque<MessageLite> queuedRequests = new ArrayDeque<>();
    private @Nullable Connection connection;
    private boolean paused;
    private boolean closed;
    private long chargedBytes;
    private int consecutiveFailures;
    private long leaderlessSinceNanos;

    /**
     * Creates a stream that connects on the first {@link #connectIfNeeded}.
     *
     * @param monitor the lock that guards this stream and its handler
     * @param prefetch the number of responses to request in advance; at least 1
     * @param executor runs blocking tasks, never on the calling thread
     */
    public ReconnectingStream(
            Upstream upstream,
            MethodDescriptor<?, ?> method,
            CallerMetadata caller,
            Handler<RespT> handler,
            Object monitor,
            int prefetch,
            Executor executor) {
        this.upstream = upstream;
        this.method = RawMarshaller.forMethod(method);
        this.caller = caller;
        this.handler = handler;
        this.monitor = monitor;
        this.prefetch = prefetch;
        this.sendTask = new CoalescingTask(executor, this::connectAndSend, this::reconnectAfter);
        this.chargedBytes = STREAM_BYTES + (long) TOKEN_COPIES * caller.token().length();
        upstream.streamMemory().forceAcquire(chargedBytes);
    }

    public boolean isConnected() {
        return connection != null;
    }

    /** Connects asynchronously if the handler needs the stream and it is not connected. */
    public void connectIfNeeded() {
        sendTask.schedule();
    }

    /**
     * Queues a request on the current connection. Without one, the request is dropped and must be
     * resent from {@link Handler#onConnected}.
     */
    public void send(MessageLite request) {
        if (connection != null) {
            queuedRequests.add(request);
            sendTask.schedule();
        }
    }

    /** Resumes receiving if the stream is paused. */
    public void resume() {
        if (paused && connection != null) {
            paused = false;
            connection.call.request(1);
        }
    }

    /** Closes the stream permanently. */
    public void close() {
        closed = true;
        sendTask.schedule();
    }

    // ---- connecting and sending

    private void connectAndSend() {
        while (true) {
            Connection currentConnection;
            MessageLite request;
            boolean isNeeded;
            synchronized (monitor) {
                currentConnection = connection;
                request = queuedRequests.poll();
                isNeeded = !closed && (currentConnection != null || handler.needsStream());
                if (!isNeeded) {
                    connection = null;
                }
                if (closed) {
                    upstream.streamMemory().release(chargedBytes);
                    chargedBytes = 0;
                }
            }
            if (!isNeeded) {
                if (currentConnection != null) {
                    currentConnection.call.cancel("the stream is no longer needed", null);
                }
                return;
            }
            if (currentConnection == null) {
                connect();
            } else if (request == null) {
                return;
            } else {
                currentConnection.call.sendMessage(request.toByteArray());
            }
        }
    }

    private void connect() {
        try {
            if (consecutiveFailures > 1) {
                Thread.sleep(BACKOFF_MILLIS.jitteredDelay(consecutiveFailures - 1));
            }
            Connection newConnection =
                    new Connection(upstream.newStreamingCall(method, handler.callOptions()));
            synchronized (monitor) {
                connection = newConnection;
                paused = false;
                queuedRequests.clear();
                handler.onConnected();
            }
            newConnection.call.start(newConnection, caller.toMetadata());
            newConnection.call.request(prefetch);
        } catch (StatusRuntimeException e) {
            synchronized (monitor) {
                onFailure(e.getStatus());
            }
        } catch (InterruptedException e) {
            throw new AssertionError("this thread is never interrupted", e);
        }
    }

    /** Replaces the connection, on which a request may have been lost. */
    private void reconnectAfter(Throwable failure) {
        Status status = ProxyFailures.toStatus(failure);
        Connection failedConnection;
        synchronized (monitor) {
            failedConnection = connection;
            connection = null;
            onFailure(status);
            if (failedConnection != null) handler.onDisconnected();
        }
        if (failedConnection != null) failedConnection.call.cancel("the proxy failed", failure);
        sendTask.schedule();
    }

    /** Handles a failed connection attempt or a closed connection. */
    private void onFailure(Status status) {
        consecutiveFailures++;
        if (consecutiveFailures == 1) {
            LOG.log(
                    Level.INFO,
                    "lost stream to member; reconnecting to another member",
                    LogFields.of("method", method.getFullMethodName(), "error", status.toString()));
        }
        if (status.getCode() == Status.Code.RESOURCE_EXHAUSTED) {
            consecutiveFailures = Math.max(consecutiveFailures, OVERLOAD_FAILURES);
        }
        String reason = status.getDescription();
        if (status.getCause() instanceof MessageTooLargeException tooLarge) {
            handler.onResponseTooLarge(tooLarge.head(), String.valueOf(reason));
        } else if (status.getCode() == Status.Code.RESOURCE_EXHAUSTED
                && reason != null
                && reason.contains("larger than max")) {
            handler.onRequestTooLarge(reason);
        }
        if (isPermanent(status)) {
            handler.onRejected(status);
        }
    }

    private boolean isPermanent(Status status) {
        if (NO_LEADER_MESSAGE.equals(status.getDescription())) {
            long now = System.nanoTime();
            if (leaderlessSinceNanos == 0) {
                leaderlessSinceNanos = now;
            }
            return now - leaderlessSinceNanos > MAX_LEADERLESS_NANOS;
        }
        return switch (status.getCode()) {
            case UNIMPLEMENTED, UNAUTHENTICATED, PERMISSION_DENIED, INVALID_ARGUMENT -> true;
            case OK,
                    CANCELLED,
                    UNKNOWN,
                    DEADLINE_EXCEEDED,
                    NOT_FOUND,
                    ALREADY_EXISTS,
                    RESOURCE_EXHAUSTED,
                    FAILED_PRECONDITION,
                    ABORTED,
                    OUT_OF_RANGE,
                    INTERNAL,
                    UNAVAILABLE,
                    DATA_LOSS ->
                    false;
        };
    }

    /** One upstream call. Its callbacks are ignored once it has been replaced. */
    private final class Connection extends ClientCall.Listener<byte[]> {
        private final ClientCall<byte[], byte[]> call;

        Connection(ClientCall<byte[], byte[]> call) {
            this.call = call;
        }

        @Override
        public void onMessage(byte[] message) {
            RespT response;
            try {
                response = handler.parse(message);
            } catch (InvalidProtocolBufferException e) {
                call.cancel("cannot parse the member's response", e);
                return;
            }
            synchronized (monitor) {
                if (connection != this) {
                    return;
                }
                consecutiveFailures = 0;
                leaderlessSinceNanos = 0;
                handler.onResponse(response);
                paused = handler.shouldPause();
                if (paused) {
                    return;
                }
            }
            call.request(1);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            synchronized (monitor) {
                if (connection != this) {
                    return;
                }
                connection = null;
                onFailure(status);
                handler.onDisconnected();
            }
            sendTask.schedule();
        }
    }
}
