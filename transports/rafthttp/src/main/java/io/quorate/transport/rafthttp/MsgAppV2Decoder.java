package io.quorate.transport.rafthttp;

import com.google.protobuf.CodedOutputStream;

import io.quorate.transport.common.ReceiveLimit;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.ProtocolException;

/**
 * Decodes etcd's "msgapp v2" stream. Each frame starts with a type byte; numbers take eight bytes:
 *
 * <pre>
 * 0  keep-alive, without content
 * 1  an append that continues the previous one in the same term:
 *    the entry count, the length-prefixed entries, the commit index
 * 2  a complete length-prefixed message
 * </pre>
 *
 * This transport writes appends only as type 2. Type 1 would require parsing each message, and is
 * larger once an append has more than a few entries.
 */
final class MsgAppV2Decoder implements StreamType.Decoder {
    static final int KEEP_ALIVE = 0;
    static final int APP_ENTRIES = 1;
    static final int FULL_MESSAGE = 2;

    private static final int BUFFER_BYTES = 256;

    /** The maximum size of an entry's tag and length. */
    private static final int ENTRY_HEADER_BYTES = 6;

    private final DataInputStream in;
    private final long from;
    private final long to;
    private final ReceiveLimit.Reservation reservation;

    // The term and last index of the previous append.
    private long term;
    private long index;

    MsgAppV2Decoder(DataInputStream in, long from, long to, ReceiveLimit.Reservation reservation) {
        this.in = in;
        this.from = from;
        this.to = to;
        this.reservation = reservation;
    }

    @Override
    public byte[] next() throws IOException {
        reservation.clear();
        int frameType = in.readUnsignedByte();
        while (frameType == KEEP_ALIVE) frameType = in.readUnsignedByte();
        return switch (frameType) {
            case FULL_MESSAGE -> readFullMessage();
            case APP_ENTRIES -> readAppEntries();
            default -> throw new ProtocolException("unknown frame type " + frameType);
        };
    }

    private byte[] readFullMessage() throws IOException {
        byte[] message = RaftMessageFraming.read(in, reservation);
        RaftMessageFraming.Summary summary = RaftMessageFraming.summarize(message);
        term = summary.term();
        index = summary.lastIndex();
        return message;
    }

    private byte[] readAppEntries() throws IOException {
        // Raft would treat a message without a term as a local one.
        if (term == 0) throw new ProtocolException("continuation frame without a preceding append");
        var message = new ByteArrayOutputStream(BUFFER_BYTES);
        CodedOutputStream out = CodedOutputStream.newInstance(message, BUFFER_BYTES);
        out.writeEnum(RaftMessageFraming.TYPE_FIELD, RaftMessageFraming.MSG_APP);
        out.writeUInt64(RaftMessageFraming.TO_FIELD, to);
        out.writeUInt64(RaftMessageFraming.FROM_FIELD, from);
        out.writeUInt64(RaftMessageFraming.TERM_FIELD, term);
        out.writeUInt64(RaftMessageFraming.LOG_TERM_FIELD, term);
        out.writeUInt64(RaftMessageFraming.INDEX_FIELD, index);
        for (long remainingEntries = in.readLong(); remainingEntries != 0; remainingEntries--) {
            reservation.add(ENTRY_HEADER_BYTES);
            out.writeByteArray(
                    RaftMessageFraming.ENTRIES_FIELD, RaftMessageFraming.read(in, reservation));
            index++;
        }
        out.writeUInt64(RaftMessageFraming.COMMIT_FIELD, in.readLong());
        out.flush();
        return message.toByteArray();
    }
}
