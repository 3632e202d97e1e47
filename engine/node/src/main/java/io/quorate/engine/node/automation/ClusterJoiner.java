package io.quorate.engine.node.automation;

import static io.quorate.engine.node.automation.Activity.NOT_DESIRED;
import static io.quorate.engine.node.automation.Activity.RESTORING;
import static io.quorate.engine.node.automation.Activity.WAITING_FOR_ADMISSION;
import static io.quorate.engine.node.automation.Activity.WAITING_FOR_BACKUP;
import static io.quorate.engine.node.automation.Activity.WAITING_FOR_CONFIGURATION;
import static io.quorate.engine.node.automation.Activity.WAITING_FOR_PEERS;

import io.quorate.engine.node.automation.Activity.Progress;
import io.quorate.engine.node.automation.Formation.RestorePoint;
import io.quorate.engine.node.automation.PeerStatus.RestorePlan;
import io.quorate.engine.node.automation.PeerStatus.Running;
import io.quorate.engine.node.automation.PeerStatus.Waiting;
import io.quorate.engine.node.automation.Volume.JoinState;
import io.quorate.spi.discovery.DesiredMembership;
import io.quorate.spi.discovery.DesiredMembership.Restore;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/**
 * Finds a cluster for a process that has no usable data.
 *
 * <p>It <em>joins</em> a running cluster once the leader has added it, or takes its place in one
 * that was formed with it. Otherwise it <em>proposes</em> a {@link Formation} of all desired
 * members, if each of them responds as a pending member and no peer runs a member. It
 * <em>founds</em> that cluster when, in a later round, all founders propose the same.
 *
 * <p>Safety (ADR 45) rests on an order: a pending member publishes, and only then reads. It founds
 * what it has been proposing since before it read the others' proposals, and proposes nothing else
 * afterwards, so two founders never act on different proposals. Before it proposes another list of
 * peer URLs, it withdraws its proposal, and then reads that no peer proposes or runs the previous
 * one, which therefore cannot be founded any more. A peer that is no longer desired need not
 * respond, and may have founded it; the pending member takes a new nonce so as not to be part of
 * both.
 *
 * <p>Any thread may call {@link #status}.
 */
final class ClusterJoiner {
    /** About 100 seconds, so that a restore that keeps failing does not run in a loop. */
    private static final int MAX_BACKOFF_ROUNDS = 512;

    private static final Comparator<Formation> RESTORE_ORDER =
            Comparator.comparingLong(formation -> formation.restorePoint().orElseThrow().index());

    private final Volume volume;
    private final Backups backups;
    private final RandomGenerator random;
    private final Consumer<Progress> listener;
    private final RestoreCheck restoreCheck;
    private final Backoff backupBackoff = new Backoff(MAX_BACKOFF_ROUNDS);

    /** The request to which the backoff applies, and the failure that has started it. */
    private Optional<Restore> lastRequest = Optional.empty();

    private Progress lastFailure = WAITING_FOR_BACKUP.because("");

    private JoinState joinState;
    private volatile Waiting status;

    /** The last formation that passed the checks of the backup. Its data, if any, is staged. */
    private @Nullable Prepared prepared;

    private record Prepared(Formation formation, Optional<Restore> request) {}

    ClusterJoiner(
            String name,
            String peerUrl,
            DesiredMembership desired,
            Volume volume,
            Backups backups,
            RestoreCheck restoreCheck,
            RandomGenerator random,
            Consumer<Progress> listener) {
        this.volume = volume;
        this.backups = backups;
        this.restoreCheck = restoreCheck;
        this.random = random;
        this.listener = listener;
        this.joinState =
                volume.joinState().orElseGet(() -> new JoinState(random.nextLong(), List.of()));
        volume.saveJoinState(joinState);
        this.status = statusOf(name, peerUrl, desired, Optional.empty());
    }

    PeerStatus status() {
        return status;
    }

    /** Takes a step, and returns the origin of the new member once there is one. */
    Optional<Origin> step(DesiredMembership desired, Map<String, PeerStatus> statuses) {
        Peers peers = Peers.of(statuses, status);
        if (!desired.restore().equals(lastRequest)) backupBackoff.reset();
        lastRequest = desired.restore();
        if (peers.running().anyMatch(Running::askerRemoved)) {
            // It was added and removed before it could join, and an ID is admitted only once.
            saveJoinState(random.nextLong(), List.of());
            return withdraw(desired);
        }
        if (dissents(status, desired)) return withdraw(desired);
        try {
            Optional<Origin> origin = findCluster(desired, peers);
            return origin.isPresent() ? origin : formCluster(desired, peers);
        } catch (IOException e) {
            backupBackoff.start();
            lastFailure = WAITING_FOR_BACKUP.because(String.valueOf(e.getMessage()));
            listener.accept(lastFailure);
            return withdraw(desired);
        }
    }

    private Optional<Origin> withdraw(DesiredMembership desired) {
        publish(desired, Optional.empty());
        return Optional.empty();
    }

    private void saveJoinState(long nonce, List<String> proposedUrls) {
        joinState = new JoinState(nonce, proposedUrls);
        volume.saveJoinState(joinState);
    }

    private void publish(DesiredMembership desired, Optional<Formation> proposal) {
        status = statusOf(status.pendingMember().name(), status.peerUrl(), desired, proposal);
    }

    private Waiting statusOf(
            String name, String peerUrl, DesiredMembership desired, Optional<Formation> proposal) {
        boolean empty = !volume.hasData() || volume.restoreId() < desired.restoreId();
        var self = new PendingMember(name, peerUrl, joinState.nonce());
        return new Waiting(self, empty, desired.restoreId(), proposal, restoreCheck.plan());
    }

    /** Looks for a running cluster that has a place for this pending member. */
    private Optional<Origin> findCluster(DesiredMembership desired, Peers peers)
            throws IOException {
        PendingMember self = status.pendingMember();
        List<Running> running =
                peers.running().filter(peer -> peer.restoreId() >= desired.restoreId()).toList();
        for (Running peer : running) {
            if (peer.lists(self.joiningId())) {
                return Optional.of(new Origin.Joined(peer.cluster(), peer.restoreId()));
            }
        }
        Optional<Origin.Founded> founded =
                running.stream().flatMap(peer -> peer.foundedWith(self).stream()).findFirst();
        return founded.isPresent() && stage(founded.get().formation())
                ? Optional.of(founded.get())
                : Optional.empty();
    }

    /** Stages the data of a formation, and returns false if that has to wait. */
    private boolean stage(Formation formation) throws IOException {
        Optional<RestorePoint> point = formation.restorePoint();
        if (point.isEmpty() || (prepared != null && prepared.formation.equals(formation))) {
            return true;
        }
        if (isBackingOff()) return false;
        beginRestore(point.get().restoreId());
        backups.stage(formation.founders(), point.get());
        return true;
    }

    private boolean isBackingOff() {
        if (!backupBackoff.skip()) return false;
        listener.accept(lastFailure);
        return true;
    }

    private void beginRestore(long restoreId) {
        prepared = null;
        listener.accept(
                RESTORING.because("restoring the backup for restore-id %d".formatted(restoreId)));
    }

    /** Proposes a new cluster if nothing speaks against it, and founds it once all agree. */
    private Optional<Origin> formCluster(DesiredMembership desired, Peers peers)
            throws IOException {
        Optional<Progress> obstacle = findObstacle(desired, peers);
        if (obstacle.isPresent()) {
            listener.accept(obstacle.get());
            return withdraw(desired);
        }
        List<String> urls = desired.desiredUrls();
        if (!joinState.proposedUrls().equals(urls)) {
            boolean used = !joinState.proposedUrls().isEmpty();
            saveJoinState(used ? random.nextLong() : joinState.nonce(), urls);
            if (used) return withdraw(desired);
        }
        // These include this pending member's own status from before the round.
        List<Waiting> members = peers.waitingAt(urls);
        List<PendingMember> founders = members.stream().map(Waiting::pendingMember).toList();
        Optional<Formation> furthest = findFurthestRestore(members, founders);
        if (prepared == null
                || !isCurrent(prepared, founders, desired)
                || (furthest.isPresent()
                        && RESTORE_ORDER.compare(furthest.get(), prepared.formation) > 0)) {
            withdraw(desired);
            if (isBackingOff()) return Optional.empty();
            var formation =
                    new Formation(
                            founders,
                            prepareData(
                                    founders,
                                    desired.restore(),
                                    furthest.flatMap(Formation::restorePoint)));
            prepared = new Prepared(formation, desired.restore());
        } else if (allPropose(members, prepared.formation)) {
            return Optional.of(new Origin.Founded(prepared.formation));
        }
        publish(desired, Optional.of(prepared.formation));
        listener.accept(
                WAITING_FOR_PEERS.because("waiting for all members to agree on a new cluster"));
        return Optional.empty();
    }

    private static boolean allPropose(List<Waiting> members, Formation formation) {
        return members.stream().allMatch(peer -> peer.proposal().equals(Optional.of(formation)));
    }

    private Optional<Progress> findObstacle(DesiredMembership desired, Peers peers) {
        if (desired.replicaUrls().contains(status.peerUrl())) {
            return Optional.of(ReplicaPlanner.pendingProgress(desired, status.peerUrl()));
        }
        List<String> urls = desired.desiredUrls();
        if (!urls.contains(status.peerUrl())) {
            return Optional.of(
                    NOT_DESIRED.because(
                            "%s is not among the %d desired members; stop it, or raise the size"
                                    .formatted(status.peerUrl(), urls.size())));
        }
        boolean restored =
                peers.running().anyMatch(peer -> peer.restoreId() >= desired.restoreId())
                        || peers.waiting()
                                .anyMatch(peer ->
                                        !peer.empty() && peer.restoreId() == desired.restoreId());
        if (desired.restore().isPresent() && !restored) {
            Optional<Progress> obstacle =
                    restoreCheck.findObstacle(desired, status.peerUrl(), peers);
            if (obstacle.isPresent()) return obstacle;
        }
        if (peers.running().anyMatch(peer -> peer.restoreId() < desired.restoreId())) {
            return Optional.of(
                    RESTORING.because("waiting for all members to stop for the restore"));
        }
        Optional<Running> leader = peers.running().filter(Running::leader).findFirst();
        if (leader.isPresent()) {
            return Optional.of(
                    WAITING_FOR_ADMISSION.because(
                            leader.get().desiresFewerThan(desired.size())
                                    ? "the leader has %d desired members, but this process has %d; set the same size on all hosts"
                                            .formatted(leader.get().desiredSize(), desired.size())
                                    : "waiting for the leader to add this member"));
        }
        List<String> dissenting =
                peers.waiting()
                        .filter(peer -> dissents(peer, desired))
                        .map(Waiting::peerUrl)
                        .toList();
        if (!dissenting.isEmpty()) {
            return Optional.of(
                    WAITING_FOR_PEERS.because(
                            "waiting for %s to read the same size and restore-id"
                                    .formatted(dissenting)));
        }
        if (peers.running().findAny().isPresent() || !peers.waiting().allMatch(Waiting::empty)) {
            return Optional.of(Reconciler.NO_QUORUM);
        }
        List<String> silent = peers.silent(urls);
        if (!silent.isEmpty()) {
            return Optional.of(
                    WAITING_FOR_PEERS.because(
                            "a cluster is formed only when all members respond; waiting for %s"
                                    .formatted(silent)));
        }
        List<String> names =
                peers.waitingAt(urls).stream().map(peer -> peer.pendingMember().name()).toList();
        return Set.copyOf(names).size() == names.size()
                ? Optional.empty()
                : Optional.of(
                        WAITING_FOR_CONFIGURATION.because(
                                "several members have the same name; give each its own --name"));
    }

    /** Tests whether a pending member acts on another configuration. */
    private static boolean dissents(Waiting peer, DesiredMembership desired) {
        return peer.restoreId() != desired.restoreId()
                || peer.proposal()
                        .filter(proposal -> !proposal.peerUrls().equals(desired.desiredUrls()))
                        .isPresent();
    }

    /** Tests whether a prepared formation still matches the founders and the request. */
    private boolean isCurrent(
            Prepared previous, List<PendingMember> founders, DesiredMembership desired) {
        return previous.formation.founders().equals(founders)
                && previous.request.equals(desired.restore())
                && previous.formation
                        .restorePoint()
                        .map(RestorePoint::history)
                        .equals(restoreCheck.plan().map(RestorePlan::history));
    }

    /**
     * Returns the proposed restore that reaches furthest. Founders restore different states if a
     * late upload has extended the backup in between, and all adopt this one.
     */
    private Optional<Formation> findFurthestRestore(
            List<Waiting> members, List<PendingMember> founders) {
        return members.stream()
                .filter(peer -> peer.restorePlan().equals(restoreCheck.plan()))
                .flatMap(peer -> peer.proposal().stream())
                .filter(proposal ->
                        proposal.founders().equals(founders) && proposal.restorePoint().isPresent())
                .max(RESTORE_ORDER);
    }

    /** Checks that the backup allows the new cluster, and stages its data if it has any. */
    private Optional<RestorePoint> prepareData(
            List<PendingMember> founders,
            Optional<Restore> request,
            Optional<RestorePoint> proposed)
            throws IOException {
        if (request.isEmpty() && !backups.holdsHistory()) {
            // Once it has formed, a cluster serves regardless, and only the metrics show the fault.
            backups.checkWritable();
            return Optional.empty();
        }

        if (request.isEmpty()) {
            throw new IOException(
                    "all members are empty, but the backup holds a history; to restore it, set restore-id=%d; to start empty, use another --backup-url"
                            .formatted(backups.lastRestoreId() + 1));
        }
        restoreCheck.requireUnused(request.get());
        beginRestore(request.get().id());
        if (proposed.isPresent()) {
            backups.stage(founders, proposed.get());
            return proposed;
        }
        return Optional.of(
                backups.stage(
                        founders, request.get(), restoreCheck.plan().orElseThrow().history()));
    }
}
