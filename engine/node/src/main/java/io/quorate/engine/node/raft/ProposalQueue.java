package io.quorate.engine.node.raft;

import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.node.codec.MembershipChangeCodec;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.runtime.FlowLimits;
import io.quorate.engine.node.runtime.NodeRuntime;
import io.quorate.engine.raft.ProposalDroppedException;
import io.quorate.engine.raft.RawNode;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.EtcdError;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Holds proposals, local and forwarded, until Raft can take them, and submits them in batches.
 * Resubmits those that are known to be lost, and fails those that time out or are cancelled.
 * Confined to the Raft thread.
 */
public final class ProposalQueue {
    private final Deque<Proposal> waitingProposals = new ArrayDeque<>();
    private final TimelineRecorder timelines = new TimelineRecorder();
    private final PendingProposals proposals;
    private final LocalRaftState raftState;
    private final ForwardedProposalBuffer forwardedProposals;
    private final ProposalPacer pacer;
    private final ProposalRetries retries;
    private final LongFunction<EtcdError> timeoutError;
    private final long revocationDelayNanos;
    private final LongSupplier nanoTime;
    private final FlowLimits limits;
    private boolean proposalsPaused;

    // The last term whose leader was known, and the time from which it may revoke leases.
    private long leaderTerm;
    private long revocationsAllowedAt;

    /**
     * Creates an empty queue.
     *
     * @param timeoutError returns the error for a proposal with this deadline that has timed out
     * @param revocationDelayNanos how long a deposed leader may renew leases after an election
     */
    public ProposalQueue(
            NodeConfig config,
            PendingProposals proposals,
            LocalRaftState raftState,
            RaftInbox inbox,
            LongFunction<EtcdError> timeoutError,
            long revocationDelayNanos,
            NodeRuntime runtime) {
        this.proposals = proposals;
        this.raftState = raftState;
        this.timeoutError = timeoutError;
        this.revocationDelayNanos = revocationDelayNanos;
        this.nanoTime = runtime.nanoTime();
        this.limits = runtime.limits();
        this.forwardedProposals =
                new ForwardedProposalBuffer(config.electionTicks(), config.logBufferBytes());
        this.pacer =
                new ProposalPacer(
                        config.logBufferBytes(),
                        nanoTime,
                        runtime.workers(),
                        () -> inbox.post(RaftEvent.Signal.PROPOSALS_DUE));
        this.retries = new ProposalRetries(config.electionTicks());
    }

    void addLocal(Proposal proposal) {
        waitingProposals.add(proposal);
        pacer.addLocal(proposal.data().length);
    }

    /** Holds a follower's proposal on the leader until the next round. */
    void addForwarded(Message proposal) {
        pacer.addForwarded(proposal);
    }

    /** Holds a follower's proposal that Raft has dropped until a leader is known. */
    void addDropped(Message proposal) {
        forwardedProposals.add(proposal);
    }

    /** Returns the approximate heap size of the forwarded proposals that wait for a round. */
    long forwardedBytes() {
        return pacer.forwardedBytes();
    }

    boolean hasForwarded() {
        return pacer.hasForwarded();
    }

    /**
     * Passes the waiting proposals to Raft if they are due.
     *
     * @param includeLocal whether local proposals may be submitted
     * @param logBusy as for {@link ProposalPacer#isDue}
     * @param step steps a forwarded proposal into Raft, and returns false if it was dropped
     */
    void startRound(RawNode raft, boolean includeLocal, boolean logBusy, Predicate<Message> step) {
        pacer.update();
        boolean hasLocal = includeLocal && !waitingProposals.isEmpty() && !proposalsPaused;
        if ((!hasLocal && !pacer.hasForwarded()) || !pacer.isDue(logBusy)) return;
        long previousIndex = raft.lastIndex();
        for (Message proposal : pacer.startRound()) {
            if (!step.test(proposal)) addDropped(proposal);
        }
        if (hasLocal) proposeLocal(raft);
        long lastIndex = raft.lastIndex();
        if (lastIndex > previousIndex) pacer.track(() -> raft.commitIndex() >= lastIndex);
    }

    /** Lets the next round start without waiting. */
    void stopWaiting() {
        pacer.stopWaiting();
    }

    private void proposeLocal(RawNode raft) {
        List<Entry> entries = new ArrayList<>(waitingProposals.size());
        List<Proposal> batch = new ArrayList<>(waitingProposals.size());
        long bytes = 0;
        long maxBytes =
                raftState.isLeader() ? limits.maxBatchBytes() : limits.maxForwardedBatchBytes();
        while (!waitingProposals.isEmpty() && (bytes < maxBytes || batch.isEmpty())) {
            Proposal proposal = waitingProposals.poll();
            // Skip proposals that have already timed out.
            if (!proposals.isPending(proposal)) {
                continue;
            }
            if (proposal.requester().isCancelled().getAsBoolean()) {
                // It could overwrite what its client has since written through another member.
                proposals.fail(proposal, EtcdError.CANCELED);
            } else if (proposal.term() != 0 && !raft.isLeaderOf(proposal.term())) {
                proposals.fail(proposal, EtcdError.NOT_LEADER);
            } else if (proposal.command() instanceof Command.LeaseRevoke
                    && !mayRevokeLeases(raft)) {
                retries.postpone(proposal);
            } else if (proposal.command() instanceof Command.LeaseCheckpoint checkpoint
                    && (revokesAny(raft.nextEntries(), checkpoint)
                            || revokesAny(entries, checkpoint))) {
                // The lessor has not seen these entries, so it could not cancel the proposal.
                proposals.fail(proposal, EtcdError.CANCELED);
            } else {
                batch.add(proposal);
                EntryType type =
                        MembershipChangeCodec.isMembershipChange(proposal.command())
                                ? EntryType.CONF_CHANGE
                                : EntryType.NORMAL;
                entries.add(new Entry(0, 0, type, proposal.data()));
                bytes += proposal.data().length;
            }
        }
        if (entries.isEmpty()) {
            return;
        }
        try {
            long term = raft.proposeInCurrentTerm(entries);
            batch.forEach(proposal -> retries.onSubmitted(proposal, term, !raftState.isLeader()));
            timelines.onSubmitted(batch, !raftState.isLeader());
            // A follower does not learn the indexes of its entries before it applies them.
            long lastId = batch.getLast().id();
            if (!raftState.isLeader()) pacer.track(() -> !proposals.isPending(lastId));
        } catch (ProposalDroppedException e) {
            // Nothing was appended, so retry at the next tick.
            batch.reversed().forEach(waitingProposals::addFirst);
            proposalsPaused = true;
        }
    }

    /** Returns whether an entry revokes a lease whose TTL a checkpoint would shorten. */
    private static boolean revokesAny(List<Entry> entries, Command.LeaseCheckpoint checkpoint) {
        Set<Long> revokedIds = new HashSet<>();
        for (Entry entry : entries) revokedIds.add(CommandCodec.revokedLeaseId(entry.data()));
        return checkpoint.request().getCheckpointsList().stream()
                .anyMatch(
                        lease -> lease.getRemainingTTL() > 0 && revokedIds.contains(lease.getID()));
    }

    /** Returns whether the leaders of earlier terms have certainly stopped renewing leases. */
    private boolean mayRevokeLeases(RawNode raft) {
        return raft.term() == leaderTerm && nanoTime.getAsLong() - revocationsAllowedAt >= 0;
    }

    /**
     * Expires and resubmits proposals.
     *
     * @param step as for {@link #startRound}
     */
    void tick(long now, long appliedTerm, Predicate<Message> step) {
        proposals.expire(now, timeoutError);
        if (raftState.isRefusingClients()) proposals.failUnlessIdempotent(EtcdError.OUT_OF_SPACE);
        proposals.expireTermsBefore(appliedTerm);
        waitingProposals.addAll(retries.tick(appliedTerm));
        waitingProposals.removeIf(proposal -> !proposals.isPending(proposal));
        forwardedProposals.tick();
        // Retry here too, because a failed leadership transfer ends without the leader change that
        // normally triggers a retry.
        if (raftState.isLeader()) forwardedProposals.retry(step);
        proposalsPaused = false;
        pacer.tick();
    }

    /** Resubmits the dropped proposals; {@code step} is as for {@link #startRound}. */
    void onLeaderChanged(Predicate<Message> step) {
        proposalsPaused = false;
        pacer.onLeaderChanged();
        forwardedProposals.retry(step);
    }

    /**
     * Starts the revocation delay once the leader of a new term is known. A member that starts as
     * the only voter deposes no leader.
     */
    void onLeaderKnown() {
        if (raftState.term() == leaderTerm) return;
        boolean startsAlone = leaderTerm == 0 && raftState.isSoleVoter();
        leaderTerm = raftState.term();
        raftState.onLeaderContact();
        revocationsAllowedAt = nanoTime.getAsLong() + (startsAlone ? 0 : revocationDelayNanos);
    }

    /** Resubmits the proposals that were lost with the terms before one that has been applied. */
    void onTermApplied(long term) {
        proposals.takeLost(term).reversed().forEach(waitingProposals::addFirst);
    }

    void onSnapshotInstalled(long term) {
        proposals.onSnapshotInstalled(term);
    }

    /** Returns the recorder of the stages of traced proposals. */
    TimelineRecorder timelines() {
        return timelines;
    }
}
