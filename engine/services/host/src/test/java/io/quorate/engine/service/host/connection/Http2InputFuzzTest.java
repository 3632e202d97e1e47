package io.quorate.engine.service.host.connection;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.helidon.common.buffers.BufferData;
import io.helidon.common.buffers.DataReader;
import io.helidon.webserver.CloseConnectionException;
import io.quorate.api.http.http2.frame.Http2Frames;
import io.quorate.fuzz.FuzzTarget;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.Iterator;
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
    @FuzzTarget(
            allowedExceptions = {
                CloseConnectionException.class,
                DataReader.InsufficientDataAvailableException.class
            })
    void frames(byte[] frames) {
        Http2Input input = open(frames);
        while (true)
            assertTrue(
                    input.get().length
                            <= Http2Frames.HEADER_BYTES + Http2Frames.DEFAULT_MAX_FRAME_BYTES);
    }

    @Test
    void dataIsAcceptedOnlyWithinTheWindow() {
        int length = Http2Frames.DEFAULT_MAX_FRAME_BYTES;
        ByteBuffer frames = ByteBuffer.allocate(5 * (Http2Frames.HEADER_BYTES + length));
        while (frames.hasRemaining())
            frames.putInt(length << 8 | Http2Frames.DATA)
                    .put((byte) 0)
                    .putInt(1)
                    .put(new byte[length]);
        Http2Input input = open(frames.array());
        input.observeOutbound(BufferData.create(Http2Frames.windowUpdate(0, 1)));
        for (int i = 0; i < 4; i++) input.get();
        assertThrows(CloseConnectionException.class, input::get);
    }
}
