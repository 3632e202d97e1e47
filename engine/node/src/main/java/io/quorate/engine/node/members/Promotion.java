package io.quorate.engine.node.members;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.http.Request;
import io.quorate.api.text.LogFields;
import io.quorate.engine.raft.RaftStatus;
import io.quorate.engine.state.Command;
import io.quorate.engine.state.EtcdError;
import io.quorate.engine.state.EtcdException;
import io.quorate.engine.state.Member;
import io.quorate.engine.state.Result;
import io.quorate.engine.state.StateMachine;

import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;

/**
 * How a learner becomes a voter (CL-10). Only the leader knows how far the learner is: it checks
 * and proposes. Any other member asks it over the network, on a virtual thread, and answers once it
 * has the change itself. Any thread.
 */
public final class Promotion {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.node");

    /** By what the leader's page says, which is not always what clients are told. */
    private static final Map<String, EtcdError> REFUSALS =
            Map.of(
                    "membership: ID not found",
                    EtcdError.MEMBER_NOT_FOUND,
                    "membership: can only promote a learner member",
                    EtcdError.MEMBER_NOT_LEARNER,
                    EtcdError.LEARNER_NOT_READY.text(),
                    EtcdError.LEARNER_NOT_READY,
                    EtcdError.NOT_ENOUGH_STARTED.text(),
                    EtcdError.NOT_ENOUGH_STARTED);

    private final long memberId;
    private final Replica replica;
    private final Reconfiguration members;
    private final PeerRequests requests;
    private final StateMachine state;
    private final Consumer<String> failed;

    /**
     * @param requests to the leader
     * @param failed hears why this member, as the leader, refused one or could not do it
     */
    public Promotion(
            long memberId,
            Replica replica,
            Reconfiguration members,
            PeerRequests requests,
            StateMachine state,
            Consumer<String> failed) {
        this.memberId = memberId;
        this.replica = replica;
        this.members = members;
        this.requests = requests;
        this.state = state;
        this.failed = failed;
    }

    /** What a promotion asks of its replica. */
    public interface Replica {
        /** Id of the member that leads, 0 for none. */
        long leader();

        /** A picture of raft. */
        CompletableFuture<RaftStatus> raft();

        CompletableFuture<Result> propose(Command change);

        /** Completes when this member has applied what was acknowledged before. */
        CompletableFuture<Void> caughtUp();
    }

    /** As {@link io.quorate.engine.node.Node#reconfigure(Command, String)}. */
    public CompletableFuture<Result> promote(Command.MemberPromote change, String token) {
        if (replica.leader() != memberId) {
            if (token.isEmpty() && state.auth().enabled()) {
                // The leader cannot verify a caller that has authenticated by certificate. This
                // member has, so it proposes the change itself, as it does for MemberAdd.
                return askLeader("/members/promotable/", change.id(), token)
                        .thenCompose(checked -> replica.propose(change));
            }
            // The caller is to find the change here too.
            return askLeader("/members/promote/", change.id(), token)
                    .thenCompose(done -> replica.caughtUp().thenApply(point -> done));
        }
        return check(change)
                .thenCompose(checked -> replica.propose(change))
                .whenComplete((done, thrown) -> {
                    if (thrown != null) {
                        failed.accept(
                                thrown instanceof CompletionException wrapper
                                        ? wrapper.getCause().getMessage()
                                        : thrown.getMessage());
                    }
                });
    }

    /** As {@link io.quorate.engine.node.Node#checkPromotion}. */
    public CompletableFuture<Void> check(Command.MemberPromote change) {
        return members.check(change, replica::raft);
    }

    private CompletableFuture<Result> askLeader(String path, long learner, String token) {
        Optional<Member> asked = members.member(replica.leader());
        CompletableFuture<Result> outcome = new CompletableFuture<>();
        Thread.ofVirtual()
                .name("ask-leader")
                .start(() -> {
                    try {
                        ask(
                                asked.orElseThrow(EtcdError.NO_LEADER::exception),
                                path + Long.toUnsignedString(learner),
                                token);
                        outcome.complete(new Result.Done(state.revision()));
                    } catch (EtcdException refusal) {
                        outcome.completeExceptionally(refusal);
                    } catch (IOException e) {
                        LOG.log(
                                WARNING,
                                "the leader was asked to promote a learner in vain",
                                LogFields.of(
                                        "local-member-id",
                                        Long.toHexString(memberId),
                                        "error",
                                        e.getMessage()));
                        outcome.completeExceptionally(EtcdError.TIMEOUT.exception());
                    }
                });
        return outcome;
    }

    /**
     * By the page of its peer addresses (PE-02).
     *
     * @param token of a user with the right to it, empty for none; the leader judges by itself
     * @throws EtcdException what the leader refused it with
     * @throws IOException when it is not known whether the leader did it
     */
    private void ask(Member leader, String path, String token) throws IOException {
        Request request = requests.request("POST", path);
        try {
            requests.send(
                    leader, token.isEmpty() ? request : request.withHeader("Authorization", token));
        } catch (PeerRequests.Refused e) {
            EtcdError error = REFUSALS.get(e.text());
            if (error != null) throw error.exception();
            // etcd has no /members/promotable.
            if (e.status() == 404) throw EtcdError.NOT_LEADER.exception();
            throw e;
        }
    }
}
