package io.quorate.api.http.grpc.server;

import io.grpc.Status;
import io.quorate.api.http.hpack.ReceivedHeaders;
import io.quorate.api.http.http2.OutboundStream;
import io.quorate.api.http.http2.frame.Http2ConnectionException;
import io.quorate.api.http.memory.RequestMemory;

/**
 * A request stream, gRPC or plain HTTP, from the perspective of its connection. The reader thread
 * delivers its events.
 */
interface ServerStream {
    OutboundStream outboundStream();

    ReceivedHeaders requestHeaders();

    RequestMemory memory();

    /**
     * Fails the request if the client has stopped sending it, or if it has waited too long for
     * memory. Called once per {@code StallDetector.CHECK_INTERVAL}, on any thread.
     */
    void checkInputStalled();

    /**
     * Handles the payload of a DATA frame.
     *
     * @param flowControlledBytes the size of the frame for flow control: payload and padding
     * @param endStream whether the frame has END_STREAM
     */
    void onData(byte[] bytes, int offset, int length, int flowControlledBytes, boolean endStream)
            throws Http2ConnectionException;

    /** Handles END_STREAM. */
    void onRequestEnd();

    /** Fails the request with the given status because of a client error. */
    void fail(Status status);

    /** Cancels the request after a reset or a disconnect. Nothing more is sent. */
    void cancel();
}
