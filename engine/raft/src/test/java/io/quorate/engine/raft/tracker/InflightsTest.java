package io.quorate.engine.raft.tracker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class InflightsTest {
    @Test
    void windowWrapsAroundAndEnforcesCountAndByteLimits() {
        var window = new Inflights(10, 0);
        for (long index = 1; index <= 10; index++) window.add(index, 5);
        assertTrue(window.isFull());
        assertThrows(IllegalStateException.class, () -> window.add(11, 5));
        window.freeUpTo(0);
        assertEquals(10, window.count());
        window.freeUpTo(7);
        assertEquals(3, window.count());
        for (long index = 11; index <= 17; index++) window.add(index, 5);
        assertTrue(window.isFull());
        window.freeUpTo(16);
        assertEquals(1, window.count());
        window.freeUpTo(20);
        assertEquals(0, window.count());

        var byteLimitedWindow = new Inflights(10, 12);
        byteLimitedWindow.add(1, 6);
        assertFalse(byteLimitedWindow.isFull());
        byteLimitedWindow.add(2, 60);
        assertTrue(byteLimitedWindow.isFull());
        byteLimitedWindow.freeUpTo(2);
        assertFalse(byteLimitedWindow.isFull());
    }
}
