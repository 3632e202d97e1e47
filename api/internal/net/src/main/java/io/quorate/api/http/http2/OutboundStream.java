package io.quorate.api.http.http2;

import io.quorate.api.http.memory.StallDetector;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.concurrent.locks.Condition;

/**
 * The queued output of one stream, in order: header block, messages, trailers. All fields are
 * guarded by the lock of the owning {@link Http2Writer}.
 */
public final class OutboundStream {
    /**
     * Receives stream events under the writer's lock. Methods must return quickly and must not call
     * the writer.
     */
    public interface Listener {
        /**
         * Called when the queue drops below {@link Http2Writer#READY_THRESHOLD_BYTES} after having
         * been above it.
         */
        void onWritable();

        /** Called when the stream's last frame has entered the write buffer. */
        void onFinished();

        /** Called when a client stream is assigned its ID, before any of its frames is sent. */
        default void onOpened(int id) {}
    }

    /** The stream ID; 0 for a client stream that has not been opened yet. */
    public int id;

    final Listener listener;

    /**
     * The flow-control window in bytes. May be negative after the peer reduces its initial window
     * size (RFC 9113 §6.9.2).
     */
    long sendWindow;

    /** The header block; null before it is known and after it is sent. */
    byte @Nullable [] headers;

    /** Messages that have not been sent completely. */
    final ArrayDeque<byte[]> messages = new ArrayDeque<>(2);

    /** The number of bytes of the first message that have been sent. */
    int firstMessageOffset;

    /** Whether a DATA frame ends where a message ends. */
    private boolean messagesApart;

    /** The number of message bytes that have not been sent. */
    int pendingBytes;

    /** The number of message bytes that have been sent. */
    long sentBytes;

    /** The value of {@link #sentBytes} at which the latest message sent in chunks is complete. */
    long chunkedMessageEnd;

    /** The number of threads that wait for queue capacity. */
    int blockedSenders;

    /** Detects that the peer does not read. Created on first use. */
    @Nullable StallDetector stallDetector;

    /** The unsent trailers, which end the stream; null if there are none. */
    byte @Nullable [] trailers;

    final boolean serverSide;

    /** Whether END_STREAM is set on the last message instead of on trailers. */
    boolean endAfterMessages;

    /** Whether this client stream no longer counts against the server's stream limit. */
    boolean released;

    /** Whether the stream is in one of the {@link FrameScheduler}'s queues. */
    boolean scheduled;

    /** Whether response headers have been queued. */
    boolean responded;

    /** Whether the stream has finished or was aborted, so that nothing more is sent. */
    boolean ended;

    /** Whether the client has sent END_STREAM, or otherwise needs no RST_STREAM to stop sending. */
    public boolean remoteClosed;

    /**
     * Whether {@link Listener#onWritable} is due once the queue drains. Set when {@link
     * Http2Writer#isReady} finds the queue full.
     */
    boolean notifyWhenWritable;

    /** Signals senders that wait for queue capacity. Created on first use. */
    @Nullable Condition capacityAvailable;

    OutboundStream(int id, long sendWindow, Listener listener) {
        this.id = id;
        this.serverSide = id != 0;
        this.sendWindow = sendWindow;
        this.listener = listener;
    }

    /**
     * Keeps the bytes of different messages in different DATA frames, for clients that parse each
     * frame. Must be called before anything is queued.
     */
    public void keepMessagesApart() {
        messagesApart = true;
    }

    /** Returns how many of the pending bytes may share the next DATA frame. */
    int nextFrameBytes() {
        if (!messagesApart) return pendingBytes;
        int bytes = -firstMessageOffset;
        for (byte[] message : messages) {
            bytes += message.length;
            if (bytes > 0) break;
        }
        return bytes;
    }

    /** Returns whether a message that is sent in chunks is incomplete. */
    boolean isInChunkedMessage() {
        return sentBytes < chunkedMessageEnd;
    }

    /** Wakes the senders that wait for queue capacity. */
    void signalCapacity() {
        if (capacityAvailable != null) {
            capacityAvailable.signalAll();
        }
    }

    boolean isSendable() {
        return id != 0
                && (headers != null
                        || pendingBytes > 0 && sendWindow > 0
                        || pendingBytes == 0 && (trailers != null || endAfterMessages));
    }
}
