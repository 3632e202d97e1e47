package io.quorate.transport.common.framed;

import static io.quorate.transport.common.framed.CopyDetector.UNKNOWN;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.spi.transport.Peer;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;

final class CopyDetectorTest {
    private static final long ORIGINAL = 1;
    private static final long OTHER = 2;

    private final CopyDetector detector = new CopyDetector();

    @Test
    void processThatRanBesideTheOriginalIsRefusedUntilItIsDialed() {
        detector.setDialedProcess(ORIGINAL);
        assertFalse(detector.refuses(ORIGINAL, 10));
        assertTrue(detector.refuses(OTHER, 10));
        detector.onResponse(11);
        detector.setDialedProcess(UNKNOWN);
        assertTrue(detector.refuses(OTHER, 20));

        detector.setDialedProcess(OTHER);
        assertFalse(detector.refuses(OTHER, 30));
    }

    @Test
    void successorIsAdmittedOnceTheOldConnectionHasEnded() {
        detector.setDialedProcess(ORIGINAL);
        assertTrue(detector.refuses(OTHER, 10));
        detector.onResponse(9);
        detector.setDialedProcess(UNKNOWN);
        assertFalse(detector.refuses(OTHER, 20));
    }

    @Test
    void handshakeWithoutAProcessIdIsMalformed() throws IOException {
        byte[] hello =
                new Handshake(
                                1,
                                new Peer(2, List.of("http://b:1")),
                                3,
                                "3.7.5",
                                Handshake.ConnectionType.MESSAGES,
                                OTHER)
                        .encode();
        assertEquals(OTHER, Handshake.decode(hello).processId());
        assertThrows(
                IOException.class,
                () -> Handshake.decode(Arrays.copyOf(hello, hello.length - Long.BYTES)));
        assertEquals(OTHER, Handshake.decodeWelcome(Handshake.encodeWelcome(OTHER)));
        assertThrows(
                IOException.class, () -> Handshake.decodeWelcome("3.7.5-alpha.0".getBytes(UTF_8)));
    }
}
