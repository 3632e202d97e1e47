package io.quorate.transport.rafthttp;

import com.google.protobuf.CodedOutputStream;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.ProtocolException;

/**
 * Reads the stream that etcd calls "msgapp v2". A frame is a byte and what it announces; numbers
 * take eight bytes:
 *
 * <pre>
 * 0  nothing: the stream is alive
 * 1  an append that goes on where the last one ended, in the same term:
 *    the number of entries, each entry behind its length, the commit index
 * 2  a whole message behind its length
 * </pre>
 *
 * This transport writes whole messages only. The short form would have it take each message apart,
 * and is the longer one from a handful of entries on.
 */
final class MsgAppV2Decoder implements StreamType.Decoder {
    static final int KEEP_ALIVE = 0;
    static final int APP_ENTRIES = 1;
    static final int FULL_MESSAGE = 2;

    private static final int BUFFER_BYTES = 256;

    private final DataInputStream in;
    private final long from;
    private final long to;

    // Where the last append ended.
    private long term;
    private long index;

    MsgAppV2Decoder(DataInputStream in, long from, long to) {
        this.in = in;
        this.from = from;
        this.to = to;
    }

    @Override
    public byte[] next() throws IOException {
        int kind = in.readUnsignedByte();
        while (kind == KEEP_ALIVE) kind = in.readUnsignedByte();
        return switch (kind) {
            case FULL_MESSAGE -> readFullMessage();
            case APP_ENTRIES -> readAppEntries();
            default -> throw new ProtocolException("a frame of the unknown kind " + kind);
        };
    }

    private byte[] readFullMessage() throws IOException {
        byte[] message = RaftMessageFraming.read(in, RaftMessageFraming.MAX_MESSAGE_BYTES);
        RaftMessageFraming.Summary summary = RaftMessageFraming.summarize(message);
        term = summary.term();
        index = summary.lastIndex();
        return message;
    }

    private byte[] readAppEntries() throws IOException {
        // Raft would take a message without a term for one of its own member.
        if (term == 0) throw new ProtocolException("an append continues none");
        var message = new ByteArrayOutputStream(BUFFER_BYTES);
        CodedOutputStream out = CodedOutputStream.newInstance(message, BUFFER_BYTES);
        out.writeEnum(RaftMessageFraming.TYPE, RaftMessageFraming.APPEND);
        out.writeUInt64(RaftMessageFraming.TO, to);
        out.writeUInt64(RaftMessageFraming.FROM, from);
        out.writeUInt64(RaftMessageFraming.TERM, term);
        out.writeUInt64(RaftMessageFraming.LOG_TERM, term);
        out.writeUInt64(RaftMessageFraming.INDEX, index);
        for (long remaining = in.readLong(); remaining != 0; remaining--) {
            out.writeByteArray(
                    RaftMessageFraming.ENTRIES,
                    RaftMessageFraming.read(
                            in, RaftMessageFraming.MAX_MESSAGE_BYTES - message.size()));
            index++;
        }
        out.writeUInt64(RaftMessageFraming.COMMIT, in.readLong());
        out.flush();
        return message.toByteArray();
    }
}
