package io.quorate.api.http.http2;

import io.quorate.api.http.http2.frame.Http2ConnectionException;
import io.quorate.api.http.http2.frame.Http2ErrorCode;
import io.quorate.api.http.http2.frame.Http2Frames;

/**
 * The inbound flow-control window of a connection (RFC 9113 §6.9). It is replenished without
 * waiting for the data to be consumed, so it bounds only the data in flight. Confined to the reader
 * thread.
 */
public final class ConnectionReceiveWindow {
    /** A WINDOW_UPDATE is sent once the window size divided by this value has been received. */
    private static final int WINDOW_UPDATE_DIVISOR = 4;

    private final Http2Writer writer;
    private final int windowBytes;
    private int availableBytes = Http2Frames.DEFAULT_WINDOW_BYTES;
    private int unacknowledgedBytes;

    public ConnectionReceiveWindow(Http2Writer writer, int windowBytes) {
        this.writer = writer;
        this.windowBytes = windowBytes;
    }

    /**
     * Grows the window from the protocol's default to its configured size. Call once, after queuing
     * the initial SETTINGS.
     */
    public void open() {
        int increment = windowBytes - Http2Frames.DEFAULT_WINDOW_BYTES;
        if (increment > 0) {
            writer.queueUnlimitedControlFrame(Http2Frames.windowUpdate(0, increment));
            availableBytes += increment;
        }
    }

    /**
     * Deducts a DATA frame, and queues a WINDOW_UPDATE if one is due.
     *
     * @param length the payload size in bytes, including padding
     * @throws Http2ConnectionException if the frame exceeds the window
     */
    public void consume(int length) throws Http2ConnectionException {
        availableBytes -= length;
        if (availableBytes < 0) {
            throw new Http2ConnectionException(
                    Http2ErrorCode.FLOW_CONTROL_ERROR, "DATA exceeds the connection window");
        }
        unacknowledgedBytes += length;
        if (unacknowledgedBytes >= windowBytes / WINDOW_UPDATE_DIVISOR) {
            writer.queueControlFrame(Http2Frames.windowUpdate(0, unacknowledgedBytes));
            availableBytes += unacknowledgedBytes;
            unacknowledgedBytes = 0;
        }
    }
}
