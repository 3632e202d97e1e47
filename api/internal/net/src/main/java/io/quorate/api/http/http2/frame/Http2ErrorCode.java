package io.quorate.api.http.http2.frame;

/** HTTP/2 error codes (RFC 9113 §7). The ordinal is the wire value. */
public enum Http2ErrorCode {
    NO_ERROR,
    PROTOCOL_ERROR,
    INTERNAL_ERROR,
    FLOW_CONTROL_ERROR,
    SETTINGS_TIMEOUT,
    STREAM_CLOSED,
    FRAME_SIZE_ERROR,
    REFUSED_STREAM,
    CANCEL,
    COMPRESSION_ERROR,
    CONNECT_ERROR,
    ENHANCE_YOUR_CALM,
    INADEQUATE_SECURITY,
    HTTP_1_1_REQUIRED;

    private static final Http2ErrorCode[] VALUES = values();

    /** Returns the name of a wire value, which may be an unknown code. */
    public static String name(int code) {
        return code >= 0 && code < VALUES.length ? VALUES[code].name() : "code " + code;
    }
}
