package io.quorate.transport.rafthttp;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;

/** The two streams to a member (PE-05). Large appends on one hold up no heartbeat on the other. */
enum Lane {
    /** Any messages, each behind its length. */
    MESSAGES("/raft/stream/message/"),

    /** Appends, in the frames that {@link AppendReader} describes. */
    APPENDS("/raft/stream/msgapp/");

    private final String prefix;

    Lane(String prefix) {
        this.prefix = prefix;
    }

    /** Reads the messages of one stream. */
    interface Reader {
        /** Waits for the next message; what only keeps the stream alive is passed over. */
        byte[] next() throws IOException;
    }

    /** Where a member asks for this stream. */
    String path(long receiver) {
        return prefix + Long.toHexString(receiver);
    }

    Reader reader(InputStream body, long from, long to) {
        var in = new DataInputStream(body);
        return switch (this) {
            case MESSAGES -> () -> nextMessage(in);
            case APPENDS -> new AppendReader(in, from, to);
        };
    }

    private static byte[] nextMessage(DataInputStream in) throws IOException {
        while (true) {
            byte[] message = Raftpb.read(in, Raftpb.BYTES_MAX);
            if (!Raftpb.is(Raftpb.HEARTBEAT, message) || !Raftpb.outline(message).isKeepAlive()) {
                return message;
            }
        }
    }

    void write(DataOutputStream out, byte[] message) throws IOException {
        if (this == APPENDS) out.write(AppendReader.WHOLE);
        Raftpb.write(out, message);
    }

    void keepAlive(DataOutputStream out) throws IOException {
        switch (this) {
            case MESSAGES -> Raftpb.write(out, Raftpb.KEEP_ALIVE);
            case APPENDS -> out.write(AppendReader.KEEP_ALIVE);
        }
    }
}
