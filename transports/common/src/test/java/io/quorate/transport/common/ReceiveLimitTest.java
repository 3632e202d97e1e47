package io.quorate.transport.common;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertThrowsExactly;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.net.ProtocolException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;

class ReceiveLimitTest {
    private static final int MAX_BYTES = 1 << 20;

    private final ReceiveLimit limit = new ReceiveLimit(MAX_BYTES, Duration.ZERO);

    @Test
    void rejectsMessageThatCanNeverFit() throws IOException {
        try (var reservation = limit.newReservation(() -> {})) {
            assertThrows(ProtocolException.class, () -> reservation.add(-1));
            reservation.add(MAX_BYTES);
            var rejection = assertThrows(ProtocolException.class, () -> reservation.add(1));
            assertTrue(rejection.getMessage().contains("1048577 bytes"), rejection::getMessage);
        }
    }

    @Test
    void onlyLargeMessagesWaitForOtherConnections() throws IOException {
        try (var first = limit.newReservation(() -> {});
                var second = limit.newReservation(() -> {})) {
            first.add(MAX_BYTES);
            second.add(64 << 10);
            assertThrowsExactly(IOException.class, () -> second.add(1));

            first.clear();
            second.clear();
            second.add(MAX_BYTES);
            assertThrowsExactly(IOException.class, () -> first.add(MAX_BYTES));
        }
    }

    @Test
    @Timeout(120)
    void oldestHolderIsDisconnectedForAWaitingMessage() throws IOException {
        var patientLimit = new ReceiveLimit(MAX_BYTES, Duration.ofSeconds(6));
        var oldest = new AtomicReference<ReceiveLimit.Reservation>();
        oldest.set(patientLimit.newReservation(() -> oldest.get().close()));
        var othersClosed = new AtomicBoolean();
        try (var newer = patientLimit.newReservation(() -> othersClosed.set(true));
                var waiting = patientLimit.newReservation(() -> othersClosed.set(true))) {
            oldest.get().add(MAX_BYTES / 2);
            newer.add(MAX_BYTES / 2);
            waiting.add(MAX_BYTES / 2);
            assertFalse(othersClosed.get());
        }
    }
}
