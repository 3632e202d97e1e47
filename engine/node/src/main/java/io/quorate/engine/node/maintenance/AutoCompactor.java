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
 * Compacts on its own. A subclass says, at each tick, which revision is due. Only the leader
 * compacts (SE-63); the others watch the revisions go by, so that a new leader can go on. Ticks
 * come from one thread.
 */
public abstract sealed class AutoCompactor permits PeriodicCompactor, RevisionCompactor {
    /** Nothing is due. */
    static final long NONE = 0;

    private static final System.Logger LOG = System.getLogger("io.quorate.engine.node");

    private final Host host;
    private final LongSupplier nanoTime;
    private final String mode;
    private final Map<String, Object> settingField;
    private long ticks;
    private CompletableFuture<?> running = CompletableFuture.completedFuture(null);

    /**
     * @param mode as the log lines name it
     * @param settingField a field for the log lines
     */
    AutoCompactor(Host host, LongSupplier nanoTime, String mode, Map<String, Object> settingField) {
        this.host = host;
        this.nanoTime = nanoTime;
        this.mode = mode;
        this.settingField = settingField;
    }

    /** What a compactor sees and does. */
    public record Host(
            LongSupplier revision,
            BooleanSupplier isLeader,
            LongFunction<CompletableFuture<?>> compact) {}

    /** The period of the ticks. */
    abstract Duration interval();

    /** The revision to compact to now, or {@link #NONE}. */
    abstract long dueRevision(long current);

    /** A revision was compacted to. */
    abstract void onCompacted(long revision);

    /** After each tick. */
    abstract void afterTick(long current);

    /** How many there were. */
    final long ticks() {
        return ticks;
    }

    final void tick() {
        synchronized (this) {
            ticks++;
            long current = host.revision.getAsLong();
            if (running.isDone() && host.isLeader.getAsBoolean()) {
                long due = dueRevision(current);
                if (due > NONE) {
                    compact(due);
                }
            }
            afterTick(current);
        }
    }

    private void compact(long revision) {
        LOG.log(INFO, "starting auto " + mode + " compaction", fields(revision));
        long start = nanoTime.getAsLong();
        running = host.compact.apply(revision);
        running.whenComplete((result, thrown) -> {
            var fields = fields(revision);
            if (thrown == null || isCompacted(thrown)) {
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

    private Map<String, Object> fields(long revision) {
        Map<String, Object> fields = LogFields.of("revision", revision);
        fields.putAll(settingField);
        return fields;
    }

    /** Somebody was faster, which is as good. */
    private static boolean isCompacted(Throwable thrown) {
        Throwable cause = thrown instanceof CompletionException e ? e.getCause() : thrown;
        return cause instanceof EtcdException rejection && rejection.error() == EtcdError.COMPACTED;
    }
}
