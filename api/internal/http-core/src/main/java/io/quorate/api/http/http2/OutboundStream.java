package io.quorate.api.http.http2;

import java.util.ArrayDeque;
import java.util.concurrent.locks.Condition;

/**
 * What one stream still has to send, in order: header block, messages, trailers. All fields are
 * guarded by the lock of the {@link Http2Writer} it belongs to.
 */
public final class OutboundStream {
    /** Told under the lock of the Outbound; must be short and must not call back. */
    public interface Listener {
        /**
         * The queue fell below {@link Http2Writer#READY_THRESHOLD_BYTES} after it had been above.
         */
        void onWritable();

        /** The last frame is on its way to the socket. */
        void onFinished();

        /** A client's stream has got its id; nothing of it has left yet. */
        default void onOpened(int id) {}
    }

    /** 0 for a client's stream that waits to be opened. */
    public int id;

    final Listener listener;

    /** Bytes the peer allows; below zero after it shrank its initial window (RFC 9113 §6.9.2). */
    long window;

    /** Not yet sent; null when sent or not yet known. */
    byte[] headers;

    /** Not yet sent whole. */
    final ArrayDeque<byte[]> messages = new ArrayDeque<>(2);

    /** Bytes of the first message already sent. */
    int offset;

    /** Bytes of messages not yet sent. */
    int pendingBytes;

    /** Not yet sent; ends the stream. */
    byte[] trailers;

    /** Whether it is a server's. */
    final boolean serverSide;

    /** It ends with its last message, without trailers. */
    boolean endAfterMessages;

    /** A client's stream no longer counts against the server's limit of open ones. */
    boolean released;

    /** In the ready or the starved queue. */
    boolean queued;

    /** Response headers have been handed over, so the client has had an answer. */
    boolean responded;

    /** Nothing more goes out: finished or aborted. */
    boolean ended;

    /** The client has sent END_STREAM, or need not be told to stop. */
    public boolean remoteClosed;

    /** Someone asked whether it is ready while it was not. */
    boolean notifyWhenWritable;

    /** Senders that wait for room; made when the first one waits. */
    Condition capacityAvailable;

    OutboundStream(int id, long window, Listener listener) {
        this.id = id;
        this.serverSide = id != 0;
        this.window = window;
        this.listener = listener;
    }

    boolean isSendable() {
        return id != 0
                && (headers != null
                        || pendingBytes > 0 && window > 0
                        || pendingBytes == 0 && (trailers != null || endAfterMessages));
    }
}
