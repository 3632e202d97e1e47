package io.quorate.engine.node.raft;

import io.quorate.engine.node.metrics.NodeMetrics;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.EtcdError;

import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;

/**
 * The proposals of this member that are not answered yet, by id. Each leaves exactly once: applied,
 * timed out, or failed by the end of the member. Any thread.
 */
public final class PendingProposals {
    private final Map<Long, PendingProposal> byId = new ConcurrentHashMap<>();
    private final AtomicLong bytes = new AtomicLong();
    private final NodeMetrics metrics;
    private volatile boolean closed;

    public PendingProposals(NodeMetrics metrics) {
        this.metrics = metrics;
    }

    /** Takes a proposal in; false, with the proposal failed, when the member has stopped. */
    public boolean add(PendingProposal proposal) {
        byId.put(proposal.id(), proposal);
        bytes.addAndGet(proposal.data().length);
        // After the put, so that either this or failAll sees the other.
        if (closed) {
            fail(proposal, EtcdError.STOPPED);
            return false;
        }
        return true;
    }

    /**
     * The proposal that became this entry, or null when it is not one of ours that is waited for.
     * The data is compared too, so that an id that was used before can never answer the wrong
     * caller.
     */
    public PendingProposal find(long id, byte[] data) {
        PendingProposal proposal = byId.get(id);
        boolean same =
                proposal != null
                        && (proposal.data() == data || Arrays.equals(proposal.data(), data));
        return same ? proposal : null;
    }

    public void complete(PendingProposal proposal, Result result) {
        if (remove(proposal)) {
            proposal.future().complete(result);
        }
    }

    /**
     * Takes a proposal out that was applied and whose caller waits for more than that: its time can
     * no longer be over, and the caller of this completes it. False when it was answered already.
     */
    public boolean detach(PendingProposal proposal) {
        return remove(proposal);
    }

    /** The command was applied and refused; not a failure of the proposal. */
    public void reject(PendingProposal proposal, RuntimeException rejection) {
        if (remove(proposal)) {
            proposal.future().completeExceptionally(rejection);
        }
    }

    void fail(PendingProposal proposal, EtcdError error) {
        if (remove(proposal)) {
            metrics.proposalsFailed.increment();
            proposal.future().completeExceptionally(error.exception());
        }
    }

    /**
     * Fails those whose time is over. They may still be applied, at most once.
     *
     * @param timeoutError for one with this deadline
     */
    void expire(long now, LongFunction<EtcdError> timeoutError) {
        for (PendingProposal proposal : byId.values()) {
            if (now - proposal.deadline() >= 0) {
                fail(proposal, timeoutError.apply(proposal.deadline()));
            }
        }
    }

    /**
     * Fails the proposals that are bound to a term before that of the last applied entry. They can
     * no longer appear in the log, though a snapshot may have contained them.
     */
    void expireTermsBefore(long appliedTerm) {
        for (PendingProposal proposal : byId.values()) {
            if (proposal.term() != 0 && proposal.term() < appliedTerm) {
                fail(proposal, EtcdError.TIMEOUT_LEADER_FAILURE);
            }
        }
    }

    /** Fails all, and each one that comes later. */
    public void close() {
        closed = true;
        for (PendingProposal proposal : byId.values()) {
            fail(proposal, EtcdError.STOPPED);
        }
    }

    boolean isPending(PendingProposal proposal) {
        return byId.containsKey(proposal.id());
    }

    public int count() {
        return byId.size();
    }

    /** Encoded size of all. */
    public long bytes() {
        return bytes.get();
    }

    private boolean remove(PendingProposal proposal) {
        boolean removed = byId.remove(proposal.id(), proposal);
        if (removed) {
            bytes.addAndGet(-proposal.data().length);
        }
        return removed;
    }
}
