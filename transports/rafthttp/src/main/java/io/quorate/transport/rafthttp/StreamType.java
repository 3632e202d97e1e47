package io.quorate.transport.rafthttp;

import io.quorate.transport.common.ReceiveLimit;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;

/** The two streams to a member. They are separate so that large appends do not delay heartbeats. */
enum StreamType {
    /** Length-prefixed messages of any type. */
    MESSAGES("/raft/stream/message/"),

    /** Appends, in the format that {@link MsgAppV2Decoder} describes. */
    APPENDS("/raft/stream/msgapp/");

    private final String pathPrefix;

    StreamType(String pathPrefix) {
        this.pathPrefix = pathPrefix;
    }

    /** Decodes the messages of one stream. */
    interface Decoder {
        /** Waits for the next message, skipping keep-alives. */
        byte[] next() throws IOException;
    }

    /** Returns the path at which a member requests this stream. */
    String path(long receiverId) {
        return pathPrefix + Long.toHexString(receiverId);
    }

    /** Returns a decoder that keeps each message in the reservation until the next is requested. */
    Decoder decoder(InputStream body, long from, long to, ReceiveLimit.Reservation reservation) {
        var in = new DataInputStream(body);
        return switch (this) {
            case MESSAGES -> () -> nextMessage(in, reservation);
            case APPENDS -> new MsgAppV2Decoder(in, from, to, reservation);
        };
    }

    private static byte[] nextMessage(DataInputStream in, ReceiveLimit.Reservation reservation)
            throws IOException {
        while (true) {
            reservation.clear();
            byte[] message = RaftMessageFraming.read(in, reservation);
            if (!RaftMessageFraming.hasType(RaftMessageFraming.MSG_HEARTBEAT, message)
                    || !RaftMessageFraming.summarize(message).isKeepAlive()) {
                return message;
            }
        }
    }

    void write(DataOutputStream out, byte[] message) throws IOException {
        if (this == APPENDS) out.write(MsgAppV2Decoder.FULL_MESSAGE);
        RaftMessageFraming.write(out, message);
    }

    void writeKeepAlive(DataOutputStream out) throws IOException {
        switch (this) {
            case MESSAGES -> RaftMessageFraming.write(out, RaftMessageFraming.KEEP_ALIVE);
            case APPENDS -> out.write(MsgAppV2Decoder.KEEP_ALIVE);
        }
    }
}
