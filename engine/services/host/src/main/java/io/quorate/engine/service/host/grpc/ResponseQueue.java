package io.quorate.engine.service.host.grpc;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.quorate.api.http.grpc.server.CoalescingTask;
import io.quorate.engine.service.host.call.MemberAccess;
import io.quorate.engine.service.host.call.Statuses;
import io.quorate.engine.service.host.memory.Charge;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Queue;

/**
 * The bounded queue between a plugin and helidon-grpc's blocking call. It gives the plugin
 * non-blocking sends with backpressure (ADR 4, D6), and keeps its threads, which can be
 * interrupted, away from the socket. Thread-safe.
 */
final class ResponseQueue {
    private static final int READY_BYTES = 64 << 10;
    private static final int ENTRY_OVERHEAD_BYTES = 128;

    /** Even fully escaped, this keeps the trailers within one frame (ADR 4, D20). */
    private static final int MAX_DESCRIPTION_CHARS = 512;

    /** Receives events on the writing thread, without the queue's lock. */
    interface Listener {
        /** The queue has become ready again. */
        void onReady();

        /** A message could not be written. */
        void onWriteFailed(Status status);

        /** This status is final and is about to be written. */
        void onClosing(Status status);
    }

    private final ServerCall<byte[], byte[]> transport;
    private final Listener listener;
    private final Charge transportBuffers;
    private final Charge charge;
    private final int maxMessageBytes;
    private final CoalescingTask writer;

    // Guarded by this.
    private final Queue<byte[]> messages = new ArrayDeque<>();
    private @Nullable Metadata headers;
    private @Nullable Status status;
    private Metadata trailers = new Metadata();
    private long queuedBytes;
    private int largestMessageBytes;
    private boolean closing;

    ResponseQueue(
            ServerCall<byte[], byte[]> transport,
            GrpcStream stream,
            MemberAccess member,
            Listener listener) {
        this.transport = transport;
        this.listener = listener;
        this.transportBuffers = stream.buffers();
        this.charge = member.memory().forCall();
        this.maxMessageBytes = member.maxMessageBytes();
        this.writer =
                new CoalescingTask(
                        stream.connection()::startThread,
                        this::write,
                        failure -> abort(Statuses.of(failure)));
    }

    synchronized void sendHeaders(Metadata responseHeaders) {
        if (status != null) return;
        headers = responseHeaders;
        writer.schedule();
    }

    /** Enqueues a message. Returns OK, or the status with which the call must fail. */
    synchronized Status send(byte[] message) {
        if (status != null) return Status.OK;
        if (message.length > maxMessageBytes) {
            return Statuses.tooLarge("the response", message.length, maxMessageBytes);
        }
        if (queuedBytes > 2L * maxMessageBytes) {
            return Status.RESOURCE_EXHAUSTED.withDescription(
                    "too many responses are waiting for the client");
        }
        if (message.length > largestMessageBytes) {
            if (!transportBuffers.add(message.length - largestMessageBytes)) {
                return Statuses.OVERLOADED;
            }
            largestMessageBytes = message.length;
        }
        if (!charge.add(sizeOf(message))) return Statuses.OVERLOADED;
        queuedBytes += sizeOf(message);
        messages.add(message);
        writer.schedule();
        return Status.OK;
    }

    /** Ends the response after the queued messages, unless it has been ended. */
    synchronized void close(Status finalStatus, Metadata finalTrailers) {
        if (status != null) return;
        status = finalStatus;
        trailers = finalTrailers;
        notifyAll();
        writer.schedule();
    }

    /** Discards the queued messages and replaces the status. Returns false if it is too late. */
    synchronized boolean abort(Status failure) {
        if (closing) return false;
        while (!messages.isEmpty()) release(messages.remove());
        status = null;
        close(failure, new Metadata());
        return true;
    }

    synchronized boolean isReady() {
        return status == null && queuedBytes < READY_BYTES;
    }

    /** Blocks until the queue is ready or closed. */
    synchronized void awaitReady() throws InterruptedException {
        while (status == null && !isReady()) wait();
    }

    private void write() {
        boolean more = true;
        while (more) {
            try {
                more = writeNext();
            } catch (RuntimeException e) {
                listener.onWriteFailed(Statuses.of(e));
            }
        }
    }

    private boolean writeNext() {
        Metadata nextHeaders;
        byte[] message;
        Status finalStatus;
        Metadata finalTrailers;
        synchronized (this) {
            if (closing) return false;
            nextHeaders = headers;
            headers = null;
            message = nextHeaders == null ? messages.poll() : null;
            finalStatus = nextHeaders == null && message == null ? status : null;
            finalTrailers = trailers;
            closing = finalStatus != null;
        }
        if (nextHeaders != null) transport.sendHeaders(nextHeaders);
        else if (message != null) writeMessage(message);
        else if (finalStatus != null) writeTrailers(finalStatus, finalTrailers);
        else return false;
        return true;
    }

    private void writeMessage(byte[] message) {
        try {
            transport.sendMessage(message);
        } finally {
            if (release(message)) listener.onReady();
        }
    }

    private void writeTrailers(Status finalStatus, Metadata finalTrailers) {
        charge.close();
        listener.onClosing(finalStatus);
        String description = finalStatus.getDescription();
        transport.close(
                description == null
                        ? finalStatus
                        : finalStatus.withDescription(percentEncode(description)),
                finalTrailers);
    }

    /** Releases a message's memory, and returns whether that made the queue ready. */
    private synchronized boolean release(byte[] message) {
        boolean wasReady = isReady();
        queuedBytes -= sizeOf(message);
        charge.release(sizeOf(message));
        notifyAll();
        return !wasReady && isReady();
    }

    private static long sizeOf(byte[] message) {
        return (long) message.length + ENTRY_OVERHEAD_BYTES;
    }

    /** Encodes a status description as gRPC requires (ADR 4, D12). */
    private static String percentEncode(String description) {
        String truncated =
                description.substring(0, Math.min(description.length(), MAX_DESCRIPTION_CHARS));
        StringBuilder encoded = new StringBuilder();
        for (byte b : truncated.strip().getBytes(StandardCharsets.UTF_8)) {
            if (b >= ' ' && b < 0x7f && b != '%') encoded.append((char) b);
            else encoded.append("%%%02X".formatted(b));
        }
        return encoded.toString();
    }
}
