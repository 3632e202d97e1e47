package io.quorate.api.http.grpc.server;

import io.grpc.Status;
import io.quorate.api.http.hpack.ReceivedHeaders;
import io.quorate.api.http.http2.OutboundStream;
import io.quorate.api.http.http2.frame.Http2ConnectionException;

/** A request of an HTTP/2 connection, as the connection sees it; told by the reader. */
interface ServerStream {
    OutboundStream outboundStream();

    ReceivedHeaders requestHeaders();

    /**
     * Payload of a DATA frame.
     *
     * @param flowControlledBytes what the frame counts for flow control: payload and padding
     * @param endStream whether END_STREAM came with it
     */
    void onData(byte[] bytes, int offset, int length, int flowControlledBytes, boolean endStream)
            throws Http2ConnectionException;

    /** END_STREAM has come. */
    void onRequestEnd();

    /** The request cannot be served through the client's fault: it is answered with the status. */
    void fail(Status status);

    /** The client reset the stream, or the connection is gone. Nothing more is sent. */
    void cancel();
}
