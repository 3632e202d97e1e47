package io.quorate.engine.service.host.connection;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.helidon.common.buffers.DataReader;
import io.helidon.webserver.CloseConnectionException;
import io.quorate.api.http.http2.frame.Http2Frames;
import io.quorate.fuzz.FuzzTarget;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;

/** Tests the frame guard on its own; no input reaches Helidon's HTTP/2 connection. */
class Http2InputFuzzTest {
    private static Http2Input open(byte[] frames) {
        Iterator<byte[]> reads =
                Stream.of(Http2Frames.preface(), frames)
                        .filter(bytes -> bytes.length > 0)
                        .iterator();
        var input =
                new Http2Input(
                        new GuardedConnection(null, null),
                        DataReader.create(() -> reads.hasNext() ? reads.next() : null));
        input.get();
        return input;
    }

    /** The input is the frames after the preface. */
    @FuzzTarget(allowedExceptions = CloseConnectionException.class)
    void frames(byte[] frames) {
        Http2Input input = open(frames);
        try {
            while (true) {
                assertTrue(
                        input.get().length
                                <= Http2Frames.HEADER_BYTES + Http2Frames.DEFAULT_MAX_FRAME_BYTES);
            }
        } catch (DataReader.InsufficientDataAvailableException e) {
            // The input has ended.
        }
    }

    static List<byte[]> framesSeeds() {
        return List.of(Http2Frames.settings(), Http2Frames.ping(false, 1));
    }

    @Test
    void dataOfAnEndedStreamIsDiscardedButCountsAgainstTheWindow() {
        int length = Http2Frames.DEFAULT_MAX_FRAME_BYTES;
        byte[] ping = Http2Frames.ping(false, 1);
        ByteBuffer frames =
                ByteBuffer.allocate(4 * (Http2Frames.HEADER_BYTES + length) + ping.length);
        for (int i = 0; i < 4; i++) {
            frames.putInt(length << 8 | Http2Frames.DATA)
                    .put((byte) 0)
                    .putInt(1)
                    .put(new byte[length]);
        }
        frames.put(ping);

        Http2Input withCredit = open(frames.array());
        withCredit.writeTo(withCredit::observeOutbound);
        assertArrayEquals(ping, withCredit.get());
        assertThrows(CloseConnectionException.class, open(frames.array())::get);
    }
}
