package io.quorate.engine.node.maintenance;

import io.quorate.api.common.LogFields;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Compacts before the history fills a limited space. A burst that fills the remaining space between
 * two ticks still raises the NOSPACE alarm.
 *
 * <p>The history is divided into generations. A generation ends when the state has used a third of
 * the space that was free at its lowest point in that generation. All older generations are then
 * compacted, which leaves watchers and paged reads one generation to catch up. Under steady
 * overwrites, the history takes between a quarter and a half of the space that the live data
 * leaves.
 */
final class SpaceCompactor extends AutoCompactor {
    private static final Duration INTERVAL = Duration.ofMillis(250);
    private static final int FREE_SPACE_DIVISOR = 3;

    private final Space space;
    private long lowestBytes;
    private long generationStart;
    private long lastTarget;
    private boolean generationEnded;

    /**
     * A limit on the size of the state.
     *
     * @param name for log messages
     * @param usedBytes includes compacted history that has yet to be deleted; must not block
     */
    record Space(String name, long limitBytes, LongSupplier usedBytes) {}

    SpaceCompactor(Space space, Host host, LongSupplier nanoTime) {
        super(host, nanoTime, "bounded", LogFields.of("limit", space.name));
        this.space = space;
        this.lowestBytes = space.usedBytes.getAsLong();
        this.generationStart = host.revision().getAsLong();
    }

    @Override
    Duration interval() {
        return INTERVAL;
    }

    @Override
    long dueRevision(long currentRevision) {
        long growthBytes = space.usedBytes.getAsLong() - lowestBytes;
        generationEnded = growthBytes >= (space.limitBytes - lowestBytes) / FREE_SPACE_DIVISOR;
        if (!generationEnded || generationStart == lastTarget) return NONE;
        // A failed compaction is not retried. The next generation is shorter, and covers it.
        lastTarget = generationStart;
        return generationStart;
    }

    @Override
    void onCompacted(long revision) {}

    @Override
    void afterTick(long currentRevision) {
        long usedBytes = space.usedBytes.getAsLong();
        lowestBytes = generationEnded ? usedBytes : Math.min(lowestBytes, usedBytes);
        if (generationEnded) generationStart = currentRevision;
        generationEnded = false;
    }
}
