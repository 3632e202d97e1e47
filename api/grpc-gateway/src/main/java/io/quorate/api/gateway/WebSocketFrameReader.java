package io.quorate.api.gateway;

import java.util.Arrays;

/**
 * Reads the frames of a websocket's client (RFC 6455 §5), which come in pieces of any size. What a
 * message brings is passed on as it comes and not kept. Not thread-safe.
 */
final class WebSocketFrameReader {
    static final int CONTINUATION = 0;
    static final int TEXT = 1;
    static final int BINARY = 2;
    static final int CLOSE = 8;
    static final int PING = 9;
    static final int PONG = 10;

    private static final int FIN = 0x80;
    private static final int RESERVED = 0x70;
    private static final int MASKED = 0x80;

    /** Of frames that are no part of a message. */
    private static final int MAX_CONTROL_PAYLOAD_BYTES = 125;

    private static final int MASK_BYTES = 4;

    /** What is told of the frames, in their order. */
    interface Listener {
        /** More of a message. */
        void onMessageData(byte[] bytes);

        void onMessageEnd();

        /** A ping, a pong or the client's last word. */
        void onControlFrame(int opcode, byte[] payload);
    }

    private final Listener listener;

    /** Of the frame at the position: two bytes, the rest of the length, the mask. */
    private final byte[] header = new byte[2 + Long.BYTES + MASK_BYTES];

    private int headerBytes;
    private boolean inFrame;
    private boolean inMessage;

    /** Of the payload. */
    private long remaining;

    /** Where the next byte of the mask stands in the head. */
    private int maskIndex;

    private byte[] controlPayload = {};

    WebSocketFrameReader(Listener listener) {
        this.listener = listener;
    }

    /**
     * Takes the next bytes.
     *
     * @throws InvalidFrameException for what a client may not send; nothing may follow it
     */
    void read(byte[] bytes, int offset, int length) throws InvalidFrameException {
        int end = offset + length;
        for (int position = offset; position < end; ) {
            if (inFrame) {
                // Not zero: an empty frame ends with its head.
                int count = (int) Math.min(remaining, end - position);
                readPayload(bytes, position, count);
                position += count;
            } else {
                header[headerBytes++] = bytes[position++];
                if (headerBytes >= 2 && headerBytes == headerLength()) {
                    beginFrame();
                }
            }
            if (inFrame && remaining == 0) {
                endFrame();
            }
        }
    }

    private int opcode() {
        return header[0] & 0xf;
    }

    private boolean isControl() {
        return opcode() >= CLOSE;
    }

    private int headerLength() throws InvalidFrameException {
        if ((header[1] & MASKED) == 0) {
            throw new InvalidFrameException("frames of clients are masked");
        }
        return 2 + extendedLengthBytes() + MASK_BYTES;
    }

    /** Of the length, behind the first two bytes. */
    private int extendedLengthBytes() {
        return switch (header[1] & 0x7f) {
            case 126 -> Short.BYTES;
            case 127 -> Long.BYTES;
            default -> 0;
        };
    }

    private void beginFrame() throws InvalidFrameException {
        remaining = header[1] & 0x7f;
        if (extendedLengthBytes() > 0) {
            remaining = 0;
            for (int i = 0; i < extendedLengthBytes(); i++) {
                remaining = remaining << 8 | header[2 + i] & 0xff;
            }
        }
        if ((header[0] & RESERVED) != 0 || remaining < 0) {
            throw new InvalidFrameException("no extension was agreed on");
        }
        boolean fin = (header[0] & FIN) != 0;
        switch (opcode()) {
            case CONTINUATION, TEXT, BINARY -> {
                if (inMessage != (opcode() == CONTINUATION)) {
                    throw new InvalidFrameException("a message within another");
                }
                inMessage = !fin;
            }
            case CLOSE, PING, PONG -> {
                if (!fin || remaining > MAX_CONTROL_PAYLOAD_BYTES) {
                    throw new InvalidFrameException("a control frame is short and whole");
                }
                controlPayload = new byte[0];
            }
            default -> throw new InvalidFrameException("no frame is called " + opcode());
        }
        maskIndex = headerBytes - MASK_BYTES;
        headerBytes = 0;
        inFrame = true;
    }

    private void readPayload(byte[] masked, int offset, int count) {
        byte[] bytes = Arrays.copyOfRange(masked, offset, offset + count);
        int maskEnd = 2 + extendedLengthBytes() + MASK_BYTES;
        for (int i = 0; i < count; i++) {
            bytes[i] ^= header[maskIndex++];
            if (maskIndex == maskEnd) {
                maskIndex -= MASK_BYTES;
            }
        }
        remaining -= count;
        if (isControl()) {
            int previousLength = controlPayload.length;
            controlPayload = Arrays.copyOf(controlPayload, previousLength + count);
            System.arraycopy(bytes, 0, controlPayload, previousLength, count);
        } else {
            listener.onMessageData(bytes);
        }
    }

    private void endFrame() {
        inFrame = false;
        if (isControl()) {
            listener.onControlFrame(opcode(), controlPayload);
        } else if (!inMessage) {
            listener.onMessageEnd();
        }
    }

    /** A frame that a client may not send. */
    static final class InvalidFrameException extends Exception {
        private static final long serialVersionUID = 1;

        InvalidFrameException(String message) {
            // Clients provoke it: no stack trace.
            super(message, null, false, false);
        }
    }
}
