package io.quorate.engine.node.raft;

import io.quorate.engine.node.metrics.NodeMetrics;
import io.quorate.engine.node.raft.ProposalTimeline.Point;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.EtcdError;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongFunction;

/**
 * The local proposals in flight, by request ID. Each is removed exactly once: when it is applied,
 * when it times out, or when the member stops. Thread-safe.
 */
public final class PendingProposals {
    private final Map<Long, Proposal> byId = new ConcurrentHashMap<>();

    private final NodeMetrics metrics;
    private volatile boolean closed;

    public PendingProposals(NodeMetrics metrics) {
        this.metrics = metrics;
    }

    /** Registers a proposal. If the member has stopped, fails it and returns false. */
    public boolean add(Proposal proposal) {
        if (proposal.timeline() != null) proposal.timeline().mark(Point.POSTED);
        byId.put(proposal.id(), proposal);

        // Checked after the put, so that a concurrent close() cannot miss the proposal.
        if (closed) {
            fail(proposal, EtcdError.STOPPED);
            return false;
        }
        return true;
    }

    /**
     * Returns the pending proposal for an entry that is being applied, or null. The data is
     * compared too, so that a reused ID can never complete the wrong proposal. The proposal is
     * never submitted again afterwards, however long it remains pending.
     */
    public @Nullable Proposal find(long id, byte[] data) {
        Proposal proposal = byId.get(id);
        if (proposal == null) return null;
        proposal.onApplied();
        if (!Arrays.equals(proposal.data(), data)) return null;
        if (proposal.timeline() != null) proposal.timeline().mark(Point.APPLYING);
        return proposal;
    }

    public void complete(Proposal proposal, Result result) {
        if (remove(proposal)) {
            proposal.future().complete(result);
        }
    }

    /**
     * Removes an applied proposal without completing it, so that it can no longer time out. The
     * caller must complete it. Returns false if it was already completed.
     */
    public boolean detach(Proposal proposal) {
        return remove(proposal);
    }

    /**
     * Completes a proposal that the state machine rejected. This does not count as a failed
     * proposal.
     */
    public void reject(Proposal proposal, RuntimeException rejection) {
        if (remove(proposal)) {
            proposal.future().completeExceptionally(rejection);
        }
    }

    void fail(Proposal proposal, EtcdError error) {
        if (remove(proposal)) {
            metrics.proposalsFailed.increment();
            proposal.future().completeExceptionally(error.exception());
        }
    }

    /**
     * Fails the proposals whose deadline has passed. They may still be applied, at most once.
     *
     * @param timeoutError maps a deadline to the error to report
     */
    void expire(long now, LongFunction<EtcdError> timeoutError) {
        for (Proposal proposal : byId.values()) {
            if (now - proposal.deadline() >= 0) {
                fail(proposal, timeoutError.apply(proposal.deadline()));
            }
        }
    }

    /**
     * Fails the proposals that are bound to a term before that of the last applied entry. They can
     * no longer appear in the log, although they may already have been applied as part of a
     * snapshot.
     */
    void expireTermsBefore(long appliedTerm) {
        for (Proposal proposal : byId.values()) {
            if (proposal.term() != 0 && proposal.term() < appliedTerm) {
                fail(proposal, EtcdError.TIMEOUT_LEADER_FAILURE);
            }
        }
    }

    /** Fails the proposals that are not retried internally. They may still be applied. */
    void failUnlessIdempotent(EtcdError error) {
        for (Proposal proposal : byId.values()) {
            if (!proposal.idempotent()) fail(proposal, error);
        }
    }

    /** Records that a snapshot has replaced the state; it may include submitted proposals. */
    void onSnapshotInstalled(long snapshotTerm) {
        byId.values().forEach(proposal -> proposal.onSnapshotInstalled(snapshotTerm));
    }

    /**
     * Returns the proposals that were lost with the leader of an earlier term, oldest first, to be
     * submitted again; see {@link Proposal}. Those whose outcome a snapshot conceals fail with
     * TIMEOUT_LEADER_FAILURE, which tells clients that the outcome is unknown.
     *
     * @param appliedTerm the term of the last applied entry
     */
    List<Proposal> takeLost(long appliedTerm) {
        List<Proposal> lostProposals = new ArrayList<>();
        for (Proposal proposal : byId.values()) {
            if (!proposal.isOvertakenBy(appliedTerm)) continue;
            if (proposal.tryReset()) lostProposals.add(proposal);
            else fail(proposal, EtcdError.TIMEOUT_LEADER_FAILURE);
        }
        lostProposals.sort(Comparator.comparingLong(Proposal::deadline));
        return lostProposals;
    }

    /** Fails all pending and future proposals with STOPPED. */
    public void close() {
        closed = true;
        for (Proposal proposal : byId.values()) {
            fail(proposal, EtcdError.STOPPED);
        }
    }

    boolean isPending(Proposal proposal) {
        return isPending(proposal.id());
    }

    boolean isPending(long id) {
        return byId.containsKey(id);
    }

    public int count() {
        return byId.size();
    }

    private boolean remove(Proposal proposal) {
        if (proposal.timeline() != null) proposal.timeline().mark(Point.COMPLETED);
        return byId.remove(proposal.id(), proposal);
    }
}
