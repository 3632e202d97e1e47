package io.quorate.engine.node.membership;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.api.http.client.Request;
import io.quorate.engine.node.peer.PeerHttpClient;
import io.quorate.engine.raft.RaftStatus;
import io.quorate.engine.state.StateMachine;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Member;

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
public final class LearnerPromoter {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.node");

    /** By what the leader's page says, which is not always what clients are told. */
    private static final Map<String, EtcdError> ERRORS_BY_MESSAGE =
            Map.of(
                    "membership: ID not found",
                    EtcdError.MEMBER_NOT_FOUND,
                    "membership: can only promote a learner member",
                    EtcdError.MEMBER_NOT_LEARNER,
                    EtcdError.LEARNER_NOT_READY.message(),
                    EtcdError.LEARNER_NOT_READY,
                    EtcdError.NOT_ENOUGH_STARTED.message(),
                    EtcdError.NOT_ENOUGH_STARTED);

    private final long memberId;
    private final Host host;
    private final ReconfigValidator validator;
    private final PeerHttpClient client;
    private final StateMachine state;
    private final Consumer<String> onFailure;

    /**
     * @param client to the leader
     * @param onFailure hears why this member, as the leader, refused one or could not do it
     */
    public LearnerPromoter(
            long memberId,
            Host host,
            ReconfigValidator validator,
            PeerHttpClient client,
            StateMachine state,
            Consumer<String> onFailure) {
        this.memberId = memberId;
        this.host = host;
        this.validator = validator;
        this.client = client;
        this.state = state;
        this.onFailure = onFailure;
    }

    /** What a promotion asks of its replica. */
    public interface Host {
        /** Id of the member that leads, 0 for none. */
        long leader();

        /** A picture of raft. */
        CompletableFuture<RaftStatus> raftStatus();

        CompletableFuture<Result> propose(Command change);

        /** Completes when this member has applied what was acknowledged before. */
        CompletableFuture<Void> readBarrier();
    }

    /** As {@link io.quorate.engine.node.Node#reconfigure(Command, String)}. */
    public CompletableFuture<Result> promote(Command.MemberPromote change, String token) {
        if (host.leader() != memberId) {
            if (token.isEmpty() && state.auth().enabled()) {
                // The leader cannot verify a caller that has authenticated by certificate. This
                // member has, so it proposes the change itself, as it does for MemberAdd.
                return forwardToLeader("/members/promotable/", change.id(), token)
                        .thenCompose(checked -> host.propose(change));
            }
            // The caller is to find the change here too.
            return forwardToLeader("/members/promote/", change.id(), token)
                    .thenCompose(done -> host.readBarrier().thenApply(ignored -> done));
        }
        return check(change)
                .thenCompose(checked -> host.propose(change))
                .whenComplete((done, thrown) -> {
                    if (thrown != null) {
                        onFailure.accept(
                                thrown instanceof CompletionException wrapper
                                        ? wrapper.getCause().getMessage()
                                        : thrown.getMessage());
                    }
                });
    }

    /** As {@link io.quorate.engine.node.Node#checkPromotion}. */
    public CompletableFuture<Void> check(Command.MemberPromote change) {
        return validator.check(change, host::raftStatus);
    }

    private CompletableFuture<Result> forwardToLeader(String path, long learner, String token) {
        Optional<Member> leader = validator.member(host.leader());
        CompletableFuture<Result> future = new CompletableFuture<>();
        Thread.ofVirtual()
                .name("ask-leader")
                .start(() -> {
                    try {
                        post(
                                leader.orElseThrow(EtcdError.NO_LEADER::exception),
                                path + Long.toUnsignedString(learner),
                                token);
                        future.complete(new Result.Done(state.revision()));
                    } catch (EtcdException rejection) {
                        future.completeExceptionally(rejection);
                    } catch (IOException e) {
                        LOG.log(
                                WARNING,
                                "the leader was asked to promote a learner in vain",
                                LogFields.of(
                                        "local-member-id",
                                        Long.toHexString(memberId),
                                        "error",
                                        e.getMessage()));
                        future.completeExceptionally(EtcdError.TIMEOUT.exception());
                    }
                });
        return future;
    }

    /**
     * By the page of its peer addresses (PE-02).
     *
     * @param token of a user with the right to it, empty for none; the leader judges by itself
     * @throws EtcdException what the leader refused it with
     * @throws IOException when it is not known whether the leader did it
     */
    private void post(Member leader, String path, String token) throws IOException {
        Request request = client.request("POST", path);
        try {
            client.send(
                    leader, token.isEmpty() ? request : request.withHeader("Authorization", token));
        } catch (PeerHttpClient.HttpStatusException e) {
            EtcdError error = ERRORS_BY_MESSAGE.get(e.body());
            if (error != null) throw error.exception();
            // etcd has no /members/promotable.
            if (e.status() == 404) throw EtcdError.NOT_LEADER.exception();
            throw e;
        }
    }
}
