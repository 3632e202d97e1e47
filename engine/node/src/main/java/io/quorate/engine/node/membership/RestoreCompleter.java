package io.quorate.engine.node.membership;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.EtcdError;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Completes a restore or a forced start, before any member serves clients (ADR 57). The leader
 * waits for the locks of the old cluster to end, and then raises the revision to the {@link
 * RevisionClock}. Thread-safe.
 */
public final class RestoreCompleter {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    /**
     * How long a client of the old cluster may still rely on a lock that the restored state lacks.
     * This is the default TTL of the sessions of the Java client and of {@code etcdctl lock}.
     */
    static final Duration HOLD_OFF = Duration.ofSeconds(10);

    private final StateReader state;
    private final InstantSource clock;
    private final LongSupplier nanoTime;
    private final long holdOffEnd;
    private final BooleanSupplier mayPropose;
    private final Function<Command, CompletableFuture<Result>> proposer;

    /** Chosen once, so that a retry has no effect if the first attempt is applied after all. */
    private Command.@Nullable CompleteRestore command;

    private final AtomicBoolean inFlight = new AtomicBoolean();
    private final CompletableFuture<Void> completed = new CompletableFuture<>();
    private volatile boolean isAwaited;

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
        this.holdOffEnd = nanoTime.getAsLong() + HOLD_OFF.toNanos();
        if (state.isRestorePending()) {
            LOG.log(
                    INFO,
                    "waiting for the locks of the previous cluster to expire before serving clients",
                    LogFields.of("seconds", HOLD_OFF.toSeconds()));
        }
    }

    /**
     * Returns a future that completes when no restore is pending. Fails with STOPPED if the member
     * stops first. Call this once the member has caught up, because a member that joins learns of a
     * pending restore only from the leader.
     */
    public CompletableFuture<Void> whenCompleted() {
        isAwaited = true;
        if (!state.isRestorePending()) completed.complete(null);
        return completed;
    }

    /** Called at each Raft tick, by one thread at a time. */
    public void tick() {
        // Read first, so that the state below is not older than the caller of whenCompleted.
        boolean wasAwaited = isAwaited;
        if (!state.isRestorePending()) {
            if (wasAwaited) completed.complete(null);
        } else if (nanoTime.getAsLong() - holdOffEnd >= 0
                && mayPropose.getAsBoolean()
                && inFlight.compareAndSet(false, true)) {
            propose(state.revision(), clock.instant());
        }
    }

    private void propose(long restoredRevision, Instant now) {
        if (command == null) {
            command =
                    new Command.CompleteRestore(
                            RevisionClock.after(restoredRevision, state.minRestoreBump(), now),
                            RevisionClock.after(state.v2Store().index(), 0, now),
                            now.toEpochMilli());
        }
        long proposed = command.revision();
        var _ =
                proposer.apply(command)
                        .whenComplete((result, thrown) -> {
                            inFlight.set(false);
                            if (thrown == null) logRaised(restoredRevision, proposed, now);
                        });
    }

    private static void logRaised(long restoredRevision, long revision, Instant now) {
        var fields = LogFields.of("restored-revision", restoredRevision, "revision", revision);
        LOG.log(INFO, "raised the revision of the restored cluster", fields);
        if (restoredRevision < RevisionClock.EXACT_LIMIT && revision >= RevisionClock.EXACT_LIMIT) {
            LOG.log(
                    WARNING,
                    "the revision now has more than 14 digits, which Lua clients round; check the clock and --bump-revision, and repeat the restore if either is wrong",
                    LogFields.of("revision", revision, "time", now.toString()));
        }
        if (!RevisionClock.isAhead(revision, now)) return;
        LOG.log(
                WARNING,
                "the revision is ahead of the clock; check the clocks of all members. Until the clock has caught up, pass a --bump-revision to every restore that makes the revision exceed those that clients have seen",
                LogFields.of("revision", revision, "time", now.toString()));
    }

    /** Fails the future of {@link #whenCompleted} with STOPPED. */
    public void stop() {
        completed.completeExceptionally(EtcdError.STOPPED.exception());
    }
}
