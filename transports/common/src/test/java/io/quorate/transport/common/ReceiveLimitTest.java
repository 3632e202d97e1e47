package io.quorate.transport.common;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertThrowsExactly;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.ProtocolException;
import java.time.Duration;

class ReceiveLimitTest {
    private static final int MAX_BYTES = 1 << 20;

    private final ReceiveLimit limit = new ReceiveLimit(MAX_BYTES, Duration.ZERO);

    @Test
    void rejectsMessageThatCanNeverFit() throws IOException {
        try (var reservation = limit.newReservation()) {
            assertThrows(ProtocolException.class, () -> reservation.add(-1));
            reservation.add(MAX_BYTES);
            var rejection = assertThrows(ProtocolException.class, () -> reservation.add(1));
            assertTrue(rejection.getMessage().contains("1048577 bytes"), rejection::getMessage);
        }
    }

    @Test
    void onlyLargeMessagesWaitForOtherConnections() throws IOException {
        try (var first = limit.newReservation();
                var second = limit.newReservation()) {
            first.add(MAX_BYTES);
            second.add(64 << 10);
            assertThrowsExactly(IOException.class, () -> second.add(1));

            first.clear();
            second.clear();
            second.add(MAX_BYTES);
            assertThrowsExactly(IOException.class, () -> first.add(MAX_BYTES));
        }
    }
}
