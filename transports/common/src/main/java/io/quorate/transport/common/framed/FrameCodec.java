package io.quorate.transport.common.framed;

import io.quorate.transport.common.PeerRejectedException;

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
 * The two directions of a connection as frames. Each side first writes {@link #PREFACE}; then
 * frames follow:
 *
 * <pre>
 * int   bytes of the payload
 * byte  kind, the ordinal of {@link Kind}
 * int   CRC-32C of the kind and the payload
 * ...   payload
 * </pre>
 *
 * One thread reads and one at a time writes.
 */
public final class FrameCodec {
    /**
     * In the shape of a bad HTTP request, so that a server that speaks HTTP answers it at once and
     * is found out by its answer.
     */
    static final byte[] PREFACE = "QUORATE-PEER/1\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

    /** Payload of a frame before the peer is known. */
    static final int MAX_HANDSHAKE_BYTES = 64 << 10;

    /** Payload of any frame. */
    static final int MAX_FRAME_BYTES = 512 << 20;

    private static final int BUFFER_BYTES = 64 << 10;
    private static final int HEADER_BYTES = Integer.BYTES + Byte.BYTES + Integer.BYTES;
    private static final Kind[] KINDS = Kind.values();
    private static final byte[] EMPTY = {};

    private final ReadBuffer buffered;
    private final DataInputStream in;
    private final DataOutputStream out;
    private final byte[] skipped = new byte[1 << 10];
    private final CRC32C readCrc = new CRC32C();
    private final CRC32C writeCrc = new CRC32C();

    FrameCodec(InputStream in, OutputStream out) {
        this.buffered = new ReadBuffer(in);
        this.in = new DataInputStream(buffered);
        this.out = new DataOutputStream(new BufferedOutputStream(out, BUFFER_BYTES));
    }

    /** What a frame is. The order is the number on the wire. */
    enum Kind {
        /** {@link Handshake}; the first frame of the member that connects. */
        HELLO,
        /** Answer to HELLO: let in. Payload: the version. */
        WELCOME,
        /** Answer to HELLO: {@link PeerRejectedException}. */
        REJECTED,
        MESSAGE,
        /** Eight bytes that come back in a PONG. */
        PING,
        PONG,
        SNAPSHOT_HEADER,
        SNAPSHOT_CHUNK,
        SNAPSHOT_END,
        /** The sender gave up; a text. */
        SNAPSHOT_ABORT,
        /** The receiver has all of it. */
        SNAPSHOT_ACCEPTED,
        /** The receiver does not want it; a text. */
        SNAPSHOT_REJECTED
    }

    record Frame(Kind kind, byte[] payload) {
        String text() {
            return new String(payload, StandardCharsets.UTF_8);
        }
    }

    /**
     * Reads the preface of the other side.
     *
     * @throws Carrier.OtherProtocolException when its first bytes are no preface at all
     */
    void readPreface() throws IOException {
        byte[] prefix = in.readNBytes(Carrier.PREFIX_BYTES);
        if (prefix.length < Carrier.PREFIX_BYTES) {
            throw new EOFException("the connection was closed before its first bytes");
        }
        if (!isPrefacePrefix(prefix)) throw new Carrier.OtherProtocolException(prefix);
        byte[] rest = in.readNBytes(PREFACE.length - Carrier.PREFIX_BYTES);
        if (!Arrays.equals(rest, 0, rest.length, PREFACE, Carrier.PREFIX_BYTES, PREFACE.length)) {
            throw new IOException("the peer speaks another version of this protocol");
        }
    }

    /** Whether a connection that begins so carries frames of this kind, with nothing below. */
    static boolean isPrefacePrefix(byte[] prefix) {
        return Arrays.equals(prefix, 0, Carrier.PREFIX_BYTES, PREFACE, 0, Carrier.PREFIX_BYTES);
    }

    /** Throws away what comes; false at the end. */
    boolean skip() throws IOException {
        return in.read(skipped) >= 0;
    }

    void writePreface() throws IOException {
        out.write(PREFACE);
    }

    /** Whether the next frame has come with the last one, so that {@link #read} would not wait. */
    boolean hasFrame() {
        return buffered.hasFrame();
    }

    Frame read(int maxBytes) throws IOException {
        int length = in.readInt();
        int kind = in.readUnsignedByte();
        int checksum = in.readInt();
        if (length < 0 || length > maxBytes || kind >= KINDS.length) {
            throw new IOException(
                    "a frame of kind "
                            + kind
                            + " and "
                            + length
                            + " bytes is not part of the protocol");
        }
        byte[] payload = length == 0 ? EMPTY : in.readNBytes(length);
        if (payload.length < length) throw new EOFException("the connection ended inside a frame");
        readCrc.reset();
        readCrc.update(kind);
        readCrc.update(payload, 0, length);
        if ((int) readCrc.getValue() != checksum) {
            throw new IOException("a frame was damaged on its way; its checksum does not match");
        }
        return new Frame(KINDS[kind], payload);
    }

    /** Writes into the buffer; {@link #flush} sends. Not safe for two threads at once. */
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

    /** A payload of several fields. */
    public static byte[] encodePayload(PayloadWriter writer) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream data = new DataOutputStream(bytes)) {
            writer.writeTo(data);
        } catch (IOException e) {
            throw new AssertionError("memory does not fail", e);
        }
        return bytes.toByteArray();
    }

    public static DataInputStream payloadInput(byte[] payload) {
        return new DataInputStream(new ByteArrayInputStream(payload));
    }

    private static final class ReadBuffer extends BufferedInputStream {
        ReadBuffer(InputStream in) {
            super(in, BUFFER_BYTES);
        }

        boolean hasFrame() {
            int payload = count - pos - HEADER_BYTES;
            return payload >= 0 && payload >= ByteBuffer.wrap(buf).getInt(pos);
        }
    }

    /** Writes the fields of a payload. */
    public interface PayloadWriter {
        void writeTo(DataOutputStream out) throws IOException;
    }
}
