package io.quorate.engine.node;

import io.quorate.engine.node.membership.LearnerPromoter;
import io.quorate.engine.node.membership.ReconfigValidator;
import io.quorate.engine.node.proposal.Proposer;
import io.quorate.engine.node.raft.RaftInbox;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;

import java.util.concurrent.CompletableFuture;

/** Proposes membership changes that do not endanger the quorum. Thread-safe. */
final class MembershipChanges {
    private final ReconfigValidator reconfigValidator;
    private final LearnerPromoter promoter;
    private final RaftInbox inbox;
    private final Proposer proposer;

    MembershipChanges(
            ReconfigValidator reconfigValidator,
            LearnerPromoter promoter,
            RaftInbox inbox,
            Proposer proposer) {
        this.reconfigValidator = reconfigValidator;
        this.promoter = promoter;
        this.inbox = inbox;
        this.proposer = proposer;
    }

    /** Implements {@link Cluster#reconfigure(Command, String)}. */
    CompletableFuture<Result> propose(Command change, String token) {
        return change instanceof Command.MemberPromote promotion
                ? promoter.promote(promotion, token)
                : reconfigValidator
                        .validate(change, inbox::status)
                        .thenCompose(_ -> proposer.propose(change));
    }
}
