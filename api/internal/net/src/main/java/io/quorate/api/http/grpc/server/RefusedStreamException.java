package io.quorate.api.http.grpc.server;

/**
 * The status cause with which a handler closes a call that it has not processed. The client gets
 * REFUSED_STREAM instead of the status (RFC 9113, section 8.7), and gRPC clients at once retry the
 * call on their next endpoint (gRFC A6).
 */
public final class RefusedStreamException extends Exception {
    private static final long serialVersionUID = 1;

    public RefusedStreamException() {
        super(null, null, false, false);
    }
}
