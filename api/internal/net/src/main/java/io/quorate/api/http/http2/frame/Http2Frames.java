package io.quorate.api.http.http2.frame;

import java.nio.charset.StandardCharsets;

/**
 * HTTP/2 frame types, flags and settings identifiers, and encoders for control frames (RFC 9113 §4
 * and §6).
 */
public final class Http2Frames {
    public static final int HEADER_BYTES = 9;

    /**
     * The maximum payload size that every endpoint must accept. This implementation never
     * advertises a larger one.
     */
    public static final int DEFAULT_MAX_FRAME_BYTES = 16_384;

    public static final int DEFAULT_WINDOW_BYTES = 65_535;
    public static final int MAX_STREAM_ID = Integer.MAX_VALUE;

    public static final int DATA = 0;
    public static final int HEADERS = 1;
    public static final int PRIORITY = 2;
    public static final int RST_STREAM = 3;
    public static final int SETTINGS = 4;
    public static final int PUSH_PROMISE = 5;
    public static final int PING = 6;
    public static final int GOAWAY = 7;
    public static final int WINDOW_UPDATE = 8;
    public static final int CONTINUATION = 9;

    public static final int FLAG_ACK = 1;
    public static final int FLAG_END_STREAM = 1;
    public static final int FLAG_END_HEADERS = 4;
    public static final int FLAG_PADDED = 8;
    public static final int FLAG_PRIORITY = 32;

    public static final int SETTING_HEADER_TABLE_SIZE = 1;
    public static final int SETTING_ENABLE_PUSH = 2;
    public static final int SETTING_MAX_CONCURRENT_STREAMS = 3;
    public static final int SETTING_INITIAL_WINDOW_SIZE = 4;
    public static final int SETTING_MAX_FRAME_SIZE = 5;
    public static final int SETTING_MAX_HEADER_LIST_SIZE = 6;

    private static final byte[] PREFACE =
            "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

    private Http2Frames() {}

    /** Returns the client connection preface (RFC 9113 §3.4). Callers must not modify the array. */
    public static byte[] preface() {
        return PREFACE;
    }

    /** Writes a 9-byte frame header at the given offset. */
    public static void putHeader(
            byte[] target, int offset, int length, int type, int flags, int streamId) {
        target[offset] = (byte) (length >> 16);
        target[offset + 1] = (byte) (length >> 8);
        target[offset + 2] = (byte) length;
        target[offset + 3] = (byte) type;
        target[offset + 4] = (byte) flags;
        putInt(target, offset + 5, streamId);
    }

    public static void putInt(byte[] target, int offset, int value) {
        target[offset] = (byte) (value >> 24);
        target[offset + 1] = (byte) (value >> 16);
        target[offset + 2] = (byte) (value >> 8);
        target[offset + 3] = (byte) value;
    }

    public static int getInt(byte[] source, int offset) {
        return (source[offset] & 255) << 24
                | (source[offset + 1] & 255) << 16
                | (source[offset + 2] & 255) << 8
                | source[offset + 3] & 255;
    }

    /** Reads a big-endian 64-bit integer. */
    public static long getLong(byte[] source, int offset) {
        return (long) getInt(source, offset) << 32 | getInt(source, offset + 4) & 0xffff_ffffL;
    }

    static int getPayloadLength(byte[] source, int offset) {
        return (source[offset] & 255) << 16
                | (source[offset + 1] & 255) << 8
                | source[offset + 2] & 255;
    }

    public static byte[] windowUpdate(int streamId, int increment) {
        return frameWithInt(WINDOW_UPDATE, streamId, increment);
    }

    public static byte[] resetStream(int streamId, Http2ErrorCode code) {
        return frameWithInt(RST_STREAM, streamId, code.ordinal());
    }

    private static byte[] frameWithInt(int type, int streamId, int value) {
        byte[] frame = new byte[HEADER_BYTES + 4];
        putHeader(frame, 0, 4, type, 0, streamId);
        putInt(frame, HEADER_BYTES, value);
        return frame;
    }

    public static byte[] settingsAck() {
        byte[] frame = new byte[HEADER_BYTES];
        putHeader(frame, 0, 0, SETTINGS, FLAG_ACK, 0);
        return frame;
    }

    /** Encodes a SETTINGS frame from alternating identifiers and values. */
    public static byte[] settings(int... idsAndValues) {
        int count = idsAndValues.length / 2;
        byte[] frame = new byte[HEADER_BYTES + 6 * count];
        putHeader(frame, 0, 6 * count, SETTINGS, 0, 0);
        for (int i = 0, offset = HEADER_BYTES; i < count; i++, offset += 6) {
            frame[offset] = (byte) (idsAndValues[2 * i] >> 8);
            frame[offset + 1] = (byte) idsAndValues[2 * i];
            putInt(frame, offset + 2, idsAndValues[2 * i + 1]);
        }
        return frame;
    }

    public static byte[] ping(boolean ack, long payload) {
        byte[] frame = new byte[HEADER_BYTES + 8];
        putHeader(frame, 0, 8, PING, ack ? FLAG_ACK : 0, 0);
        putInt(frame, HEADER_BYTES, (int) (payload >> 32));
        putInt(frame, HEADER_BYTES + 4, (int) payload);
        return frame;
    }

    public static byte[] goAway(int lastStreamId, Http2ErrorCode code, String debugMessage) {
        byte[] debugData = debugMessage.getBytes(StandardCharsets.UTF_8);
        byte[] frame = new byte[HEADER_BYTES + 8 + debugData.length];
        putHeader(frame, 0, 8 + debugData.length, GOAWAY, 0, 0);
        putInt(frame, HEADER_BYTES, lastStreamId);
        putInt(frame, HEADER_BYTES + 4, code.ordinal());
        System.arraycopy(debugData, 0, frame, HEADER_BYTES + 8, debugData.length);
        return frame;
    }
}
