package io.quorate.api.grpc;

import io.grpc.Status;

/** A request of an HTTP/2 connection, as the connection sees it; told by the reader. */
interface ServerStream {
    OutboundStream out();

    ReceivedHeaders requestHeaders();

    /**
     * Payload of a DATA frame.
     *
     * @param flowBytes what the frame counts for flow control: payload and padding
     * @param end whether END_STREAM came with it
     */
    void data(byte[] bytes, int offset, int length, int flowBytes, boolean end)
            throws ConnectionException;

    /** END_STREAM has come. */
    void endOfRequest();

    /** The request cannot be served through the client's fault: it is answered with the status. */
    void fail(Status status);

    /** The client reset the stream, or the connection is gone. Nothing more is sent. */
    void cancel();
}
