package io.quorate.transport.rafthttp;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.ProtocolException;

/** The little that this transport knows of {@code raftpb.Message}, and how one is framed. */
final class RaftMessageFraming {
    /** A message is no larger, here as in etcd. */
    static final int MAX_MESSAGE_BYTES = 512 << 20;

    // Numbers of fields.
    static final int TYPE = 1;
    static final int TO = 2;
    static final int FROM = 3;
    static final int TERM = 4;
    static final int LOG_TERM = 5;
    static final int INDEX = 6;
    static final int ENTRIES = 7;
    static final int COMMIT = 8;

    // Types of messages.
    static final int APPEND = 3;
    static final int HEARTBEAT = 8;

    /** A heartbeat to nobody keeps a stream alive. */
    static final byte[] KEEP_ALIVE = {TYPE << 3, HEARTBEAT};

    private RaftMessageFraming() {}

    /**
     * What a message says beside its content.
     *
     * @param lastIndex of the last entry that an append brings, or of the one before if none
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

    /** Whether a message begins with this type; both etcd and this server write the type first. */
    static boolean hasType(int type, byte[] message) {
        return message.length >= 2 && message[0] == TYPE << 3 && message[1] == type;
    }

    /** Writes the length in eight bytes, and the message. */
    static void write(DataOutputStream out, byte[] message) throws IOException {
        out.writeLong(message.length);
        out.write(message);
    }

    /** Reads what {@link #write} wrote. Memory is taken as bytes come, not as they are promised. */
    static byte[] read(DataInputStream in, int maxBytes) throws IOException {
        long length = in.readLong();
        if (length < 0 || length > maxBytes) throw tooLarge();
        byte[] message = in.readNBytes((int) length);
        if (message.length < length) throw new EOFException("the body ends inside a message");
        return message;
    }

    static ProtocolException tooLarge() {
        return new ProtocolException("a message of more than " + MAX_MESSAGE_BYTES + " bytes");
    }
}
