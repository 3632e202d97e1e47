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
final class AppendReader implements Lane.Reader {
    static final int KEEP_ALIVE = 0;
    static final int CONTINUED = 1;
    static final int WHOLE = 2;

    private static final int BUFFER_BYTES = 256;

    private final DataInputStream in;
    private final long from;
    private final long to;

    // Where the last append ended.
    private long term;
    private long index;

    AppendReader(DataInputStream in, long from, long to) {
        this.in = in;
        this.from = from;
        this.to = to;
    }

    @Override
    public byte[] next() throws IOException {
        int kind = in.readUnsignedByte();
        while (kind == KEEP_ALIVE) kind = in.readUnsignedByte();
        return switch (kind) {
            case WHOLE -> whole();
            case CONTINUED -> continued();
            default -> throw new ProtocolException("a frame of the unknown kind " + kind);
        };
    }

    private byte[] whole() throws IOException {
        byte[] message = Raftpb.read(in, Raftpb.BYTES_MAX);
        Raftpb.Outline outline = Raftpb.outline(message);
        term = outline.term();
        index = outline.lastIndex();
        return message;
    }

    private byte[] continued() throws IOException {
        // Raft would take a message without a term for one of its own member.
        if (term == 0) throw new ProtocolException("an append continues none");
        var message = new ByteArrayOutputStream(BUFFER_BYTES);
        CodedOutputStream out = CodedOutputStream.newInstance(message, BUFFER_BYTES);
        out.writeEnum(Raftpb.TYPE, Raftpb.APPEND);
        out.writeUInt64(Raftpb.TO, to);
        out.writeUInt64(Raftpb.FROM, from);
        out.writeUInt64(Raftpb.TERM, term);
        out.writeUInt64(Raftpb.LOG_TERM, term);
        out.writeUInt64(Raftpb.INDEX, index);
        for (long left = in.readLong(); left != 0; left--) {
            out.writeByteArray(Raftpb.ENTRIES, Raftpb.read(in, Raftpb.BYTES_MAX - message.size()));
            index++;
        }
        out.writeUInt64(Raftpb.COMMIT, in.readLong());
        out.flush();
        return message.toByteArray();
    }
}
