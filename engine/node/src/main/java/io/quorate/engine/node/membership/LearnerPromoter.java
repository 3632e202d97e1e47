package io.quorate.engine.node.membership;

import static java.lang.System.Logger.Level.WARNING;
import static java.util.Objects.requireNonNull;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.peer.PeerClient;
import io.quorate.engine.node.peer.UnsupportedRequestException;
import io.quorate.engine.raft.RaftStatus;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Member;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Promotes learners to voters. Only the leader knows a learner's progress, so it validates the
 * change. Other members forward the request, and respond once they have applied the change
 * themselves. Thread-safe.
 */
public final class LearnerPromoter {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    private final long memberId;
    private final Host host;
    private final ReconfigValidator validator;
    private final PeerClient client;
    private final StateReader state;
    private final Consumer<String> onFailure;

    /**
     * Creates a promoter.
     *
     * @param client sends requests to the leader
     * @param onFailure receives the reason when a promotion fails on this member as the leader
     */
    public LearnerPromoter(
            long memberId,
            Host host,
            ReconfigValidator validator,
            PeerClient client,
            StateReader state,
            Consumer<String> onFailure) {
        this.memberId = memberId;
        this.host = host;
        this.validator = validator;
        this.client = client;
        this.state = state;
        this.onFailure = onFailure;
    }

    /** The operations that the promoter needs from its member. */
    public interface Host {
        /** Returns the ID of the leader, or 0 if none is known. */
        long leader();

        /** Returns whether the leader can check a promotion over the peer transport. */
        boolean leaderServesRequests();

        /** Returns the Raft status. */
        CompletableFuture<RaftStatus> raftStatus();

        CompletableFuture<Result> propose(Command change);

        /**
         * Returns a future that completes when this member has applied all writes acknowledged so
         * far.
         */
        CompletableFuture<Void> readBarrier();
    }

    /**
     * Promotes a learner.
     *
     * @param token the caller's auth token, which the leader verifies; empty for none
     */
    public CompletableFuture<Result> promote(Command.MemberPromote change, String token) {
        // A read barrier ends when there is a leader, or after the request timeout.
        return host.leader() == 0
                ? host.readBarrier()
                        .exceptionally(_ -> null)
                        .thenCompose(_ -> promoteThroughLeader(change, token))
                : promoteThroughLeader(change, token);
    }

    /** Promotes a learner if this member is the leader, and otherwise forwards the request. */
    private CompletableFuture<Result> promoteThroughLeader(
            Command.MemberPromote change, String token) {
        if (host.leader() != memberId) {
            if (host.leaderServesRequests() || (token.isEmpty() && state.auth().enabled())) {
                // This member has verified the caller, so it proposes the change itself, as it does
                // for MemberAdd. That needs neither a token nor an HTTP connection to the leader.
                return forward(leader -> client.checkPromotion(leader, change.id()))
                        .thenCompose(checked -> host.propose(change));
            }
            // Wait for the local apply, so that the caller sees the change on this member.
            return forward(leader -> client.promote(leader, change.id(), token))
                    .thenCompose(done -> awaitLocalApply().thenApply(ignored -> done));
        }
        return checkPromotable(change).thenCompose(checked -> reportFailure(host.propose(change)));
    }

    private <T> CompletableFuture<T> reportFailure(CompletableFuture<T> step) {
        return step.whenComplete((done, thrown) -> {
            if (thrown != null && host.leader() == memberId) {
                onFailure.accept(
                        thrown instanceof CompletionException wrapper
                                ? requireNonNull(wrapper.getCause()).getMessage()
                                : thrown.getMessage());
            }
        });
    }

    /** Checks on the leader whether a learner may be promoted, without proposing anything. */
    public CompletableFuture<Void> checkPromotable(Command.MemberPromote change) {
        return reportFailure(validator.validate(change, host::raftStatus));
    }

    private CompletableFuture<Result> forward(Function<Member, CompletableFuture<Void>> request) {
        Optional<Member> leader = validator.member(host.leader());
        if (leader.isEmpty()) {
            return CompletableFuture.failedFuture(EtcdError.NO_LEADER.exception());
        }
        return request.apply(leader.get())
                .handle((_, thrown) -> {
                    if (thrown != null) throw toClientError(thrown);
                    return new Result.Done(state.revision());
                });
    }

    private EtcdException toClientError(Throwable thrown) {
        if (thrown instanceof EtcdException rejection) return rejection;
        // An etcd leader cannot check a promotion for another member.
        if (thrown instanceof UnsupportedRequestException) return EtcdError.NOT_LEADER.exception();
        LOG.log(
                WARNING,
                "failed to forward learner promotion to the leader",
                LogFields.of(
                        "local-member-id",
                        Long.toHexString(memberId),
                        "error",
                        String.valueOf(thrown.getMessage())));
        return EtcdError.TIMEOUT.exception();
    }

    /** A refused read must not tell the client that the promotion had no effect. */
    private CompletableFuture<Void> awaitLocalApply() {
        return host.readBarrier()
                .exceptionallyCompose(thrown ->
                        CompletableFuture.failedFuture(
                                thrown instanceof EtcdException e && e.error() == EtcdError.REFUSED
                                        ? EtcdError.OUT_OF_SPACE.exception()
                                        : thrown));
    }
}
