package io.quorate.engine.node.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.metrics.NodeMetrics;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.concurrent.CompletableFuture;

class PendingProposalsTest {
    private final PendingProposals proposals =
            new PendingProposals(new NodeMetrics(new MetricRegistry()));

    @Test
    void proposalFailsAtDeadline() {
        PendingProposal proposal = compactionProposal(1, 100);
        proposals.add(proposal);
        proposals.expire(99, deadline -> EtcdError.TIMEOUT);
        assertFalse(proposal.future().isDone());
        proposals.expire(100, deadline -> EtcdError.TIMEOUT);
        assertTrue(proposal.future().isCompletedExceptionally());
    }

    @Test
    void detachedProposalDoesNotTimeOut() {
        PendingProposal proposal = compactionProposal(1, 100);
        proposals.add(proposal);
        assertTrue(proposals.detach(proposal));
        proposals.expire(1000, deadline -> EtcdError.TIMEOUT);
        proposals.close();
        assertFalse(proposal.future().isDone());
        assertEquals(0, proposals.count());

        assertFalse(proposals.detach(proposal));
    }

    @Test
    void termBoundProposalFailsOnceALaterTermIsApplied() {
        var pendingProposals = new PendingProposals(new NodeMetrics(new MetricRegistry()));
        var revokeProposal =
                new PendingProposal(
                        1,
                        new Command.LeaseRevoke(9),
                        Caller.ANONYMOUS,
                        new byte[10],
                        Long.MAX_VALUE,
                        4,
                        false,
                        new CompletableFuture<>(),
                        new ProposalAttempt(),
                        Requester.INTERNAL);
        PendingProposal proposalWithoutTerm = compactionProposal(2, Long.MAX_VALUE);
        pendingProposals.add(revokeProposal);
        pendingProposals.add(proposalWithoutTerm);
        pendingProposals.expireTermsBefore(4);
        assertEquals(2, pendingProposals.count());
        pendingProposals.expireTermsBefore(5);
        assertTrue(revokeProposal.future().isCompletedExceptionally());
        assertTrue(pendingProposals.isPending(proposalWithoutTerm));
    }

    @Test
    void proposalIsLostOnceALaterTermIsApplied() {
        PendingProposal proposal = submit(1, 4);
        proposals.add(compactionProposal(2, Long.MAX_VALUE));
        assertEquals(List.of(), proposals.takeLost(4));
        assertEquals(List.of(proposal), proposals.takeLost(5));
        assertEquals(List.of(), proposals.takeLost(6), "it has not been submitted again yet");
    }

    /** A proposal that exceeds the quota, for example, completes some time after it is applied. */
    @Test
    void appliedProposalIsNotLostWhileItIsPending() {
        PendingProposal proposal = submit(1, 4);
        assertEquals(proposal, proposals.find(1, proposal.data()));
        assertEquals(List.of(), proposals.takeLost(5));
        assertFalse(proposal.future().isDone());
    }

    @Test
    void proposalThatMayBeInASnapshotFailsInsteadOfBeingResubmitted() {
        PendingProposal concealedProposal = submit(1, 4);
        PendingProposal laterProposal = submit(2, 5);
        proposals.onSnapshotInstalled(4);
        assertEquals(List.of(laterProposal), proposals.takeLost(6));
        assertEquals(
                EtcdError.TIMEOUT_LEADER_FAILURE, TestMember.errorOf(concealedProposal.future()));
    }

    private PendingProposal submit(long id, long term) {
        PendingProposal proposal = compactionProposal(id, Long.MAX_VALUE);
        proposals.add(proposal);
        proposal.attempt().onSubmitted(term);
        return proposal;
    }

    private static PendingProposal compactionProposal(long id, long deadline) {
        return new PendingProposal(
                id,
                new Command.Compact(5, true),
                Caller.ANONYMOUS,
                new byte[10],
                deadline,
                0,
                false,
                new CompletableFuture<>(),
                new ProposalAttempt(),
                Requester.INTERNAL);
    }
}
