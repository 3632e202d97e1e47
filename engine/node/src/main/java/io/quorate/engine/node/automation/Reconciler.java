package io.quorate.engine.node.automation;

import static io.quorate.engine.node.automation.Activity.ADDING_MEMBER;
import static io.quorate.engine.node.automation.Activity.MOVING_MEMBER;
import static io.quorate.engine.node.automation.Activity.REMOVING_MEMBER;
import static io.quorate.engine.node.automation.Activity.STABLE;
import static io.quorate.engine.node.automation.Activity.WAITING_FOR_PEERS;
import static io.quorate.engine.node.automation.Activity.WAITING_FOR_QUORUM;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.Cluster;
import io.quorate.engine.node.automation.Activity.Progress;
import io.quorate.engine.node.automation.PeerStatus.Running;
import io.quorate.engine.node.automation.PeerStatus.Waiting;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.discovery.DesiredMembership;

import org.jspecify.annotations.Nullable;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Moves a running cluster toward the desired membership, one change at a time. Every member works
 * out the next change in order to report it, and the leader makes it. No plan is stored, so a new
 * leader continues where the previous one stopped. Not thread-safe.
 *
 * <p>The first matching row decides:
 *
 * <pre>
 * condition                                        change
 * -----------------------------------------------  --------------------------------------------
 * a member runs only at another URL                update its URL, once that is free
 * a pending member responds at a voter's URL       remove the voter
 * all desired URLs respond, but a surplus voter    remove it
 * does not
 * there is a learner                               remove it if it has been superseded or is
 *                                                  not desired; promote it when it is ready
 * a pending member responds at a desired URL       add it as a learner
 * all desired members vote, and another remains    remove it
 * the voters are as desired                        see {@link ReplicaPlanner}
 * </pre>
 *
 * <p>The other rows do not see the replicas. Voters that are gone are removed before a learner is
 * considered, because a member that continues alone with a witness can neither promote nor remove a
 * learner (ADR 48).
 *
 * <p>A voter is thus removed because it says that it has lost its data, or because it is not
 * desired, but never because it is silent.
 */
final class Reconciler {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    static final Progress NO_QUORUM =
            WAITING_FOR_QUORUM.because(
                    "waiting for a leader; if this lasts, start the members that are down, or, if"
                            + " most have lost their data, raise restore-id to restore the backup, if there is one;"
                            + " see \"Quorum loss\" in docs/operations/automatic-membership.md");

    private static final Progress UNREACHED =
            WAITING_FOR_PEERS.because(
                    "the cluster has a leader, which has not reached this member; if this lasts, check"
                            + " the network, or, if the log says that peers know another data"
                            + " directory, start this member with an empty volume");

    private final Cluster cluster;
    private final Backoff backoff = new Backoff();

    /** Completes with whether the last change succeeded. */
    private CompletableFuture<Boolean> lastChange = CompletableFuture.completedFuture(true);

    /** This member's status in the previous round, which is older than the peers' statuses. */
    private @Nullable Running previous;

    /** What to report, and what the leader does, if anything. */
    record Plan(Progress progress, Optional<Function<Cluster, CompletableFuture<?>>> change) {
        static Plan await(Progress progress) {
            return new Plan(progress, Optional.empty());
        }

        static Plan propose(Progress progress, Command change) {
            return new Plan(progress, Optional.of(cluster -> cluster.reconfigure(change)));
        }
    }

    Reconciler(Cluster cluster) {
        this.cluster = cluster;
    }

    /**
     * Starts the next change if this member is the leader and none is in progress.
     *
     * @param replicas the processes at the replicas' URLs, which are not among the {@code peers}
     */
    Progress step(DesiredMembership desired, Running own, Peers peers, Peers replicas) {
        if (cluster.isReplica()) {
            return ReplicaPlanner.progress(desired, own, cluster.leader() != 0);
        }
        if (cluster.leader() == 0) {
            boolean hasLeader =
                    peers.running()
                            .anyMatch(peer -> peer.leader() && peer.clusterId() == own.clusterId());
            return hasLeader ? UNREACHED : NO_QUORUM;
        }
        if (!own.isReady()) return ADDING_MEMBER.because("catching up with the leader");
        Running before = previous == null ? own : previous;
        // A status says nothing about a member that was added after it was read.
        boolean current = previous != null && previous.memberIds().equals(own.memberIds());
        previous = own;
        Plan voterPlan = new Round(desired, own, peers, before.appliedIndex()).plan();
        Plan plan =
                voterPlan.progress.activity() == STABLE
                        ? ReplicaPlanner.plan(desired, own, replicas).orElse(voterPlan)
                        : voterPlan;
        if (own.leader() && current && plan.change.isPresent() && isIdle()) {
            lastChange =
                    plan.change
                            .get()
                            .apply(cluster)
                            .handle((_, failure) -> {
                                if (failure != null) logFailure(plan.progress, failure);
                                return failure == null;
                            });
        }
        return plan.progress;
    }

    private boolean isIdle() {
        if (!lastChange.isDone()) return false;
        if (!lastChange.join()) backoff.start();
        lastChange = CompletableFuture.completedFuture(true);
        return !backoff.skip();
    }

    private static void logFailure(Progress change, Throwable failure) {
        LOG.log(
                System.Logger.Level.INFO,
                "a membership change is not possible yet; retrying",
                LogFields.of(
                        "change",
                        change.description(),
                        "error",
                        String.valueOf(failure.getMessage())));
    }

    /**
     * The knowledge of one round.
     *
     * @param catchUpIndex positive. A learner that has applied it has caught up
     */
    record Round(DesiredMembership desired, Running own, Peers peers, long catchUpIndex) {
        Plan plan() {
            return followMove()
                    .or(this::removeSuperseded)
                    .or(() -> removeSurplus(false))
                    .or(() ->
                            members().filter(Member::learner).findFirst().map(this::planForLearner))
                    .or(this::addPendingMember)
                    .or(() -> removeSurplus(true))
                    .orElseGet(this::awaitPeers);
        }

        /**
         * Registers the URL at which a member runs. URLs must be unique, so of members that have
         * swapped theirs, one gets a placeholder first. Its peers go on dialing it where they find
         * it.
         */
        private Optional<Plan> followMove() {
            List<Member> moved = members().filter(member -> newUrlOf(member).isPresent()).toList();
            for (Member member : moved) {
                String url = newUrlOf(member).orElseThrow();
                if (members().noneMatch(other -> other.peerUrls().contains(url))) {
                    return Optional.of(move(member, url));
                }
            }
            return moved.stream()
                    .filter(member ->
                            moved.stream()
                                    .anyMatch(other ->
                                            member.peerUrls()
                                                    .contains(newUrlOf(other).orElseThrow())))
                    .findFirst()
                    .map(member ->
                            move(
                                    member,
                                    "%s://moving-%x.invalid:2380"
                                            .formatted(
                                                    own.peerUrl().replaceFirst(":.*", ""),
                                                    member.id())));
        }

        private Optional<String> newUrlOf(Member member) {
            return statusOf(member)
                    .map(Running::peerUrl)
                    .filter(url -> !member.peerUrls().contains(url));
        }

        private static Plan move(Member member, String url) {
            return Plan.propose(
                    MOVING_MEMBER.because(
                            "moving member %s to %s".formatted(describe(member), url)),
                    new Command.MemberUpdate(member.id(), List.of(url)));
        }

        private Plan planForLearner(Member learner) {
            if (isSuperseded(learner)) return remove(learner, "it has lost its data");
            if (!isDesired(learner)) return remove(learner, "it is not desired");
            if (statusOf(learner)
                    .filter(status -> status.appliedIndex() >= catchUpIndex)
                    .isPresent()) {
                return Plan.propose(
                        ADDING_MEMBER.because("promoting learner %s".formatted(describe(learner))),
                        new Command.MemberPromote(learner.id()));
            }
            return Plan.await(
                    ADDING_MEMBER.because(
                            "waiting for learner %s to catch up".formatted(describe(learner))));
        }

        private Optional<Plan> removeSuperseded() {
            return voters().filter(this::isSuperseded)
                    .findFirst()
                    .map(voter -> remove(voter, "it has lost its data"));
        }

        private Optional<Plan> addPendingMember() {
            return pendingMembers()
                    .filter(pendingMember -> !own.lists(pendingMember.joiningId()))
                    .filter(pendingMember ->
                            members()
                                    .noneMatch(member ->
                                            member.peerUrls().contains(pendingMember.peerUrl())))
                    .findFirst()
                    .map(pendingMember ->
                            Plan.propose(
                                    ADDING_MEMBER.because(
                                            "adding learner %s"
                                                    .formatted(
                                                            describe(pendingMember.asLearner()))),
                                    new Command.MemberAdd(pendingMember.asLearner())));
        }

        /**
         * Removes a voter that is not desired, once every member has seen the new size. One that
         * still runs goes last, because it may be needed for the quorum.
         */
        private Optional<Plan> removeSurplus(boolean running) {
            List<Running> remaining =
                    clusterPeers().filter(peer -> isDesiredUrl(peer.peerUrl())).toList();
            if (!peers.silent(desired.desiredUrls()).isEmpty()
                    || remaining.stream().anyMatch(peer -> peer.desiredSize() != desired.size())
                    || (running && countReady(remaining) < desired.size())) {
                return Optional.empty();
            }
            return voters().filter(
                            voter -> !isDesired(voter) && statusOf(voter).isPresent() == running)
                    .min(Comparator.comparing(voter -> statusOf(voter).orElse(own).leader()))
                    .map(voter ->
                            voter.id() == own.memberId() && own.leader()
                                    ? transferLeadership(remaining.getFirst())
                                    : remove(voter, "it is not desired"));
        }

        private long countReady(List<Running> statuses) {
            return statuses.stream()
                    .filter(peer -> own.lists(peer.memberId()) && peer.isReady())
                    .count();
        }

        private Plan transferLeadership(Running target) {
            return new Plan(
                    REMOVING_MEMBER.because(
                            "transferring leadership to %s".formatted(target.peerUrl())),
                    Optional.of(cluster -> cluster.moveLeader(target.memberId())));
        }

        private Plan remove(Member member, String reason) {
            List<Member> voters = voters().filter(other -> !other.equals(member)).toList();
            long responding = voters.stream().filter(voter -> statusOf(voter).isPresent()).count();
            if (!member.learner() && responding <= voters.size() / 2) {
                return Plan.await(
                        WAITING_FOR_PEERS.because(
                                "too few members respond to remove member %s"
                                        .formatted(describe(member))));
            }
            return Plan.propose(
                    REMOVING_MEMBER.because(
                            "removing member %s: %s".formatted(describe(member), reason)),
                    new Command.MemberRemove(member.id()));
        }

        private Plan awaitPeers() {
            List<String> missing =
                    desired.desiredUrls().stream()
                            .filter(url ->
                                    clusterPeers()
                                            .filter(Running::isReady)
                                            .noneMatch(peer -> peer.peerUrl().equals(url)))
                            .toList();
            if (!missing.isEmpty()) {
                return Plan.await(WAITING_FOR_PEERS.because("waiting for %s".formatted(missing)));
            }
            return Plan.await(
                    members().allMatch(this::isDesired)
                            ? STABLE.because(
                                    "the cluster has the desired size, %d"
                                            .formatted(desired.size()))
                            : WAITING_FOR_PEERS.because(
                                    "waiting for all members to be ready for a size of %d"
                                            .formatted(desired.size())));
        }

        /** Leaves out the replicas, except for one whose data has been started as a voter. */
        private Stream<Member> members() {
            return own.cluster().members().stream()
                    .filter(member ->
                            !ReplicaPlanner.isReplica(member, desired)
                                    || statusOf(member).isPresent());
        }

        private Stream<Member> voters() {
            return members().filter(member -> !member.learner());
        }

        private Stream<Running> clusterPeers() {
            return peers.running().filter(peer -> peer.clusterId() == own.clusterId());
        }

        /**
         * Returns the pending members at desired URLs, except those that wait for a later restore,
         * and late founders, which take their place by themselves.
         */
        private Stream<PendingMember> pendingMembers() {
            return peers.waiting()
                    .filter(peer -> isDesiredUrl(peer.peerUrl()))
                    .filter(peer -> peer.restoreId() <= own.restoreId())
                    .map(Waiting::pendingMember)
                    .filter(pendingMember -> !isFounder(pendingMember));
        }

        private boolean isFounder(PendingMember pendingMember) {
            return clusterPeers().anyMatch(peer -> peer.foundedWith(pendingMember).isPresent());
        }

        private Optional<Running> statusOf(Member member) {
            return peers.statusOf(member, own.clusterId());
        }

        private boolean isSuperseded(Member member) {
            return statusOf(member).isEmpty()
                    && pendingMembers()
                            .anyMatch(pendingMember ->
                                    member.peerUrls().contains(pendingMember.peerUrl())
                                            && member.id() != pendingMember.joiningId());
        }

        /** A silent member is not desired any more if another member has moved to its URL. */
        private boolean isDesired(Member member) {
            Optional<Running> status = statusOf(member);
            if (status.isPresent()) return isDesiredUrl(status.get().peerUrl());
            return member.peerUrls().stream()
                    .anyMatch(url ->
                            isDesiredUrl(url)
                                    && clusterPeers()
                                            .noneMatch(peer ->
                                                    peer.peerUrl().equals(url)
                                                            && own.lists(peer.memberId())));
        }

        private boolean isDesiredUrl(String url) {
            return desired.desiredUrls().contains(url);
        }

        private static String describe(Member member) {
            return "%x at %s".formatted(member.id(), String.join(",", member.peerUrls()));
        }
    }
}
