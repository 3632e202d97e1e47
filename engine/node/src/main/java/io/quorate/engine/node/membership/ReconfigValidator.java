package io.quorate.engine.node.membership;

import static io.quorate.engine.settings.ClusteringSettings.STRICT_RECONFIG_CHECK;
import static io.quorate.engine.settings.FeatureSettings.MAX_LEARNERS;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;
import static java.util.Objects.requireNonNull;

import io.quorate.api.common.LogFields;
import io.quorate.engine.raft.RaftStatus;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.discovery.DesiredMembership;

import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Validates a membership change before it is proposed, so that it does not cost the cluster its
 * quorum. The checks use this member's local view; conditions that must hold are checked again when
 * the change is applied. Thread-safe.
 */
public final class ReconfigValidator {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    /** How long a peer must have been connected to count as healthy. */
    private static final Duration HEALTH_INTERVAL = Duration.ofSeconds(5);

    /** The fraction of the leader's log that a learner must have before it is promoted. */
    private static final double LEARNER_READY_RATIO = 0.9;

    private final Configuration settings;
    private final long memberId;
    private final boolean automatic;
    private final StateReader state;
    private final Optional<PeerConnectivity> connectivity;
    private final BooleanSupplier isAlone;
    private final LongSupplier nanoTime;

    /**
     * Creates a validator.
     *
     * @param automatic whether the membership is automatic, so that rejected changes are retried
     * @param connectivity empty for a standalone member
     * @param isAlone whether a witness lets this member continue without the other voter
     */
    public ReconfigValidator(
            Configuration settings,
            long memberId,
            boolean automatic,
            StateReader state,
            Optional<PeerConnectivity> connectivity,
            BooleanSupplier isAlone,
            LongSupplier nanoTime) {
        this.settings = settings;
        this.memberId = memberId;
        this.automatic = automatic;
        this.state = state;
        this.connectivity = connectivity;
        this.isAlone = isAlone;
        this.nanoTime = nanoTime;
    }

    /**
     * Validates a change. The future fails with an {@link EtcdException} if the change is rejected.
     *
     * @param raftStatus supplies the Raft status; called only for promotions
     * @throws IllegalArgumentException if the command is not a membership change
     */
    public CompletableFuture<Void> validate(
            Command change, Supplier<CompletableFuture<RaftStatus>> raftStatus) {
        try {
            return switch (change) {
                case Command.MemberAdd(Member member) -> runCheck(() -> checkAdd(member));
                case Command.MemberRemove(long id) -> runCheck(() -> checkRemove(id));
                case Command.MemberUpdate update -> CompletableFuture.completedFuture(null);
                case Command.MemberPromote(long id) ->
                        raftStatus.get().thenAccept(status -> checkPromote(id, status));
                default -> throw new IllegalArgumentException("not a membership change: " + change);
            };
        } catch (EtcdException rejection) {
            return CompletableFuture.failedFuture(rejection);
        }
    }

    private static CompletableFuture<Void> runCheck(Runnable check) {
        check.run();
        return CompletableFuture.completedFuture(null);
    }

    /** Rejects a change that Raft would drop while this member acts alone. */
    private void requireBothVoters(String operation, long id) {
        if (isAlone.getAsBoolean()) throw logRejection(operation, id, EtcdError.UNHEALTHY_CLUSTER);
    }

    private void checkAdd(Member member) {
        if (!member.learner()) requireBothVoters("add", member.id());
        if (settings.get(STRICT_RECONFIG_CHECK)) checkQuorumAfterAdd(member);
        long limit =
                settings.get(MAX_LEARNERS)
                        + (automatic ? (long) DesiredMembership.MAX_REPLICAS : 0);
        // A duplicate member gets its own, more specific error when the change is applied.
        if (member.learner() && countLearners() >= limit && !isExistingMember(member)) {
            throw EtcdError.TOO_MANY_LEARNERS.exception();
        }
    }

    private boolean isExistingMember(Member newMember) {
        return state.membership().members().stream()
                .anyMatch(member ->
                        member.id() == newMember.id()
                                || !Collections.disjoint(member.peerUrls(), newMember.peerUrls()));
    }

    private void checkQuorumAfterAdd(Member member) {
        List<Member> voters = voters();
        if (!member.learner() && !hasStartedQuorum(countStarted(voters), voters.size() + 1)) {
            throw logRejection("add", member.id(), EtcdError.NOT_ENOUGH_STARTED);
        }
        // The new member counts as disconnected.
        if (voters.size() > 1 && countHealthy(voters) < quorum(voters.size() + 1)) {
            throw logRejection("add", member.id(), EtcdError.UNHEALTHY_CLUSTER);
        }
    }

    /**
     * Returns whether the started members form a quorum. As an exception, a single-member cluster
     * may add a member that has not started, because it could not grow otherwise.
     */
    private static boolean hasStartedQuorum(int startedCount, int memberCount) {
        return startedCount == 1 && memberCount == 2 || startedCount >= quorum(memberCount);
    }

    private void checkRemove(long id) {
        Optional<Member> member = member(id);
        boolean isLearner = member.isPresent() && member.get().learner();
        if (isLearner || id == memberId) requireBothVoters("remove", id);
        if (member.isEmpty() && isAlone.getAsBoolean()) {
            throw EtcdError.MEMBER_NOT_FOUND.exception();
        }
        if (!settings.get(STRICT_RECONFIG_CHECK) || isLearner) {
            return;
        }
        List<Member> voters = voters();
        List<Member> remainingVoters = voters.stream().filter(m -> m.id() != id).toList();
        if (countStarted(remainingVoters) < quorum(remainingVoters.size())) {
            throw logRejection("remove", id, EtcdError.NOT_ENOUGH_STARTED);
        }
        // Removing a disconnected member does not reduce the active quorum.
        if (id != memberId && connectivity.isPresent() && connectedSince(id).isEmpty()) {
            return;
        }
        if (countHealthy(voters) - 1 < 1 + (voters.size() - 1) / 2) {
            throw logRejection("remove", id, EtcdError.UNHEALTHY_CLUSTER);
        }
    }

    private void checkPromote(long id, RaftStatus status) {
        if (status.progress().isEmpty()) {
            throw EtcdError.NOT_LEADER.exception();
        }
        RaftStatus.ProgressStatus learnerProgress = status.progress().get(id);
        if (learnerProgress == null) {
            throw EtcdError.MEMBER_NOT_FOUND.exception();
        }
        requireBothVoters("promote", id);
        long leaderMatch = requireNonNull(status.progress().get(memberId)).match();
        if (learnerProgress.match() < leaderMatch * LEARNER_READY_RATIO) {
            throw logRejection("promote", id, EtcdError.LEARNER_NOT_READY);
        }
        List<Member> voters = voters();
        // The promoted learner counts as started.
        if (settings.get(STRICT_RECONFIG_CHECK)
                && countStarted(voters) + 1 < quorum(voters.size() + 1)) {
            throw logRejection("promote", id, EtcdError.NOT_ENOUGH_STARTED);
        }
    }

    /** Returns the ID of the other voter that has been connected longest. */
    public OptionalLong longestConnectedVoter() {
        return voters().stream()
                .filter(member -> member.id() != memberId)
                .filter(member -> connectedSince(member.id()).isPresent())
                .max(Comparator.comparingLong(this::connectedNanos))
                .map(member -> OptionalLong.of(member.id()))
                .orElse(OptionalLong.empty());
    }

    private long connectedNanos(Member member) {
        long now = nanoTime.getAsLong();
        return now - connectedSince(member.id()).orElse(now);
    }

    public boolean isVoter(long id) {
        return voters().stream().anyMatch(member -> member.id() == id);
    }

    public boolean hasAtMostOneVoter() {
        return voters().size() < 2;
    }

    /**
     * Returns whether the leader has been connected since the given monotonic time. On the leader
     * itself, returns whether a quorum has been connected since then.
     */
    public boolean isConnectedSince(long leaderId, long sinceNanos) {
        if (connectivity.isEmpty()) {
            return true;
        }
        if (leaderId == memberId) {
            List<Member> voters = voters();
            return countConnectedSince(sinceNanos, voters) >= quorum(voters.size());
        }
        return isPeerConnectedSince(leaderId, sinceNanos);
    }

    private int countHealthy(List<Member> members) {
        return countConnectedSince(nanoTime.getAsLong() - HEALTH_INTERVAL.toNanos(), members);
    }

    /** Counts the members that have been connected since the given time, including this member. */
    private int countConnectedSince(long sinceNanos, List<Member> members) {
        // A standalone member is the only member.
        return connectivity.isEmpty()
                ? 1
                : (int)
                        members.stream()
                                .filter(member ->
                                        member.id() == memberId
                                                || isPeerConnectedSince(member.id(), sinceNanos))
                                .count();
    }

    private boolean isPeerConnectedSince(long id, long sinceNanos) {
        OptionalLong since = connectedSince(id);
        return since.isPresent() && since.getAsLong() - sinceNanos <= 0;
    }

    private OptionalLong connectedSince(long id) {
        return connectivity.isPresent()
                ? connectivity.get().connectedSince(id)
                : OptionalLong.empty();
    }

    private static int quorum(int memberCount) {
        return memberCount / 2 + 1;
    }

    /** Counts the started members, which are those that have published a name. */
    private static int countStarted(List<Member> members) {
        return (int) members.stream().filter(member -> !member.name().isEmpty()).count();
    }

    private List<Member> voters() {
        return state.membership().members().stream().filter(member -> !member.learner()).toList();
    }

    private long countLearners() {
        return state.membership().members().stream().filter(Member::learner).count();
    }

    /** Returns the member with the given ID. */
    public Optional<Member> member(long id) {
        return state.membership().members().stream()
                .filter(member -> member.id() == id)
                .findFirst();
    }

    private EtcdException logRejection(String operation, long id, EtcdError error) {
        LOG.log(
                automatic ? INFO : WARNING,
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
