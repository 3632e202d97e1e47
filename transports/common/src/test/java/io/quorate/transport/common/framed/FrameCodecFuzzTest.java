package io.quorate.transport.common.framed;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.quorate.fuzz.FuzzInputs;
import io.quorate.fuzz.FuzzTarget;
import io.quorate.spi.transport.RejectionReason;
import io.quorate.transport.common.PeerRejectedException;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.List;

/** Fuzz target for the framing and the handshake of the tcp, http2 and hazelcast transports. */
class FrameCodecFuzzTest {
    private static final FrameCodec.Kind[] KINDS = FrameCodec.Kind.values();

    /**
     * Splits the input into parts. Each part but the last is the kind and payload of a frame, which
     * gets a valid checksum. The last part is appended unchanged.
     */
    @FuzzTarget(allowedExceptions = IOException.class)
    void frames(byte[] input) throws IOException {
        List<byte[]> parts = FuzzInputs.split(input);
        var bytes = new ByteArrayOutputStream();
        var senderCodec = new FrameCodec(InputStream.nullInputStream(), bytes);
        senderCodec.writePreface();
        for (byte[] part : parts.subList(0, parts.size() - 1)) {
            if (part.length == 0) continue;
            senderCodec.write(
                    KINDS[Math.floorMod(part[0], KINDS.length)],
                    Arrays.copyOfRange(part, 1, part.length));
        }
        senderCodec.flush();
        bytes.write(parts.getLast());

        var codec =
                new FrameCodec(
                        new ByteArrayInputStream(bytes.toByteArray()),
                        OutputStream.nullOutputStream());
        codec.readPreface();
        while (true) {
            FrameCodec.Frame frame = codec.read(FrameCodec.MAX_FRAME_BYTES);
            codec.hasBufferedFrame();
            switch (frame.kind()) {
                case HELLO -> Handshake.decode(frame.payload());
                case REJECTED -> {
                    byte[] encoded = RejectionCodec.encode(RejectionCodec.decode(frame.payload()));
                    assertArrayEquals(
                            encoded,
                            RejectionCodec.encode(
                                    assertDoesNotThrow(() -> RejectionCodec.decode(encoded))));
                }
                case SNAPSHOT_END -> {
                    return;
                }
                default -> frame.text();
            }
        }
    }

    static List<byte[]> framesSeeds() throws IOException {
        byte[] handshakePart =
                FrameCodec.encodePayload(out -> {
                    out.write(FrameCodec.Kind.HELLO.ordinal());
                    for (long id = 1; id <= 3; id++) out.writeLong(id);
                    out.writeUTF("3.7.0");
                    out.write(Handshake.ConnectionType.SNAPSHOT.ordinal());
                    out.write(1);
                    out.writeUTF("https://a:2380");
                    out.writeLong(4);
                });
        byte[] rejectionPart =
                FrameCodec.encodePayload(out -> {
                    out.write(FrameCodec.Kind.REJECTED.ordinal());
                    out.write(
                            RejectionCodec.encode(
                                    new PeerRejectedException(RejectionReason.REMOVED, "why")));
                });
        var endFrameBytes = new ByteArrayOutputStream();
        var codec = new FrameCodec(InputStream.nullInputStream(), endFrameBytes);
        codec.write(FrameCodec.Kind.SNAPSHOT_END);
        codec.flush();
        return List.of(
                FuzzInputs.join(
                        List.of(handshakePart, rejectionPart, endFrameBytes.toByteArray())));
    }
}
