package io.quorate.engine.node.automation;

import static io.quorate.engine.node.automation.Activity.ADDING_MEMBER;
import static io.quorate.engine.node.automation.Activity.NOT_DESIRED;
import static io.quorate.engine.node.automation.Activity.REMOVING_MEMBER;
import static io.quorate.engine.node.automation.Activity.STABLE;
import static io.quorate.engine.node.automation.Activity.WAITING_FOR_ADMISSION;
import static io.quorate.engine.node.automation.Activity.WAITING_FOR_PEERS;

import io.quorate.engine.node.automation.Activity.Progress;
import io.quorate.engine.node.automation.PeerStatus.Running;
import io.quorate.engine.node.automation.PeerStatus.Waiting;
import io.quorate.engine.node.automation.Reconciler.Plan;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.discovery.DesiredMembership;

import java.util.Collections;
import java.util.Optional;

/**
 * The rules of automatic membership for read replicas (ADR 47). A replica is a learner at one of
 * the {@linkplain DesiredMembership#replicaUrls replicas' URLs}. It is never promoted, and nothing
 * waits for it.
 *
 * <pre>
 * condition                                             change
 * ----------------------------------------------------  -------------------
 * a replica's URL is not desired                        remove the replica
 * a pending member responds at a replica's URL          remove the replica
 * a pending member responds at another desired URL      add it as a learner
 * </pre>
 */
final class ReplicaPlanner {
    private ReplicaPlanner() {}

    static boolean isReplica(Member member, DesiredMembership desired) {
        return member.learner() && !Collections.disjoint(member.peerUrls(), desired.replicaUrls());
    }

    /**
     * Returns the next change, if one is needed.
     *
     * @param replicas the processes at the replicas' URLs that have responded
     */
    static Optional<Plan> plan(DesiredMembership desired, Running own, Peers replicas) {
        for (Member member : own.cluster().members()) {
            if (isReplica(member, desired)
                    && Collections.disjoint(member.peerUrls(), desired.desiredReplicaUrls())) {
                return Optional.of(remove(member, "it is not desired"));
            }
        }
        return replicas.waitingAt(desired.desiredReplicaUrls()).stream()
                .filter(peer -> peer.restoreId() <= own.restoreId())
                .map(Waiting::pendingMember)
                .filter(pending -> !own.lists(pending.joiningId()))
                .findFirst()
                .map(pending -> admit(pending, own));
    }

    private static Plan admit(PendingMember pending, Running own) {
        return own.cluster().members().stream()
                .filter(member -> member.learner() && member.peerUrls().contains(pending.peerUrl()))
                .findAny()
                .map(member -> remove(member, "it has lost its data"))
                .orElseGet(() ->
                        Plan.propose(
                                ADDING_MEMBER.because(
                                        "adding replica %x at %s"
                                                .formatted(pending.joiningId(), pending.peerUrl())),
                                new Command.MemberAdd(pending.asLearner())));
    }

    private static Plan remove(Member replica, String reason) {
        return Plan.propose(
                REMOVING_MEMBER.because(
                        "removing replica %x at %s: %s"
                                .formatted(
                                        replica.id(),
                                        String.join(",", replica.peerUrls()),
                                        reason)),
                new Command.MemberRemove(replica.id()));
    }

    /** Returns what a process that is to become a replica waits for. */
    static Progress pendingProgress(DesiredMembership desired, String url) {
        return ifUndesired(desired, url)
                .orElse(
                        WAITING_FOR_ADMISSION.because(
                                "waiting for the leader to add this replica, which it does when all voters are ready"));
    }

    /** Returns the state of a running replica. */
    static Progress progress(DesiredMembership desired, Running own, boolean hasLeader) {
        if (!hasLeader) {
            return WAITING_FOR_PEERS.because(
                    "this replica has no leader; check the network to the voters, or, if they have formed a new cluster and this data is not needed, start it with an empty volume");
        }
        return ifUndesired(desired, own.peerUrl())
                .orElse(
                        own.isReady()
                                ? STABLE.because("this replica follows the leader")
                                : ADDING_MEMBER.because("catching up with the leader"));
    }

    private static Optional<Progress> ifUndesired(DesiredMembership desired, String url) {
        if (desired.desiredReplicaUrls().contains(url)) return Optional.empty();
        return Optional.of(
                NOT_DESIRED.because(
                        "%s is not among the %d desired replicas; stop it, or raise the number of replicas"
                                .formatted(url, desired.replicas())));
    }
}
