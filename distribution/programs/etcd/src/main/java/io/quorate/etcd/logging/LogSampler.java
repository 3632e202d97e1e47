package io.quorate.etcd.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;

import java.util.Objects;

/**
 * Samples repeated messages as zap does: within each second, the first 100 events with the same
 * level and message pass, and then every 100th. Thread-safe.
 */
final class LogSampler extends Filter<ILoggingEvent> {
    private static final int SLOT_COUNT = 4096;
    private static final int INITIAL_EVENTS_PER_SECOND = 100;
    private static final int SAMPLING_INTERVAL = 100;

    private final long[] epochSecondBySlot = new long[SLOT_COUNT];
    private final int[] countBySlot = new int[SLOT_COUNT];

    @Override
    public synchronized FilterReply decide(ILoggingEvent event) {
        int slot =
                Math.floorMod(
                        Objects.hash(event.getFormattedMessage(), event.getLevel().toInt()),
                        SLOT_COUNT);
        long second = event.getInstant().getEpochSecond();
        if (epochSecondBySlot[slot] != second) {
            epochSecondBySlot[slot] = second;
            countBySlot[slot] = 0;
        }
        int count = ++countBySlot[slot];
        boolean passes =
                count <= INITIAL_EVENTS_PER_SECOND
                        || (count - INITIAL_EVENTS_PER_SECOND) % SAMPLING_INTERVAL == 0;
        return passes ? FilterReply.NEUTRAL : FilterReply.DENY;
    }
}
