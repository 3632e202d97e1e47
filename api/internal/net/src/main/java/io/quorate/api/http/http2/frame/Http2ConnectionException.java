package io.quorate.api.http.http2.frame;

/**
 * An HTTP/2 connection error (RFC 9113 §5.4.1). It results in a GOAWAY with {@link #code} and the
 * message as debug data. It has no stack trace, because peers can trigger it at will.
 */
public final class Http2ConnectionException extends Exception {
    private static final long serialVersionUID = 1;

    /** The error code to send in the GOAWAY frame. */
    public final Http2ErrorCode code;

    public Http2ConnectionException(Http2ErrorCode code, String message) {
        super(message, null, false, false);
        this.code = code;
    }
}
