package io.quorate.proxy.upstream;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.common.LogFields;
import io.quorate.api.http.grpc.server.CoalescingTask;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;

/**
 * A stream to the cluster that outlives its connections: when one is lost, another is made to the
 * next member, as long as there is a need.
 *
 * <p>Fields are guarded by the owner's monitor, with which held all methods are called but {@link
 * #sendTask}. That connects and sends, one thread at a time, and may wait.
 *
 * @param <A> what answers are read as
 */
public final class ReconnectingStream<A> {
    /** Whom the stream serves. All but {@link #parse} is called with the owner's monitor held. */
    public interface Handler<A> {
        /** Whether there is a reason to be connected. */
        boolean needsStream();

        /** A connection begins: now is the time to send what the member has to know. */
        void onConnected();

        /**
         * Reads an answer; called without the monitor.
         *
         * @throws InvalidProtocolBufferException for one that is malformed, which ends the
         *     connection
         */
        A parse(byte[] message) throws InvalidProtocolBufferException;

        /** Answers come in order. */
        void onResponse(A response);

        /** Whether the next answer waits for {@link ReconnectingStream#resume}. */
        default boolean shouldPause() {
            return false;
        }

        /** The connection has ended. What it did not answer is to be sent again. */
        void onDisconnected();

        /** No member serves this caller, and another attempt would not change that. */
        void onRejected(Status status);
    }

    private static final System.Logger LOG = System.getLogger("io.quorate.proxy");
    private static final String NO_LEADER = "etcdserver: no leader";

    /**
     * Between two attempts to connect, from the second on; doubled each time up to the greatest.
     */
    private static final long INITIAL_BACKOFF_MILLIS = 25;

    private static final long MAX_BACKOFF_MILLIS = 1000;

    /** How long no member may know a leader before clients that insist on one are told. */
    private static final long MAX_LEADERLESS_NANOS = Duration.ofSeconds(3).toNanos();

    private final Upstream upstream;
    private final MethodDescriptor<byte[], byte[]> method;
    private final CallerMetadata caller;
    private final Handler<A> handler;
    private final Object monitor;
    private final int prefetch;
    private final CoalescingTask sendTask;

    private final ArrayDeque<MessageLite> requests = new ArrayDeque<>();
    private Connection connection;
    private boolean paused;
    private boolean closed;
    private int failures;
    private long leaderlessSince;

    /**
     * Connects with the first {@link #connectIfNeeded}.
     *
     * @param monitor the owner's
     * @param prefetch answers that may come before the one at hand is worked on; at least 1
     * @param executor runs tasks that may wait, not in the caller's thread
     */
    public ReconnectingStream(
            Upstream upstream,
            MethodDescriptor<?, ?> method,
            CallerMetadata caller,
            Handler<A> handler,
            Object monitor,
            int prefetch,
            Executor executor) {
        this.upstream = upstream;
        this.method = RawMarshaller.forMethod(method);
        this.caller = caller;
        this.handler = handler;
        this.monitor = monitor;
        this.prefetch = prefetch;
        this.sendTask = new CoalescingTask(executor, this::connectAndSend);
    }

    public boolean isConnected() {
        return connection != null;
    }

    /** There is, or may be, a need: connects unless that is done. */
    public void connectIfNeeded() {
        sendTask.schedule();
    }

    /**
     * Sends on the connection that there is; without one, {@link Handler#onConnected} will follow.
     */
    public void send(MessageLite request) {
        if (connection != null) {
            requests.add(request);
            sendTask.schedule();
        }
    }

    /** Takes the next answer, if it was held back. */
    public void resume() {
        if (paused && connection != null) {
            paused = false;
            connection.call.request(1);
        }
    }

    /** Ends it for good. */
    public void close() {
        closed = true;
        sendTask.schedule();
    }

    // ---- connecting and sending

    private void connectAndSend() {
        while (true) {
            Connection current;
            MessageLite request;
            boolean needed;
            synchronized (monitor) {
                current = connection;
                request = requests.poll();
                needed = !closed && (current != null || handler.needsStream());
                if (!needed) {
                    connection = null;
                }
            }
            if (!needed) {
                if (current != null) {
                    current.call.cancel("nobody needs it any more", null);
                }
                return;
            }
            if (current == null) {
                connect();
            } else if (request == null) {
                return;
            } else {
                current.call.sendMessage(request.toByteArray());
            }
        }
    }

    private void connect() {
        try {
            if (failures > 1) {
                Thread.sleep(backoffMillis(failures));
            }
            Connection next = new Connection(upstream.open(method));
            synchronized (monitor) {
                connection = next;
                paused = false;
                requests.clear();
                handler.onConnected();
            }
            next.call.start(next, caller.toMetadata());
            next.call.request(prefetch);
        } catch (StatusRuntimeException e) {
            synchronized (monitor) {
                onFailure(e.getStatus());
            }
        } catch (InterruptedException e) {
            throw new AssertionError("nobody interrupts this thread", e);
        }
    }

    private static long backoffMillis(int failures) {
        long ceiling =
                Math.min(MAX_BACKOFF_MILLIS, INITIAL_BACKOFF_MILLIS << Math.min(failures - 2, 10));
        return ThreadLocalRandom.current().nextLong(ceiling / 2, ceiling + 1);
    }

    /** An attempt to connect failed, or a connection ended. */
    private void onFailure(Status status) {
        failures++;
        if (failures == 1) {
            LOG.log(
                    Level.INFO,
                    "lost a stream to a member; going on at another one",
                    LogFields.of("method", method.getFullMethodName(), "error", status.toString()));
        }
        if (isPermanent(status)) {
            handler.onRejected(status);
        }
    }

    private boolean isPermanent(Status status) {
        if (NO_LEADER.equals(status.getDescription())) {
            long now = System.nanoTime();
            if (leaderlessSince == 0) {
                leaderlessSince = now;
            }
            return now - leaderlessSince > MAX_LEADERLESS_NANOS;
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

    /** One connection: what comes of it after it was given up does not count. */
    private final class Connection extends ClientCall.Listener<byte[]> {
        private final ClientCall<byte[], byte[]> call;

        Connection(ClientCall<byte[], byte[]> call) {
            this.call = call;
        }

        @Override
        public void onMessage(byte[] message) {
            A response;
            try {
                response = handler.parse(message);
            } catch (InvalidProtocolBufferException e) {
                call.cancel("the member's answer cannot be read", e);
                return;
            }
            synchronized (monitor) {
                if (connection != this) {
                    return;
                }
                failures = 0;
                leaderlessSince = 0;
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
