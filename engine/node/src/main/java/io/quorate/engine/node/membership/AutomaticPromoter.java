package io.quorate.engine.node.membership;

import static java.util.Objects.requireNonNull;

import io.quorate.api.common.LogFields;
import io.quorate.engine.raft.RaftStatus;
import io.quorate.engine.state.command.Command;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.function.Supplier;

/**
 * Implements {@code --promote-learners}. Once per election timeout, the leader promotes a learner
 * that is responding, and that has all entries that were committed at the previous check.
 */
public final class AutomaticPromoter {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    private final int electionTicks;
    private final BooleanSupplier isDue;
    private final LongPredicate isReplica;
    private final Supplier<CompletableFuture<RaftStatus>> raftStatus;
    private final LearnerPromoter promoter;
    private final AtomicBoolean inFlight = new AtomicBoolean();
    private volatile long previousCommit = Long.MAX_VALUE;
    private long ticks;

    /**
     * Creates a promoter.
     *
     * @param isDue whether the setting is on, this member is the leader, and there are learners
     * @param isReplica whether a learner is a read replica, or has not said that it is none
     */
    public AutomaticPromoter(
            int electionTicks,
            BooleanSupplier isDue,
            LongPredicate isReplica,
            Supplier<CompletableFuture<RaftStatus>> raftStatus,
            LearnerPromoter promoter) {
        this.electionTicks = electionTicks;
        this.isDue = isDue;
        this.isReplica = isReplica;
        this.raftStatus = raftStatus;
        this.promoter = promoter;
    }

    /** Called at each Raft tick, by one thread at a time. */
    public void tick() {
        if (++ticks % electionTicks != 0) return;
        if (!isDue.getAsBoolean()) {
            previousCommit = Long.MAX_VALUE;
        } else if (inFlight.compareAndSet(false, true)) {
            // A promotion that fails is tried again at the next check.
            var _ =
                    raftStatus
                            .get()
                            .thenCompose(this::promoteOne)
                            .whenComplete((_, _) -> inFlight.set(false));
        }
    }

    private CompletableFuture<Void> promoteOne(RaftStatus status) {
        Optional<Long> ready = findReadyLearner(status, previousCommit, isReplica);
        previousCommit = status.hardState().commit();
        if (ready.isEmpty()) return CompletableFuture.completedFuture(null);
        long id = ready.get();
        return promoter.promote(new Command.MemberPromote(id), "")
                .thenRun(() ->
                        LOG.log(
                                System.Logger.Level.INFO,
                                "promoted a learner that has caught up",
                                LogFields.of("member-id", Long.toHexString(id))));
    }

    static Optional<Long> findReadyLearner(
            RaftStatus status, long minIndex, LongPredicate isReplica) {
        return status.progress().keySet().stream()
                .filter(id -> {
                    RaftStatus.ProgressStatus progress = requireNonNull(status.progress().get(id));
                    return progress.learner()
                            && progress.recentActive()
                            && progress.match() >= minIndex
                            && !isReplica.test(id);
                })
                .min(Long::compare);
    }
}
