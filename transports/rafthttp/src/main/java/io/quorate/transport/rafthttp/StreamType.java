package io.quorate.transport.rafthttp;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;

/** The two streams to a member (PE-05). Large appends on one hold up no heartbeat on the other. */
enum StreamType {
    /** Any messages, each behind its length. */
    MESSAGES("/raft/stream/message/"),

    /** Appends, in the frames that {@link MsgAppV2Decoder} describes. */
    APPENDS("/raft/stream/msgapp/");

    private final String prefix;

    StreamType(String prefix) {
        this.prefix = prefix;
    }

    /** Reads the messages of one stream. */
    interface Decoder {
        /** Waits for the next message; what only keeps the stream alive is passed over. */
        byte[] next() throws IOException;
    }

    /** Where a member asks for this stream. */
    String path(long receiver) {
        return prefix + Long.toHexString(receiver);
    }

    Decoder decoder(InputStream body, long from, long to) {
        var in = new DataInputStream(body);
        return switch (this) {
            case MESSAGES -> () -> nextMessage(in);
            case APPENDS -> new MsgAppV2Decoder(in, from, to);
        };
    }

    private static byte[] nextMessage(DataInputStream in) throws IOException {
        while (true) {
            byte[] message = RaftMessageFraming.read(in, RaftMessageFraming.MAX_MESSAGE_BYTES);
            if (!RaftMessageFraming.hasType(RaftMessageFraming.HEARTBEAT, message)
                    || !RaftMessageFraming.summarize(message).isKeepAlive()) {
                return message;
            }
        }
    }

    void write(DataOutputStream out, byte[] message) throws IOException {
        if (this == APPENDS) out.write(MsgAppV2Decoder.FULL_MESSAGE);
        RaftMessageFraming.write(out, message);
    }

    void keepAlive(DataOutputStream out) throws IOException {
        switch (this) {
            case MESSAGES -> RaftMessageFraming.write(out, RaftMessageFraming.KEEP_ALIVE);
            case APPENDS -> out.write(MsgAppV2Decoder.KEEP_ALIVE);
        }
    }
}
