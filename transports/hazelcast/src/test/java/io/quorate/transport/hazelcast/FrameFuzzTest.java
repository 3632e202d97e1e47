package io.quorate.transport.hazelcast;

import io.quorate.fuzz.FuzzTarget;

import java.io.IOException;
import java.util.List;

/** Fuzz target for parsing the frames that are published on the transport's topics. */
class FrameFuzzTest {
    @FuzzTarget(allowedExceptions = IOException.class, maxLength = 64)
    void frame(byte[] input) throws IOException {
        Frame frame = Frame.parse(input);
        // Reads the content as TopicSocket does.
        switch (frame.kind()) {
            case OPEN, OPENED -> frame.text();
            case DATA, READ -> frame.content().getInt();
            case CLOSED -> {}
        }
    }

    static List<byte[]> frameSeeds() {
        return List.of(
                Frame.textFrame(-1, Frame.Kind.OPEN, "topic"),
                Frame.dataFrame(1, 0, new byte[3], 0, 3),
                Frame.creditFrame(1, 3),
                Frame.closedFrame(1));
    }
}
