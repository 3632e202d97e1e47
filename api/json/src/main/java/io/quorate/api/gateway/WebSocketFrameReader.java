package io.quorate.api.gateway;

import java.util.Arrays;

/**
 * An incremental parser for WebSocket frames from a client (RFC 6455 §5). Input may be split at any
 * byte. Message payloads are forwarded as they arrive and are not buffered. Not thread-safe.
 */
final class WebSocketFrameReader {
    static final int CONTINUATION = 0;
    static final int TEXT = 1;
    static final int BINARY = 2;
    static final int CLOSE = 8;
    static final int PING = 9;
    static final int PONG = 10;

    private static final int FIN = 0x80;
    private static final int RESERVED_BITS = 0x70;
    private static final int MASKED = 0x80;

    private static final int MAX_CONTROL_PAYLOAD_BYTES = 125;

    private static final int MASK_BYTES = 4;

    /** Receives parsed frames, in order. */
    interface Listener {
        /** Handles the next unmasked bytes of a message. */
        void onMessageData(byte[] bytes);

        void onMessageEnd();

        /** Handles a Ping, Pong or Close frame. */
        void onControlFrame(int opcode, byte[] payload);
    }

    private final Listener listener;

    /**
     * The header of the current frame: two fixed bytes, the extended length and the masking key.
     */
    private final byte[] header = new byte[2 + Long.BYTES + MASK_BYTES];

    private int headerBytesRead;
    private boolean inFrame;
    private boolean inMessage;

    /** The payload bytes of the current frame that have not been read yet. */
    private long remainingPayloadBytes;

    /** The index in the header of the next byte of the masking key. */
    private int maskIndex;

    private byte[] controlPayload = {};

    WebSocketFrameReader(Listener listener) {
        this.listener = listener;
    }

    /**
     * Parses the next bytes.
     *
     * @throws InvalidFrameException on a protocol violation; the reader must not be used afterwards
     */
    void read(byte[] bytes, int offset, int length) throws InvalidFrameException {
        int end = offset + length;
        for (int position = offset; position < end; ) {
            if (inFrame) {
                // The count is never zero, because an empty frame ends with its header.
                int count = (int) Math.min(remainingPayloadBytes, end - position);
                readPayload(bytes, position, count);
                position += count;
            } else {
                header[headerBytesRead++] = bytes[position++];
                if (headerBytesRead >= 2 && headerBytesRead == headerLength()) {
                    beginFrame();
                }
            }
            if (inFrame && remainingPayloadBytes == 0) {
                endFrame();
            }
        }
    }

    private int opcode() {
        return header[0] & 0xf;
    }

    private boolean isControlFrame() {
        return opcode() >= CLOSE;
    }

    private int headerLength() throws InvalidFrameException {
        if ((header[1] & MASKED) == 0) {
            throw new InvalidFrameException("client frames must be masked");
        }
        return 2 + extendedLengthBytes() + MASK_BYTES;
    }

    /** Returns the size of the extended payload length, which follows the first two bytes. */
    private int extendedLengthBytes() {
        return switch (header[1] & 0x7f) {
            case 126 -> Short.BYTES;
            case 127 -> Long.BYTES;
            default -> 0;
        };
    }

    private void beginFrame() throws InvalidFrameException {
        remainingPayloadBytes = header[1] & 0x7f;
        if (extendedLengthBytes() > 0) {
            remainingPayloadBytes = 0;
            for (int i = 0; i < extendedLengthBytes(); i++) {
                remainingPayloadBytes = remainingPayloadBytes << 8 | header[2 + i] & 0xff;
            }
        }
        if ((header[0] & RESERVED_BITS) != 0 || remainingPayloadBytes < 0) {
            throw new InvalidFrameException("reserved bits must be zero");
        }
        boolean fin = (header[0] & FIN) != 0;
        switch (opcode()) {
            case CONTINUATION, TEXT, BINARY -> {
                if (inMessage != (opcode() == CONTINUATION)) {
                    throw new InvalidFrameException("invalid sequence of message fragments");
                }
                inMessage = !fin;
            }
            case CLOSE, PING, PONG -> {
                if (!fin || remainingPayloadBytes > MAX_CONTROL_PAYLOAD_BYTES) {
                    throw new InvalidFrameException("control frame is fragmented or too long");
                }
                controlPayload = new byte[0];
            }
            default -> throw new InvalidFrameException("unknown opcode " + opcode());
        }
        maskIndex = headerBytesRead - MASK_BYTES;
        headerBytesRead = 0;
        inFrame = true;
    }

    private void readPayload(byte[] maskedBytes, int offset, int count) {
        byte[] bytes = Arrays.copyOfRange(maskedBytes, offset, offset + count);
        int maskEnd = 2 + extendedLengthBytes() + MASK_BYTES;
        for (int i = 0; i < count; i++) {
            bytes[i] ^= header[maskIndex++];
            if (maskIndex == maskEnd) {
                maskIndex -= MASK_BYTES;
            }
        }
        remainingPayloadBytes -= count;
        if (isControlFrame()) {
            int previousLength = controlPayload.length;
            controlPayload = Arrays.copyOf(controlPayload, previousLength + count);
            System.arraycopy(bytes, 0, controlPayload, previousLength, count);
        } else {
            listener.onMessageData(bytes);
        }
    }

    private void endFrame() {
        inFrame = false;
        if (isControlFrame()) {
            listener.onControlFrame(opcode(), controlPayload);
        } else if (!inMessage) {
            listener.onMessageEnd();
        }
    }

    /** Thrown if a client frame violates RFC 6455. */
    static final class InvalidFrameException extends Exception {
        private static final long serialVersionUID = 1;

        InvalidFrameException(String message) {
            // No stack trace, because clients can trigger this at will.
            super(message, null, false, false);
        }
    }
}
