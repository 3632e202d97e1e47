package io.quorate.engine.node.maintenance;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;

/**
 * Base class of automatic compaction. At each tick a subclass determines the revision to compact
 * to. For a retention, only the leader compacts; followers track revisions so that a new leader can
 * continue. Ticks must come from one thread.
 */
public abstract sealed class AutoCompactor
        permits PeriodicCompactor, RevisionCompactor, SpaceCompactor {
    /** No compaction is due. */
    static final long NONE = 0;

    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    private final Host host;
    private final LongSupplier nanoTime;
    private final String mode;
    private final Map<String, Object> retentionLogField;
    private long ticks;
    private CompletableFuture<?> pendingCompaction = CompletableFuture.completedFuture(null);

    /**
     * Creates a compactor.
     *
     * @param mode the name of the mode in log messages
     * @param retentionLogField the retention setting, as a log field
     */
    AutoCompactor(
            Host host, LongSupplier nanoTime, String mode, Map<String, Object> retentionLogField) {
        this.host = host;
        this.nanoTime = nanoTime;
        this.mode = mode;
        this.retentionLogField = retentionLogField;
    }

    /** The operations that a compactor needs from its member. */
    public record Host(
            LongSupplier revision,
            BooleanSupplier mayCompact,
            LongFunction<CompletableFuture<?>> compact) {}

    /** Returns the tick interval. */
    abstract Duration interval();

    /** Returns the revision to compact to now, or {@link #NONE}. */
    abstract long dueRevision(long currentRevision);

    /** Called after a successful compaction. */
    abstract void onCompacted(long revision);

    /** Called at the end of each tick. */
    abstract void afterTick(long currentRevision);

    /** Returns the number of ticks so far. */
    final long ticks() {
        return ticks;
    }

    final void tick() {
        synchronized (this) {
            ticks++;
            long currentRevision = host.revision.getAsLong();
            if (pendingCompaction.isDone() && host.mayCompact.getAsBoolean()) {
                long targetRevision = dueRevision(currentRevision);
                if (targetRevision > NONE) {
                    compact(targetRevision);
                }
            }
            afterTick(currentRevision);
        }
    }

    private void compact(long revision) {
        LOG.log(INFO, "starting auto " + mode + " compaction", logFields(revision));
        long start = nanoTime.getAsLong();
        pendingCompaction = host.compact.apply(revision);
        pendingCompaction.whenComplete((result, thrown) -> {
            var fields = logFields(revision);
            if (thrown == null || isAlreadyCompactedError(thrown)) {
                synchronized (this) {
                    onCompacted(revision);
                }
                fields.put("took", Duration.ofNanos(nanoTime.getAsLong() - start));
                LOG.log(INFO, "completed auto " + mode + " compaction", fields);
            } else {
                fields.put("retry-interval", interval().toString());
                fields.put("error", String.valueOf(thrown.getMessage()));
                LOG.log(WARNING, "failed auto " + mode + " compaction", fields);
            }
        });
    }

    private Map<String, Object> logFields(long revision) {
        Map<String, Object> fields = LogFields.of("revision", revision);
        fields.putAll(retentionLogField);
        return fields;
    }

    /** Returns whether the revision was already compacted, which counts as success. */
    private static boolean isAlreadyCompactedError(Throwable thrown) {
        Throwable cause = thrown instanceof CompletionException e ? e.getCause() : thrown;
        return cause instanceof EtcdException rejection && rejection.error() == EtcdError.COMPACTED;
    }
}
