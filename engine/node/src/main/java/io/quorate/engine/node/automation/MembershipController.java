package io.quorate.engine.node.automation;

import static io.quorate.engine.node.automation.Activity.NOT_DESIRED;
import static io.quorate.engine.node.automation.Activity.RESTORING;
import static io.quorate.engine.node.automation.Activity.STARTING;
import static io.quorate.engine.node.automation.Activity.WAITING_FOR_PEERS;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.Cluster;
import io.quorate.engine.node.Participation;
import io.quorate.engine.node.automation.Activity.Progress;
import io.quorate.engine.node.automation.PeerStatus.LogState;
import io.quorate.engine.node.automation.PeerStatus.Running;
import io.quorate.engine.node.automation.PeerStatus.Waiting;
import io.quorate.engine.node.automation.Volume.Location;
import io.quorate.engine.node.automation.Volume.Obsolescence;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.spi.discovery.DesiredMembership;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * Starts, stops and replaces the member of one process.
 *
 * <pre>
 * state      event                                                   next state
 * ---------  ------------------------------------------------------  ----------
 * stopped    there is usable data, and its member runs nowhere else  running
 * stopped    there is none, it is corrupt or a copy of a running     pending
 *            member, or it has stopped for a requested restore
 * running    the member is removed, another cluster has taken its    pending
 *            place, or all members have accepted a restore
 * running    the member also runs at its registered URL              stopped
 * pending    a cluster is formed with it, or has admitted it         running
 * pending    the request for a restore is withdrawn                  stopped
 * </pre>
 *
 * <p>Unusable data is set aside only when a new member takes its place. Until then it keeps the
 * process from consenting to an empty cluster, so a fault that affects all members loses nothing.
 *
 * <p>One thread runs the rounds: it asks the peers that {@link #peersToAsk} names for their status,
 * and then calls {@link #step}. Any thread may call {@link #status} and {@link #respond}.
 */
public final class MembershipController {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    private final String name;
    private final String peerUrl;
    private final Volume volume;
    private final Backups backups;
    private final LocalMember.Starter starter;
    private final RandomGenerator random;
    private final LongSupplier nanoTime;
    private final long createdAt;
    private final RestoreCheck restoreCheck;
    private final Consumer<Progress> listener;
    private final Backoff recordBackoff = new Backoff();
    private final Set<String> warnedFeatures = new HashSet<>();

    // At most one of these two is set.
    private volatile @Nullable Started started;
    private volatile @Nullable ClusterJoiner joiner;

    private volatile int desiredSize;

    /** Why the data must not be started again, apart from a pending restore. */
    private Optional<Obsolescence> obsolescence = Optional.empty();

    private boolean restoreRecorded;

    /** Set until the running member has caught up. */
    private @Nullable RollbackGuard guard;

    /** The URLs that the peers list, which the guard may have to ask. */
    private List<String> reportedUrls = List.of();

    private volatile boolean unconfirmedCopy;

    /** The replicas' URLs in the last desired membership that was known. */
    private List<String> replicaUrls = List.of();

    private record Started(LocalMember member, Optional<Origin> origin, Reconciler reconciler) {}

    /**
     * Creates a controller in the stopped state.
     *
     * @param random the source of nonces
     * @param nanoTime a monotonic clock
     * @param listener receives the outcome of each round, and is told before each long operation
     */
    public MembershipController(
            String name,
            String peerUrl,
            Volume volume,
            Backups backups,
            LocalMember.Starter starter,
            RandomGenerator random,
            LongSupplier nanoTime,
            Consumer<Progress> listener) {
        this.name = name;
        this.peerUrl = peerUrl;
        this.volume = volume;
        this.backups = backups;
        this.starter = starter;
        this.random = random;
        this.nanoTime = nanoTime;
        this.createdAt = nanoTime.getAsLong();
        this.restoreCheck = new RestoreCheck(backups);
        this.listener = listener;
    }

    /** Returns the status of this process, or empty between two states. */
    public Optional<PeerStatus> status() {
        return respond(new StatusRequest(0, false));
    }

    /** Returns the status for a peer, or empty between two states. */
    public Optional<PeerStatus> respond(StatusRequest request) {
        Started running = started;
        if (running == null) return Optional.ofNullable(joiner).map(ClusterJoiner::status);
        if (request.askerRestarted()) {
            running.member.participation().onPeerRestarted(request.askerId());
        }
        return Optional.of(statusOf(running, request.askerId()));
    }

    private Running statusOf(Started running, long askerId) {
        Cluster cluster = running.member.cluster();
        Participation participation = running.member.participation();
        return new Running(
                peerUrl,
                cluster.memberId(),
                new ExistingCluster(cluster.clusterId(), cluster.membership().members()),
                cluster.leader() == cluster.memberId(),
                running.member.isReady() ? cluster.appliedIndex() : 0,
                desiredSize,
                running.origin,
                cluster.membership().isRemoved(askerId),
                participation.isConnectedTo(askerId),
                new LogState(
                        cluster.term(),
                        participation.lastEntry(),
                        unconfirmedCopy,
                        participation.stalledAt()),
                restoreCheck.plan());
    }

    /** Returns whether the cluster has removed the last member, and no other has started since. */
    public boolean isRemoved() {
        return obsolescence.equals(Optional.of(Obsolescence.REMOVED));
    }

    /** Returns the request to send to the {@link #peersToAsk}. */
    public StatusRequest request() {
        Started running = started;
        return new StatusRequest(
                memberId(), running != null && running.member.participation().isSuspended());
    }

    private long memberId() {
        return switch (status().orElse(null)) {
            case Running running -> running.memberId();
            case Waiting waiting -> waiting.pendingMember().joiningId();
            case null -> volume.location().map(Location::memberId).orElse(0L);
        };
    }

    /**
     * Returns the URLs of the peers whose status the next step needs.
     *
     * @param desired empty if it is unknown
     */
    public List<String> peersToAsk(Optional<DesiredMembership> desired) {
        desired.ifPresent(known -> replicaUrls = known.replicaUrls());
        Started running = started;
        Stream<String> desiredUrls =
                desired.stream().flatMap(known -> known.desiredUrls().stream());
        if (running == null && joiner == null) {
            // Another process may run the same member, even at this URL.
            return volume.location()
                    .map(last ->
                            Stream.concat(desiredUrls, Stream.of(peerUrl, last.peerUrl()))
                                    .distinct()
                                    .toList())
                    .orElseGet(() -> desiredUrls.filter(url -> !url.equals(peerUrl)).toList());
        }
        Stream<String> urls =
                running == null
                        ? desired.stream().flatMap(known -> known.peerUrls().stream())
                        : Stream.concat(
                                desiredUrls,
                                running.member.cluster().membership().members().stream()
                                        .flatMap(member -> member.peerUrls().stream()));
        return Stream.concat(urls, reportedUrls.stream())
                .filter(url -> !url.equals(peerUrl) && !replicaUrls.contains(url))
                .distinct()
                .toList();
    }

    /**
     * Returns the URLs of the replicas whose status the leader needs. A step must not wait for
     * them, so their responses may be to requests from before the previous step.
     */
    public List<String> replicasToAsk(DesiredMembership desired) {
        return status().orElse(null) instanceof Running own && own.leader()
                ? desired.desiredReplicaUrls()
                : List.of();
    }

    /**
     * Takes the next step. Blocks while it starts or stops the member, or reads the backup.
     *
     * @param statuses the responses by peer URL, to requests that were sent after the previous step
     * @param replicas the responses of the {@link #replicasToAsk} that have arrived since then
     */
    public void step(
            DesiredMembership desired,
            Map<String, PeerStatus> statuses,
            Map<String, PeerStatus> replicas) {
        desiredSize = desired.size();
        if (desired.restore().isPresent()) warnExperimental("automatic restore");
        Started running = started;
        if (running != null) {
            supervise(running, desired, statuses, new Peers(new TreeMap<>(replicas)));
        } else if (isStartable()
                && !(hasStoppedForRestore() && desired.restoreId() > volume.restoreId())) {
            startIfUnique(desired.desiredUrls(), statuses);
        } else {
            standBy(desired, statuses);
        }
    }

    /**
     * Takes a step while the desired membership is unknown: only starts existing data, unless a
     * join state shows that it may be waiting for a restore, and lets the member take part in Raft.
     */
    public void stepWithoutConfiguration(Map<String, PeerStatus> statuses) {
        desiredSize = 0;
        restoreCheck.setRequest(Optional.empty());
        Started running = started;
        if (running != null) {
            Running own = statusOf(running, 0);
            var _ = connect(running, List.of(), own, Peers.of(statuses, own));
        } else if (isStartable() && !hasStoppedForRestore()) {
            startIfUnique(List.of(), statuses);
        }
    }

    private boolean isStartable() {
        return obsolescence.isEmpty() && volume.hasData();
    }

    private boolean hasStoppedForRestore() {
        return volume.joinState().isPresent() && volume.origin().isPresent();
    }

    private void startIfUnique(List<String> desiredUrls, Map<String, PeerStatus> statuses) {
        if (joiner != null) {
            // The peers were asked on behalf of the pending member.
            joiner = null;
            return;
        }
        var peers = new Peers(new TreeMap<>(statuses));
        volume.location()
                .flatMap(last -> findRival(last, desiredUrls, peers))
                .ifPresentOrElse(listener, this::start);
    }

    /** Returns why starting the data could take the identity of another process, if it could. */
    private Optional<Progress> findRival(Location last, List<String> desiredUrls, Peers peers) {
        long id = last.memberId();
        Optional<String> twinUrl =
                peers.running()
                        .filter(peer -> peer.memberId() == id)
                        .map(Running::peerUrl)
                        .findFirst();
        if (twinUrl.isPresent()) {
            // Unless it is a copy, this may be the very directory that the other process uses.
            if (volume.isCopy() && !twinUrl.get().equals(peerUrl)) {
                obsolescence = Optional.of(Obsolescence.SUPERSEDED);
                return Optional.of(
                        STARTING.because(
                                "the data is a copy of member %x, which runs at %s; joining as a new member"
                                        .formatted(id, twinUrl.get())));
            }
            return Optional.of(
                    WAITING_FOR_PEERS.because(
                            "member %x of this data directory runs at %s; stop one of the two processes"
                                    .formatted(id, twinUrl.get())));
        }
        boolean moved =
                !last.peerUrl().equals(peerUrl)
                        || peers.running()
                                .anyMatch(peer ->
                                        peer.isReady()
                                                && peer.lists(id)
                                                && !peer.listsAt(id, peerUrl));
        if ((moved || volume.isCopy()) && peers.running().anyMatch(Running::askerConnected)) {
            return Optional.of(
                    WAITING_FOR_PEERS.because(
                            "the cluster is still connected to member %x of this data directory; stop one of the two processes"
                                    .formatted(id)));
        }
        if ((moved || volume.isCopy())
                && peers.running().findAny().isEmpty()
                && nanoTime.getAsLong() - createdAt < RollbackGuard.PATIENCE.toNanos()) {
            // The first requests of a process are slow, and silence is weak evidence.
            return Optional.of(
                    STARTING.because("asking whether member %x runs elsewhere".formatted(id)));
        }
        if (moved && !desiredUrls.contains(peerUrl)) {
            return Optional.of(
                    NOT_DESIRED.because(
                            "member %x has another peer URL, and %s is not desired; stop this process, or correct the desired members"
                                    .formatted(id, peerUrl)));
        }
        return Optional.empty();
    }

    private void start() {
        joiner = null;
        restoreCheck.setRequest(Optional.empty());
        listener.accept(STARTING.because("opening the data directory"));
        volume.deleteJoinState();
        Optional<Origin> origin = volume.origin();
        unconfirmedCopy = volume.isCopy();
        if (unconfirmedCopy) warnExperimental("copied or rolled-back volume");
        Optional<LocalMember> member = starter.start(origin);
        if (member.isEmpty()) {
            obsolescence = Optional.of(Obsolescence.CORRUPT);
            return;
        }
        Cluster cluster = member.get().cluster();
        obsolescence = Optional.empty();
        guard = new RollbackGuard(member.get(), nanoTime);
        // The peers of a cluster that is being converted may not report a status yet.
        if (origin.isEmpty()) endGuard(member.get());
        if (volume.location().isEmpty()) {
            volume.saveLocation(new Location(cluster.memberId(), peerUrl));
        }
        started = new Started(member.get(), origin, new Reconciler(cluster));
    }

    private void warnExperimental(String feature) {
        if (!warnedFeatures.add(feature)) return;
        LOG.log(WARNING, "using an experimental feature", LogFields.of("feature", feature));
    }

    private void endGuard(LocalMember member) {
        guard = null;
        reportedUrls = List.of();
        member.participation().participate(Optional.empty());
        volume.acceptCopy();
        unconfirmedCopy = false;
        volume.saveLocation(new Location(member.cluster().memberId(), peerUrl));
    }

    /** Lets the member reach its peers and take part in Raft, and returns what that waits for. */
    private Optional<Progress> connect(
            Started running, List<String> desiredUrls, Running own, Peers peers) {
        Participation participation = running.member.participation();
        own.cluster()
                .members()
                .forEach(member ->
                        peers.statusOf(member, own.clusterId())
                                .ifPresent(
                                        peer -> participation.locate(member.id(), peer.peerUrl())));
        if (guard == null) return Optional.empty();
        if (own.isReady()) {
            endGuard(running.member);
            return Optional.empty();
        }
        unconfirmedCopy = volume.isCopy();
        reportedUrls =
                peers.running()
                        .flatMap(peer -> peer.cluster().members().stream())
                        .flatMap(member -> member.peerUrls().stream())
                        .distinct()
                        .toList();
        return guard.step(desiredUrls, own, peers);
    }

    private void supervise(
            Started running,
            DesiredMembership desired,
            Map<String, PeerStatus> statuses,
            Peers replicas) {
        if (running.origin.isEmpty()) {
            adopt(running, desired.restoreId());
            return;
        }
        Running own = statusOf(running, 0);
        Peers peers = Peers.of(statuses, own);
        obsolescence = findObsolescence(running.member, own, desired, peers);
        // A replica serves until the restored cluster supersedes it.
        boolean isReplica = running.member.cluster().isReplica();
        boolean restorePending = desired.restoreId() > own.restoreId() && !isReplica;
        restoreCheck.setRequest(desired.restore().filter(_ -> restorePending));
        Optional<Progress> restoreObstacle =
                restorePending && obsolescence.isEmpty()
                        ? restoreCheck.findObstacle(desired, peerUrl, peers)
                        : Optional.empty();
        if (obsolescence.isPresent() || (restorePending && restoreObstacle.isEmpty())) {
            if (obsolescence.isEmpty()) {
                listener.accept(
                        RESTORING.because(
                                "stopping for restore-id %d".formatted(desired.restoreId())));
            }
            stop(running);
            standBy(desired, Map.of());
            return;
        }
        if (isDisplaced(own, peers)) {
            stop(running);
            return;
        }
        Progress progress =
                connect(running, desired.desiredUrls(), own, peers)
                        .orElseGet(() -> running.reconciler.step(desired, own, peers, replicas));
        listener.accept(restoreObstacle.orElse(progress));
        if (own.restoreId() > 0 && own.isReady() && !isReplica) recordRestore(own);
    }

    private void adopt(Started running, long restoreId) {
        var origin = new Origin.Adopted(restoreId);
        volume.adopt(origin);
        started = new Started(running.member, Optional.of(origin), running.reconciler);
        if (restoreId == 0) return;
        listener.accept(
                STARTING.because(
                        "ignoring restore-id %d, which was set before this data first ran with automatic membership; raise it to restore the backup"
                                .formatted(restoreId)));
    }

    private void stop(Started running) {
        started = null;
        reportedUrls = List.of();
        running.member.stop();
    }

    /** Tests whether this member also runs at another URL, which the cluster has registered. */
    private static boolean isDisplaced(Running own, Peers peers) {
        long id = own.memberId();
        List<Running> members =
                peers.running().filter(peer -> peer.clusterId() == own.clusterId()).toList();
        Running latest = Peers.latest(own, members);
        return !latest.listsAt(id, own.peerUrl())
                && members.stream()
                        .anyMatch(peer ->
                                peer.memberId() == id && latest.listsAt(id, peer.peerUrl()));
    }

    private Optional<Obsolescence> findObsolescence(
            LocalMember member, Running own, DesiredMembership desired, Peers peers) {
        long clusterId = own.clusterId();
        if (member.isRemoved()
                || peers.running()
                        .anyMatch(peer -> peer.clusterId() == clusterId && peer.askerRemoved())) {
            return Optional.of(Obsolescence.REMOVED);
        }
        // Once a restored cluster has worked, it is too late to withdraw the request.
        if (peers.running()
                .filter(peer -> peer.clusterId() != clusterId)
                .anyMatch(peer -> peer.isReady() && peer.restoreId() > own.restoreId())) {
            return Optional.of(Obsolescence.SUPERSEDED);
        }
        List<String> urls = desired.desiredUrls();
        if (member.cluster().leader() != 0 || !urls.contains(peerUrl)) return Optional.empty();
        // Data that was left behind yields to a working cluster on most of the desired URLs.
        return peers.running()
                .filter(peer -> peer.leader() && peer.clusterId() != clusterId)
                .filter(leader -> countMembers(leader.clusterId(), urls, peers) > urls.size() / 2)
                .findAny()
                .map(_ -> Obsolescence.SUPERSEDED);
    }

    private static long countMembers(long clusterId, List<String> urls, Peers peers) {
        return peers.running()
                .filter(peer -> peer.clusterId() == clusterId && urls.contains(peer.peerUrl()))
                .count();
    }

    /** Keeps the same request from being carried out again if all volumes are lost. */
    private void recordRestore(Running own) {
        if (restoreRecorded || recordBackoff.skip()) return;
        try {
            boolean isFounder = own.origin().orElse(null) instanceof Origin.Founded;
            backups.recordRestore(own.restoreId(), isFounder ? own.clusterId() : 0);
            restoreRecorded = true;
        } catch (IOException e) {
            recordBackoff.start();
            LOG.log(
                    WARNING,
                    "failed to record the restore in the backup; retrying",
                    LogFields.of("error", String.valueOf(e.getMessage())));
        }
    }

    private void standBy(DesiredMembership desired, Map<String, PeerStatus> statuses) {
        restoreCheck.setRequest(desired.restore());
        ClusterJoiner current = joiner;
        if (current == null) {
            // The peers have not been asked in this round.
            joiner =
                    new ClusterJoiner(
                            name,
                            peerUrl,
                            desired,
                            volume,
                            backups,
                            restoreCheck,
                            random,
                            listener);
            return;
        }
        Optional<Origin> origin = current.step(desired, statuses);
        if (origin.isEmpty()) return;
        if (volume.hasData()) volume.setAside(obsolescence.orElse(Obsolescence.SUPERSEDED));
        volume.create(origin.get());
        restoreRecorded = false;
        start();
    }
}
