package io.quorate.transport.common.framed;

import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.transport.common.ReceiveLimit;

import org.junit.jupiter.api.Test;

import java.io.ByteArrayInputStream;
import java.io.OutputStream;
import java.net.ProtocolException;
import java.time.Duration;

class FrameCodecTest {
    @Test
    void frameAboveReceiveLimitIsRejectedBeforeItIsRead() {
        byte[] length = FrameCodec.encodePayload(out -> out.writeInt(1001));
        var codec =
                new FrameCodec(new ByteArrayInputStream(length), OutputStream.nullOutputStream());
        try (var reservation = new ReceiveLimit(1000, Duration.ZERO).newReservation(() -> {})) {
            assertThrows(ProtocolException.class, () -> codec.read(reservation));
        }
    }
}
