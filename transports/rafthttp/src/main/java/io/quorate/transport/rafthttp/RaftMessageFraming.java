package io.quorate.transport.rafthttp;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.ProtocolException;

/**
 * The length-prefixed framing of {@code raftpb.Message}, and the few fields that this transport
 * inspects.
 */
final class RaftMessageFraming {
    /** The maximum message size, as in etcd. */
    static final int MAX_MESSAGE_BYTES = 512 << 20;

    // Field numbers.
    static final int TYPE = 1;
    static final int TO = 2;
    static final int FROM = 3;
    static final int TERM = 4;
    static final int LOG_TERM = 5;
    static final int INDEX = 6;
    static final int ENTRIES = 7;
    static final int COMMIT = 8;

    // Message types.
    static final int APPEND = 3;
    static final int HEARTBEAT = 8;

    /** The keep-alive of a stream: a heartbeat without a receiver. */
    static final byte[] KEEP_ALIVE = {TYPE << 3, HEARTBEAT};

    private RaftMessageFraming() {}

    /**
     * The fields of a message that the transport needs.
     *
     * @param lastIndex the index of the last entry of an append, or the preceding index if it has
     *     no entries
     */
    record Summary(long type, long to, long term, long lastIndex) {
        boolean isKeepAlive() {
            return type == HEARTBEAT && to == 0;
        }
    }

    static Summary summarize(byte[] message) throws IOException {
        long type = 0;
        long to = 0;
        long term = 0;
        long index = 0;
        long entries = 0;
        CodedInputStream in = CodedInputStream.newInstance(message);
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case TYPE << 3 -> type = in.readUInt64();
                case TO << 3 -> to = in.readUInt64();
                case TERM << 3 -> term = in.readUInt64();
                case INDEX << 3 -> index = in.readUInt64();
                default -> in.skipField(tag);
            }
            if (WireFormat.getTagFieldNumber(tag) == ENTRIES) entries++;
        }
        return new Summary(type, to, term, index + entries);
    }

    /**
     * Returns whether a message has the given type. Both etcd and this server encode the type
     * first.
     */
    static boolean hasType(int type, byte[] message) {
        return message.length >= 2 && message[0] == TYPE << 3 && message[1] == type;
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
    static byte[] read(DataInputStream in, int maxBytes) throws IOException {
        long length = in.readLong();
        if (length < 0 || length > maxBytes) throw messageTooLarge();
        byte[] message = in.readNBytes((int) length);
        if (message.length < length) throw new EOFException("the body ends inside a message");
        return message;
    }

    static ProtocolException messageTooLarge() {
        return new ProtocolException("message larger than " + MAX_MESSAGE_BYTES + " bytes");
    }
}
