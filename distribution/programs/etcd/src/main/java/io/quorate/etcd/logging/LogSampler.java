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
    private static final int SLOTS = 4096;
    private static final int INITIAL = 100;
    private static final int THEREAFTER = 100;

    private final long[] seconds = new long[SLOTS];
    private final int[] counts = new int[SLOTS];

    @Override
    public synchronized FilterReply decide(ILoggingEvent event) {
        int slot =
                Math.floorMod(
                        Objects.hash(event.getFormattedMessage(), event.getLevel().toInt()), SLOTS);
        long second = event.getInstant().getEpochSecond();
        if (seconds[slot] != second) {
            seconds[slot] = second;
            counts[slot] = 0;
        }
        int count = ++counts[slot];
        boolean passes = count <= INITIAL || (count - INITIAL) % THEREAFTER == 0;
        return passes ? FilterReply.NEUTRAL : FilterReply.DENY;
    }
}
