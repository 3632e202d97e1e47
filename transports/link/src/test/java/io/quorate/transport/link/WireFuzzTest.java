package io.quorate.transport.link;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.quorate.fuzz.FuzzInputs;
import io.quorate.fuzz.FuzzTarget;
import io.quorate.spi.transport.Refusal;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.List;

/** Fuzz target for the framing and the handshake of the tcp, http2 and hazelcast transports. */
class WireFuzzTest {
    private static final Wire.Kind[] KINDS = Wire.Kind.values();

    /**
     * Each part is the kind and payload of a frame, which gets a valid checksum. The last part is
     * appended as it is.
     */
    @FuzzTarget(rejects = IOException.class)
    void frames(byte[] input) throws IOException {
        List<byte[]> parts = FuzzInputs.split(input);
        var bytes = new ByteArrayOutputStream();
        var sender = new Wire(InputStream.nullInputStream(), bytes);
        sender.writePreface();
        for (byte[] part : parts.subList(0, parts.size() - 1)) {
            if (part.length == 0) continue;
            sender.write(
                    KINDS[Math.floorMod(part[0], KINDS.length)],
                    Arrays.copyOfRange(part, 1, part.length));
        }
        sender.flush();
        bytes.write(parts.getLast());

        var wire =
                new Wire(
                        new ByteArrayInputStream(bytes.toByteArray()),
                        OutputStream.nullOutputStream());
        wire.readPreface();
        while (true) {
            Wire.Frame frame = wire.read(Wire.FRAME_BYTES_MAX);
            wire.hasFrame();
            switch (frame.kind()) {
                case HELLO -> Hello.decode(frame.payload());
                case REFUSED -> {
                    byte[] again = Refused.decode(frame.payload()).encode();
                    assertArrayEquals(
                            again, assertDoesNotThrow(() -> Refused.decode(again)).encode());
                }
                case SNAPSHOT_END -> {
                    return;
                }
                default -> frame.text();
            }
        }
    }

    static List<byte[]> framesSeeds() throws IOException {
        byte[] hello =
                Wire.bytes(out -> {
                    out.write(Wire.Kind.HELLO.ordinal());
                    for (long id = 1; id <= 3; id++) out.writeLong(id);
                    out.writeUTF("3.7.0");
                    out.write(Hello.Lane.SNAPSHOT.ordinal());
                    out.write(1);
                    out.writeUTF("https://a:2380");
                });
        byte[] refused =
                Wire.bytes(out -> {
                    out.write(Wire.Kind.REFUSED.ordinal());
                    out.write(new Refused(Refusal.REMOVED, "why").encode());
                });
        var end = new ByteArrayOutputStream();
        var wire = new Wire(InputStream.nullInputStream(), end);
        wire.write(Wire.Kind.SNAPSHOT_END);
        wire.flush();
        return List.of(FuzzInputs.join(List.of(hello, refused, end.toByteArray())));
    }
}
