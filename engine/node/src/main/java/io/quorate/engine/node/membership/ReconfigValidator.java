package io.quorate.engine.node.membership;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.engine.raft.RaftStatus;
import io.quorate.engine.state.StateMachine;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Member;

import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The checks before a membership change is proposed. They keep the cluster from losing its quorum
 * by a change, judged by what this member knows; what must hold for certain is checked again when
 * the change is applied. Any thread.
 */
public final class ReconfigValidator {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.node");

    /** How long a connection must have lasted to count as healthy (RC-03, RC-04). */
    private static final Duration HEALTH_INTERVAL = Duration.ofSeconds(5);

    /** The part of the leader's log that a learner must have (CL-10). */
    private static final double LEARNER_READY_RATIO = 0.9;

    private final ClusterSettings settings;
    private final long memberId;
    private final StateMachine state;
    private final Optional<PeerConnectivity> connectivity;
    private final LongSupplier nanoTime;

    /**
     * @param connectivity empty for a cluster of one without a network
     */
    public ReconfigValidator(
            ClusterSettings settings,
            long memberId,
            StateMachine state,
            Optional<PeerConnectivity> connectivity,
            LongSupplier nanoTime) {
        this.settings = settings;
        this.memberId = memberId;
        this.state = state;
        this.connectivity = connectivity;
        this.nanoTime = nanoTime;
    }

    /**
     * Completes when nothing speaks against the change, else fails with an {@link EtcdException}.
     *
     * @param raft takes a picture of raft; asked for promotions only
     * @throws IllegalArgumentException for a command that is no membership change
     */
    public CompletableFuture<Void> check(
            Command change, Supplier<CompletableFuture<RaftStatus>> raft) {
        try {
            return switch (change) {
                case Command.MemberAdd(Member member) -> runCheck(() -> checkAdd(member));
                case Command.MemberRemove(long id) -> runCheck(() -> checkRemove(id));
                case Command.MemberUpdate update -> CompletableFuture.completedFuture(null);
                case Command.MemberPromote(long id) ->
                        raft.get().thenAccept(status -> checkPromote(id, status));
                default -> throw new IllegalArgumentException("no membership change: " + change);
            };
        } catch (EtcdException rejection) {
            return CompletableFuture.failedFuture(rejection);
        }
    }

    private static CompletableFuture<Void> runCheck(Runnable check) {
        check.run();
        return CompletableFuture.completedFuture(null);
    }

    private void checkAdd(Member member) {
        if (settings.strictReconfigCheck()) checkQuorumAfterAdd(member);
        // A member that is there already is refused by that name when the change is applied.
        if (member.learner()
                && countLearners() >= settings.maxLearners()
                && !isExistingMember(member)) {
            throw EtcdError.TOO_MANY_LEARNERS.exception();
        }
    }

    private boolean isExistingMember(Member added) {
        return state.members().stream()
                .anyMatch(member ->
                        member.id() == added.id()
                                || !Collections.disjoint(member.peerUrls(), added.peerUrls()));
    }

    private void checkQuorumAfterAdd(Member member) {
        List<Member> voters = voters();
        if (!member.learner() && !hasStartedQuorum(countStarted(voters), voters.size() + 1)) {
            throw reject("add", member.id(), EtcdError.NOT_ENOUGH_STARTED);
        }
        // The new member counts as one that is not there yet.
        if (voters.size() > 1 && countHealthy(voters) < quorum(voters.size() + 1)) {
            throw reject("add", member.id(), EtcdError.UNHEALTHY_CLUSTER);
        }
    }

    /** A cluster of one may grow although the new one does not run: there is no other way. */
    private static boolean hasStartedQuorum(int started, int members) {
        return started == 1 && members == 2 || started >= quorum(members);
    }

    private void checkRemove(long id) {
        Optional<Member> member = member(id);
        boolean learner = member.isPresent() && member.get().learner();
        if (!settings.strictReconfigCheck() || learner) {
            return;
        }
        List<Member> voters = voters();
        List<Member> remaining = voters.stream().filter(m -> m.id() != id).toList();
        if (countStarted(remaining) < quorum(remaining.size())) {
            throw reject("remove", id, EtcdError.NOT_ENOUGH_STARTED);
        }
        // One that is down takes nothing of the quorum with it.
        if (id != memberId && connectivity.isPresent() && connectedSince(id).isEmpty()) {
            return;
        }
        if (countHealthy(voters) - 1 < 1 + (voters.size() - 1) / 2) {
            throw reject("remove", id, EtcdError.UNHEALTHY_CLUSTER);
        }
    }

    private void checkPromote(long id, RaftStatus raft) {
        if (raft.progress().isEmpty()) {
            throw EtcdError.NOT_LEADER.exception();
        }
        RaftStatus.ProgressStatus learner = raft.progress().get(id);
        if (learner == null) {
            throw EtcdError.MEMBER_NOT_FOUND.exception();
        }
        long leaderMatch = raft.progress().get(memberId).match();
        if (learner.match() < leaderMatch * LEARNER_READY_RATIO) {
            throw reject("promote", id, EtcdError.LEARNER_NOT_READY);
        }
        List<Member> voters = voters();
        // The one that is promoted counts as started.
        if (settings.strictReconfigCheck()
                && countStarted(voters) + 1 < quorum(voters.size() + 1)) {
            throw reject("promote", id, EtcdError.NOT_ENOUGH_STARTED);
        }
    }

    /** The other voter that has been connected for the longest time. */
    public OptionalLong longestConnectedVoter() {
        return voters().stream()
                .filter(member -> member.id() != memberId)
                .filter(member -> connectedSince(member.id()).isPresent())
                .max(Comparator.comparingLong(this::connectedFor))
                .map(member -> OptionalLong.of(member.id()))
                .orElse(OptionalLong.empty());
    }

    private long connectedFor(Member member) {
        long now = nanoTime.getAsLong();
        return now - connectedSince(member.id()).orElse(now);
    }

    public boolean isVoter(long id) {
        return voters().stream().anyMatch(member -> member.id() == id);
    }

    public boolean isOnlyVoter() {
        return voters().size() < 2;
    }

    /** Whether the leader has been heard of since then; for a leader, whether a quorum has. */
    public boolean isConnectedSince(long leader, long nanos) {
        if (connectivity.isEmpty()) {
            return true;
        }
        if (leader == memberId) {
            List<Member> members = state.members();
            return connectedSince(nanos, members) >= quorum(members.size());
        }
        return isPeerConnectedSince(leader, nanos);
    }

    private int countHealthy(List<Member> members) {
        return connectedSince(nanoTime.getAsLong() - HEALTH_INTERVAL.toNanos(), members);
    }

    /** How many of these are connected since then at least, this member always counted. */
    private int connectedSince(long nanos, List<Member> members) {
        // Without a network this member is all there is.
        return connectivity.isEmpty()
                ? 1
                : (int)
                        members.stream()
                                .filter(member ->
                                        member.id() == memberId
                                                || isPeerConnectedSince(member.id(), nanos))
                                .count();
    }

    private boolean isPeerConnectedSince(long id, long nanos) {
        OptionalLong since = connectedSince(id);
        return since.isPresent() && since.getAsLong() - nanos <= 0;
    }

    private OptionalLong connectedSince(long id) {
        return connectivity.isPresent()
                ? connectivity.get().connectedSince(id)
                : OptionalLong.empty();
    }

    private static int quorum(int members) {
        return members / 2 + 1;
    }

    /** A member that has started has told its name. */
    private static int countStarted(List<Member> members) {
        return (int) members.stream().filter(member -> !member.name().isEmpty()).count();
    }

    private List<Member> voters() {
        return state.members().stream().filter(member -> !member.learner()).toList();
    }

    private long countLearners() {
        return state.members().stream().filter(Member::learner).count();
    }

    /** A member by its id. */
    public Optional<Member> member(long id) {
        return state.members().stream().filter(member -> member.id() == id).findFirst();
    }

    private EtcdException reject(String operation, long id, EtcdError error) {
        LOG.log(
                WARNING,
                "rejecting member " + operation + " request",
                LogFields.of(
                        "local-member-id",
                        Long.toHexString(memberId),
                        "requested-member-id",
                        Long.toHexString(id),
                        "error",
                        error.message()));
        return error.exception();
    }
}
