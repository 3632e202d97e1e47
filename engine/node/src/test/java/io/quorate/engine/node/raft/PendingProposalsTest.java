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

class PendingProposalsTest {
    private final PendingProposals proposals =
            new PendingProposals(new NodeMetrics(new MetricRegistry()));

    @Test
    void proposalFailsAtDeadline() {
        Proposal proposal = compactionProposal(1, 100);
        proposals.add(proposal);
        proposals.expire(99, deadline -> EtcdError.TIMEOUT);
        assertFalse(proposal.future().isDone());
        proposals.expire(100, deadline -> EtcdError.TIMEOUT);
        assertTrue(proposal.future().isCompletedExceptionally());
    }

    @Test
    void detachedProposalDoesNotTimeOut() {
        Proposal proposal = compactionProposal(1, 100);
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
                new Proposal(
                        new Command.LeaseRevoke(9), Caller.ANONYMOUS, 4, false, Requester.INTERNAL);
        revokeProposal.setEncoded(1, new byte[10], Long.MAX_VALUE);
        Proposal proposalWithoutTerm = compactionProposal(2, Long.MAX_VALUE);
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
        Proposal proposal = submit(1, 4);
        proposals.add(compactionProposal(2, Long.MAX_VALUE));
        assertEquals(List.of(), proposals.takeLost(4));
        assertEquals(List.of(proposal), proposals.takeLost(5));
        assertEquals(List.of(), proposals.takeLost(6), "it has not been submitted again yet");
    }

    /** A proposal that exceeds the quota, for example, completes some time after it is applied. */
    @Test
    void appliedProposalIsNotLostWhileItIsPending() {
        Proposal proposal = submit(1, 4);
        assertEquals(proposal, proposals.find(1, proposal.data()));
        assertEquals(List.of(), proposals.takeLost(5));
        assertFalse(proposal.future().isDone());
    }

    @Test
    void proposalThatMayBeInASnapshotFailsInsteadOfBeingResubmitted() {
        Proposal concealedProposal = submit(1, 4);
        Proposal laterProposal = submit(2, 5);
        proposals.onSnapshotInstalled(4);
        assertEquals(List.of(laterProposal), proposals.takeLost(6));
        assertEquals(
                EtcdError.TIMEOUT_LEADER_FAILURE, TestMember.errorOf(concealedProposal.future()));
    }

    private Proposal submit(long id, long term) {
        Proposal proposal = compactionProposal(id, Long.MAX_VALUE);
        proposals.add(proposal);
        proposal.onSubmitted(term);
        return proposal;
    }

    private static Proposal compactionProposal(long id, long deadline) {
        var proposal =
                new Proposal(
                        new Command.Compact(5, true),
                        Caller.ANONYMOUS,
                        0,
                        false,
                        Requester.INTERNAL);
        proposal.setEncoded(id, new byte[10], deadline);
        return proposal;
    }
}
