package io.quorate.transport.common.framed;

import io.quorate.transport.common.PeerRejectedException;
import io.quorate.transport.common.ReceiveLimit;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * Reads and writes the frames of a connection. Each side first sends {@link #PREFACE}, and then
 * frames:
 *
 * <pre>
 * int   payload length
 * byte  ordinal of the {@link Kind}
 * int   CRC-32C of the kind and the payload
 * ...   payload
 * </pre>
 *
 * One thread may read, and one thread at a time may write.
 */
final class FrameCodec {
    /**
     * Resembles a malformed HTTP request, so that an HTTP server responds immediately and the
     * mismatch is detected.
     */
    static final byte[] PREFACE = "QUORATE-PEER/1\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

    /** The maximum payload size until the handshake has succeeded. */
    static final int MAX_HANDSHAKE_BYTES = 64 << 10;

    /** The maximum payload of any frame. */
    static final int MAX_FRAME_BYTES = 512 << 20;

    /** A larger payload is allocated as it arrives, which costs a second copy. */
    private static final int MAX_PREALLOCATED_BYTES = 1 << 20;

    private static final int BUFFER_BYTES = 64 << 10;
    private static final int HEADER_BYTES = Integer.BYTES + Byte.BYTES + Integer.BYTES;
    private static final Kind[] KINDS = Kind.values();
    private static final byte[] EMPTY = {};

    private final ReadBuffer readBuffer;
    private final DataInputStream in;
    private final DataOutputStream out;
    private final byte[] skipBuffer = new byte[1 << 10];
    private final CRC32C readCrc = new CRC32C();
    private final CRC32C writeCrc = new CRC32C();

    FrameCodec(InputStream in, OutputStream out) {
        this.readBuffer = new ReadBuffer(in);
        this.in = new DataInputStream(readBuffer);
        this.out = new DataOutputStream(new BufferedOutputStream(out, BUFFER_BYTES));
    }

    /** The frame type. The ordinal is the value on the wire. */
    enum Kind {
        /** The first frame of the dialing member. The payload is a {@link Handshake}. */
        HELLO,
        /** Accepts the handshake. The payload is the receiver's version. */
        WELCOME,
        /** Rejects the handshake. The payload is an encoded {@link PeerRejectedException}. */
        REJECTED,
        MESSAGE,
        /** Eight bytes that the PONG echoes. */
        PING,
        PONG,
        SNAPSHOT_HEADER,
        SNAPSHOT_CHUNK,
        SNAPSHOT_END,
        /** The sender has aborted the snapshot. The payload is the reason. */
        SNAPSHOT_ABORT,
        /** The receiver has accepted the complete snapshot. */
        SNAPSHOT_ACCEPTED,
        /** The receiver has rejected the snapshot. The payload is the reason. */
        SNAPSHOT_REJECTED,
        /** No more messages follow on a {@link ReverseConnection}; the receiver closes it. */
        END
    }

    record Frame(Kind kind, byte[] payload) {
        String text() {
            return new String(payload, StandardCharsets.UTF_8);
        }
    }

    /**
     * Reads the peer's preface.
     *
     * @throws PipeFactory.OtherProtocolException if the first bytes are not those of a preface
     */
    void readPreface() throws IOException {
        byte[] prefix = in.readNBytes(PipeFactory.PREFIX_BYTES);
        if (prefix.length < PipeFactory.PREFIX_BYTES) {
            throw new EOFException("the connection was closed before any data was received");
        }
        if (!isPrefacePrefix(prefix)) throw new PipeFactory.OtherProtocolException(prefix);
        byte[] rest = in.readNBytes(PREFACE.length - PipeFactory.PREFIX_BYTES);
        if (!Arrays.equals(
                rest, 0, rest.length, PREFACE, PipeFactory.PREFIX_BYTES, PREFACE.length)) {
            throw new IOException("the peer speaks another version of this protocol");
        }
    }

    /** Returns whether a connection that starts with these bytes carries frames directly. */
    static boolean isPrefacePrefix(byte[] prefix) {
        return Arrays.equals(
                prefix, 0, PipeFactory.PREFIX_BYTES, PREFACE, 0, PipeFactory.PREFIX_BYTES);
    }

    /** Discards available input. Returns false at the end of the stream. */
    boolean discardInput() throws IOException {
        return in.read(skipBuffer) >= 0;
    }

    void writePreface() throws IOException {
        out.write(PREFACE);
    }

    /** Returns whether a complete frame is buffered, so that {@link #read} would not block. */
    boolean hasBufferedFrame() {
        return readBuffer.hasBufferedFrame();
    }

    Frame read(int maxBytes) throws IOException {
        return readAfterLength(in.readInt(), maxBytes);
    }

    /** Reads a frame after adding its length to a reservation. */
    Frame read(ReceiveLimit.Reservation reservation) throws IOException {
        int length = in.readInt();
        reservation.add(Integer.toUnsignedLong(length));
        return readAfterLength(length, MAX_FRAME_BYTES);
    }

    private Frame readAfterLength(int length, int maxBytes) throws IOException {
        int kind = in.readUnsignedByte();
        int checksum = in.readInt();
        if (length < 0 || length > maxBytes || kind >= KINDS.length) {
            throw new IOException("invalid frame of kind " + kind + " with " + length + " bytes");
        }
        byte[] payload = readPayload(length);
        readCrc.reset();
        readCrc.update(kind);
        readCrc.update(payload, 0, length);
        if ((int) readCrc.getValue() != checksum) {
            throw new IOException("corrupt frame: checksum mismatch");
        }
        return new Frame(KINDS[kind], payload);
    }

    private byte[] readPayload(int length) throws IOException {
        if (length == 0) return EMPTY;
        byte[] payload;
        int count;
        if (length <= MAX_PREALLOCATED_BYTES) {
            payload = new byte[length];
            count = in.readNBytes(payload, 0, length);
        } else {
            payload = in.readNBytes(length);
            count = payload.length;
        }
        if (count < length) throw new EOFException("the connection ended inside a frame");
        return payload;
    }

    /** Writes a frame to the buffer; {@link #flush} sends it. Not thread-safe. */
    void write(Kind kind, byte[] payload, int length) throws IOException {
        writeCrc.reset();
        writeCrc.update(kind.ordinal());
        writeCrc.update(payload, 0, length);
        out.writeInt(length);
        out.writeByte(kind.ordinal());
        out.writeInt((int) writeCrc.getValue());
        out.write(payload, 0, length);
    }

    void write(Kind kind, byte[] payload) throws IOException {
        write(kind, payload, payload.length);
    }

    void write(Kind kind) throws IOException {
        write(kind, EMPTY);
    }

    void write(Kind kind, String text) throws IOException {
        write(kind, text.getBytes(StandardCharsets.UTF_8));
    }

    void flush() throws IOException {
        out.flush();
    }

    /** Encodes a payload with several fields. */
    static byte[] encodePayload(PayloadWriter writer) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream data = new DataOutputStream(bytes)) {
            writer.writeTo(data);
        } catch (IOException e) {
            throw new AssertionError("writing to a byte array cannot fail", e);
        }
        return bytes.toByteArray();
    }

    static DataInputStream payloadInput(byte[] payload) {
        return new DataInputStream(new ByteArrayInputStream(payload));
    }

    private static final class ReadBuffer extends BufferedInputStream {
        ReadBuffer(InputStream in) {
            super(in, BUFFER_BYTES);
        }

        boolean hasBufferedFrame() {
            int bufferedPayloadBytes = count - pos - HEADER_BYTES;
            return bufferedPayloadBytes >= 0
                    && bufferedPayloadBytes >= ByteBuffer.wrap(buf).getInt(pos);
        }
    }

    /** Writes the fields of a payload. */
    interface PayloadWriter {
        void writeTo(DataOutputStream out) throws IOException;
    }
}
