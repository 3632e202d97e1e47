package io.quorate.engine.node.apply;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.engine.node.TestStorage;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.mvcc.RevisionPins.Pin;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.StateStore.Durability;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.util.concurrent.TimeUnit;

class PinTimeoutTest {
    /** The clock overflows during each test. */
    private static final long START_NANOS = Long.MAX_VALUE - 1;

    private final StateWriter state =
            StateWriter.open(new MemoryStorageProvider().openState(TestStorage.env(null)));
    private final PinTimeout timeout = new PinTimeout(state);

    @AfterEach
    void close() {
        state.close();
    }

    @Test
    void idlePinIsRevokedAfterFifteenSeconds() {
        Pin pin = pinAndCompact();
        Pin current = state.kv().pins().pin(state.revision());

        assertTrue(isBlockedAt(0));
        assertTrue(isBlockedAt(14));
        assertTrue(state.isCompactionBlocked());
        isBlockedAt(15);

        assertFalse(pin.isValid());
        assertTrue(current.isValid(), "a pin that does not block is kept");
        assertFalse(isBlockedAt(15));
    }

    @Test
    void activePinIsRevokedAfterTwoMinutesOfEachCompaction() {
        for (int start : new int[] {0, 200}) {
            Pin pin = pinAndCompact();
            for (int second = start; second <= start + 120; second++) {
                assertTrue(pin.isValid(), "at second " + second);
                assertTrue(isBlockedAt(second));
            }
            assertFalse(pin.isValid());
            assertFalse(isBlockedAt(start + 120));
            while (state.kv().isCompactionPending()) state.compactStep(100);
        }
    }

    @Test
    void activePinIsRevokedAfterTenSecondsIfSpaceIsShort() {
        Pin pin = pinAndCompact();
        for (int second = 0; second <= 10; second++) {
            assertTrue(pin.isValid(), "at second " + second);
            assertTrue(timeout.isBlocked(nanosAt(second), /* urgent= */ true));
        }
        assertFalse(pin.isValid());
    }

    @Test
    void closingThePinUnblocksCompaction() {
        Pin pin = pinAndCompact();
        assertTrue(isBlockedAt(0));

        pin.close();

        assertFalse(isBlockedAt(0));
    }

    private boolean isBlockedAt(int second) {
        return timeout.isBlocked(nanosAt(second), /* urgent= */ false);
    }

    private static long nanosAt(int second) {
        return START_NANOS + TimeUnit.SECONDS.toNanos(second);
    }

    private Pin pinAndCompact() {
        Pin pin = state.kv().pins().pin(state.revision());
        apply(new Command.Put(new byte[] {1}, new byte[0], 0));
        apply(new Command.Compact(state.revision(), false));
        return pin;
    }

    private void apply(Command command) {
        state.apply(command, new LogPosition(state.applied().index() + 1, 1));
        state.commit(Durability.LAZY).join();
    }
}
