package io.quorate.transport.rafthttp;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;

import io.quorate.transport.common.ReceiveLimit;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;

/**
 * The length-prefixed framing of {@code raftpb.Message}, and the few fields that this transport
 * inspects.
 */
final class RaftMessageFraming {
    private static final int CHUNK_BYTES = 64 << 10;

    // Field numbers.
    static final int TYPE_FIELD = 1;
    static final int TO_FIELD = 2;
    static final int FROM_FIELD = 3;
    static final int TERM_FIELD = 4;
    static final int LOG_TERM_FIELD = 5;
    static final int INDEX_FIELD = 6;
    static final int ENTRIES_FIELD = 7;
    static final int COMMIT_FIELD = 8;

    // Message types.
    static final int MSG_APP = 3;
    static final int MSG_HEARTBEAT = 8;

    /** The keep-alive of a stream: a heartbeat without a receiver. */
    static final byte[] KEEP_ALIVE = {TYPE_FIELD << 3, MSG_HEARTBEAT};

    private RaftMessageFraming() {}

    /**
     * The fields of a message that the transport needs.
     *
     * @param lastIndex the index of the last entry of an append, or the preceding index if it has
     *     no entries
     */
    record Summary(long type, long to, long term, long lastIndex) {
        boolean isKeepAlive() {
            return type == MSG_HEARTBEAT && to == 0;
        }
    }

    static Summary summarize(byte[] message) throws IOException {
        long type = 0;
        long to = 0;
        long term = 0;
        long index = 0;
        long entryCount = 0;
        CodedInputStream in = CodedInputStream.newInstance(message);
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case TYPE_FIELD << 3 -> type = in.readUInt64();
                case TO_FIELD << 3 -> to = in.readUInt64();
                case TERM_FIELD << 3 -> term = in.readUInt64();
                case INDEX_FIELD << 3 -> index = in.readUInt64();
                default -> in.skipField(tag);
            }
            if (WireFormat.getTagFieldNumber(tag) == ENTRIES_FIELD) entryCount++;
        }
        return new Summary(type, to, term, index + entryCount);
    }

    /**
     * Returns whether a message has the given type. Both etcd and this server encode the type
     * first.
     */
    static boolean hasType(int type, byte[] message) {
        return message.length >= 2 && message[0] == TYPE_FIELD << 3 && message[1] == type;
    }

    /** Writes a message with an eight-byte length prefix. */
    static void write(DataOutputStream out, byte[] message) throws IOException {
        out.writeLong(message.length);
        out.write(message);
    }

    /**
     * Reads a length-prefixed message. Memory is allocated as data arrives, not for the declared
     * length.
     */
    static byte[] read(DataInputStream in, ReceiveLimit.Reservation reservation)
            throws IOException {
        long length = in.readLong();
        reservation.add(length);
        byte[] message = in.readNBytes((int) length);
        if (message.length < length) throw new EOFException("the body ends inside a message");
        return message;
    }

    /** Reads a message that extends to the end of a body. */
    static byte[] readToEnd(InputStream body, ReceiveLimit.Reservation reservation)
            throws IOException {
        // A growing buffer would need three times the size of the message.
        ByteString message = ByteString.EMPTY;
        while (true) {
            byte[] chunk = body.readNBytes(CHUNK_BYTES);
            if (chunk.length == 0) return message.toByteArray();
            reservation.add(chunk.length);
            message = message.concat(UnsafeByteOperations.unsafeWrap(chunk));
        }
    }
}
