package io.quorate.engine.node.membership;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.lease.Lease;
import io.quorate.engine.state.model.EtcdError;

import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Raises the revision of a restored cluster above all that its predecessors had, before any member
 * serves clients (ADR 57). Thread-safe.
 *
 * <p>The new revision is the leader's clock in microseconds since 1970. No cluster sustains a
 * million writes per second, so the clock is ahead of every revision since any earlier restore.
 */
public final class RestoreCompleter {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    /** Covers the writes after a snapshot if the clock cannot: 11 days at 1,000 per second. */
    private static final long MIN_STEP = 1_000_000_000;

    /** The default TTL of the sessions of the Java client and of {@code etcdctl lock}. */
    private static final long MAX_HOLD_OFF_SECONDS = 10;

    private final StateReader state;
    private final InstantSource clock;
    private final LongSupplier nanoTime;
    private final long holdOffEnd;
    private final BooleanSupplier mayPropose;
    private final Function<Command, CompletableFuture<Result>> proposer;

    /** Chosen once, so that a retry has no effect if the first attempt is applied after all. */
    private long revision;

    private final AtomicBoolean inFlight = new AtomicBoolean();
    private final CompletableFuture<Void> completed = new CompletableFuture<>();

    /**
     * Creates a completer.
     *
     * @param mayPropose whether this member is the leader, has applied all entries of earlier
     *     terms, and has no protocol change to make
     */
    public RestoreCompleter(
            StateReader state,
            InstantSource clock,
            LongSupplier nanoTime,
            BooleanSupplier mayPropose,
            Function<Command, CompletableFuture<Result>> proposer) {
        this.state = state;
        this.clock = clock;
        this.mayPropose = mayPropose;
        this.proposer = proposer;
        this.nanoTime = nanoTime;
        this.holdOffEnd = nanoTime.getAsLong() + TimeUnit.SECONDS.toNanos(holdOffSeconds(state));
        if (!state.isRestorePending()) completed.complete(null);
    }

    /**
     * Returns how long a client of the old cluster may still rely on a lock that the restored state
     * lacks. The restored leases show which TTLs are in use.
     */
    private static long holdOffSeconds(StateReader state) {
        if (!state.isRestorePending()) return 0;
        long longestTtl = state.leases().all().stream().mapToLong(Lease::ttl).max().orElse(0);
        return Math.min(longestTtl, MAX_HOLD_OFF_SECONDS);
    }

    /**
     * Returns a future that completes when no restore is pending. Fails with STOPPED if the member
     * stops first.
     */
    public CompletableFuture<Void> whenCompleted() {
        return completed;
    }

    /** Called at each Raft tick, by one thread at a time. */
    public void tick() {
        if (!state.isRestorePending()) {
            completed.complete(null);
        } else if (nanoTime.getAsLong() - holdOffEnd >= 0
                && mayPropose.getAsBoolean()
                && inFlight.compareAndSet(false, true)) {
            propose(state.revision(), clock.instant());
        }
    }

    private void propose(long restoredRevision, Instant now) {
        if (revision == 0) revision = revisionAfter(restoredRevision, now);
        long proposed = revision;
        var _ =
                proposer.apply(new Command.CompleteRestore(proposed))
                        .whenComplete((result, thrown) -> {
                            inFlight.set(false);
                            if (thrown == null) logRaised(restoredRevision, proposed, now);
                        });
    }

    /**
     * Returns the revision at which a restored cluster starts. If the clock is behind the restored
     * revision, the step still grows with the time, so that a repeated restore ends up higher.
     */
    static long revisionAfter(long restoredRevision, Instant now) {
        long micros = micros(now);
        long base = Math.min(restoredRevision, Command.CompleteRestore.MAX_REVISION);
        long next =
                micros > base
                        ? Math.max(micros, MIN_STEP)
                        : base + Math.max(now.toEpochMilli(), MIN_STEP);
        return Math.min(next, Command.CompleteRestore.MAX_REVISION);
    }

    private static long micros(Instant time) {
        return ChronoUnit.MICROS.between(Instant.EPOCH, time);
    }

    private static void logRaised(long restoredRevision, long revision, Instant now) {
        var fields = LogFields.of("restored-revision", restoredRevision, "revision", revision);
        LOG.log(INFO, "raised the revision of the restored cluster", fields);
        if (revision <= micros(now)) return;
        LOG.log(
                WARNING,
                "the clock is behind the restored revision, or was wrong at an earlier restore; check the clocks of all members",
                LogFields.of("time", now.toString()));
    }

    /** Fails the future of {@link #whenCompleted} with STOPPED. */
    public void stop() {
        completed.completeExceptionally(EtcdError.STOPPED.exception());
    }
}
