package io.quorate.api.http.http2.frame;

/** The checks of RFC 9113 §6 that clients and servers both apply to inbound frames. */
public final class Http2FrameValidator {
    /** The size of the stream dependency and weight in a HEADERS or PRIORITY frame. */
    public static final int PRIORITY_BYTES = 5;

    private static final int SETTING_BYTES = 6;
    private static final int MAX_FRAME_SIZE_UPPER_BOUND = 0xff_ffff;

    private Http2FrameValidator() {}

    /** Returns the offset of the data in a DATA frame whose payload starts at {@code offset}. */
    public static int dataStart(int flags, int offset) {
        return (flags & Http2Frames.FLAG_PADDED) != 0 ? offset + 1 : offset;
    }

    /**
     * Returns the offset of the header block fragment in a HEADERS frame whose payload starts at
     * {@code offset}.
     */
    public static int fragmentStart(int flags, int offset) {
        int start = dataStart(flags, offset);
        return (flags & Http2Frames.FLAG_PRIORITY) != 0 ? start + PRIORITY_BYTES : start;
    }

    /**
     * Returns the offset at which the content of a DATA or HEADERS frame ends and padding begins.
     *
     * @param start the result of {@link #dataStart} or {@link #fragmentStart}
     * @throws Http2ConnectionException if the frame is too short for its fields and padding
     */
    public static int contentEnd(int flags, byte[] payload, int offset, int length, int start)
            throws Http2ConnectionException {
        int end = offset + length;
        if ((flags & Http2Frames.FLAG_PADDED) != 0 && length > 0) {
            end -= payload[offset] & 255;
        }
        if (start > end) {
            throw protocolError("padding longer than the frame");
        }
        return end;
    }

    /** Checks the stream and length of a SETTINGS frame (RFC 9113 §6.5). */
    public static void checkSettingsFrame(boolean ack, int streamId, int length)
            throws Http2ConnectionException {
        if (streamId != 0) {
            throw protocolError("SETTINGS on a stream");
        }
        if (length % SETTING_BYTES != 0 || ack && length != 0) {
            throw new Http2ConnectionException(
                    Http2ErrorCode.FRAME_SIZE_ERROR, "malformed SETTINGS");
        }
    }

    /** Checks a value of SETTINGS_INITIAL_WINDOW_SIZE (RFC 9113 §6.5.2). */
    public static void checkInitialWindowSize(int value) throws Http2ConnectionException {
        if (value < 0) {
            throw new Http2ConnectionException(
                    Http2ErrorCode.FLOW_CONTROL_ERROR,
                    "SETTINGS_INITIAL_WINDOW_SIZE exceeds 2^31-1");
        }
    }

    /** Checks a value of SETTINGS_MAX_FRAME_SIZE (RFC 9113 §6.5.2). */
    public static void checkMaxFrameSize(int value) throws Http2ConnectionException {
        if (value < Http2Frames.DEFAULT_MAX_FRAME_BYTES || value > MAX_FRAME_SIZE_UPPER_BOUND) {
            throw protocolError("SETTINGS_MAX_FRAME_SIZE " + value);
        }
    }

    /**
     * Returns the increment of a WINDOW_UPDATE frame (RFC 9113 §6.9). On a stream it may be 0,
     * which the caller must treat as a stream error.
     *
     * @throws Http2ConnectionException if the length is wrong, or the increment for the connection
     *     is 0
     */
    public static int windowIncrement(int streamId, byte[] payload, int offset, int length)
            throws Http2ConnectionException {
        if (length != 4) {
            throw new Http2ConnectionException(
                    Http2ErrorCode.FRAME_SIZE_ERROR, "malformed WINDOW_UPDATE");
        }
        int increment = Http2Frames.getInt(payload, offset) & 0x7fffffff;
        if (streamId == 0 && increment == 0) {
            throw protocolError("WINDOW_UPDATE of 0");
        }
        return increment;
    }

    /** Creates a connection error of type PROTOCOL_ERROR. */
    public static Http2ConnectionException protocolError(String message) {
        return new Http2ConnectionException(Http2ErrorCode.PROTOCOL_ERROR, message);
    }
}
