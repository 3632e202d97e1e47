package io.quorate.engine.node.automation;

import static io.quorate.engine.node.automation.Activity.STARTING;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.Cluster;
import io.quorate.engine.node.automation.Activity.Progress;
import io.quorate.engine.node.automation.PeerStatus.Running;
import io.quorate.engine.node.automation.PeerStatus.Waiting;
import io.quorate.engine.node.automation.Volume.Obsolescence;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.spi.discovery.DesiredMembership;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * Starts, stops and replaces the member of one process.
 *
 * <pre>
 * state      event                                                  next state
 * ---------  -----------------------------------------------------  ----------
 * stopped    there is usable data                                   running
 * stopped    there is none, it is corrupt, or a restore is pending  candidate
 * running    the member is removed, another cluster has taken its   candidate
 *            place, or a restore is requested
 * candidate  a cluster is formed with it, or has admitted it        running
 * candidate  the request for a restore is withdrawn                 stopped
 * </pre>
 *
 * <p>Unusable data is set aside only when a new member takes its place. Until then it keeps the
 * process from consenting to an empty cluster, so a fault that affects all members loses nothing.
 *
 * <p>One thread runs the rounds: it asks the peers that {@link #peersToAsk} names for their status,
 * and then calls {@link #step}. Any thread may call {@link #status}.
 */
public final class MembershipController {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.node");

    private final String name;
    private final String peerUrl;
    private final Volume volume;
    private final Backups backups;
    private final LocalMember.Starter starter;
    private final RandomGenerator random;
    private final Consumer<Progress> listener;
    private final Backoff recordBackoff = new Backoff();

    // At most one of these two is set.
    private volatile @Nullable Started started;
    private volatile @Nullable Candidacy candidacy;

    private volatile int desiredSize;

    /** Why the data must not be started again, apart from a pending restore. */
    private Optional<Obsolescence> obsolescence = Optional.empty();

    private boolean restoreRecorded;

    private record Started(LocalMember member, Optional<Origin> origin, Reconciler reconciler) {}

    /**
     * Creates a controller in the stopped state.
     *
     * @param random the source of nonces
     * @param listener receives the outcome of each round, and is told before each long operation
     */
    public MembershipController(
            String name,
            String peerUrl,
            Volume volume,
            Backups backups,
            LocalMember.Starter starter,
            RandomGenerator random,
            Consumer<Progress> listener) {
        this.name = name;
        this.peerUrl = peerUrl;
        this.volume = volume;
        this.backups = backups;
        this.starter = starter;
        this.random = random;
        this.listener = listener;
    }

    /**
     * Returns the status for a peer, or empty between two states.
     *
     * @param askerId the {@link #memberId} of the peer
     */
    public Optional<PeerStatus> status(long askerId) {
        Started running = started;
        if (running != null) return Optional.of(statusOf(running, askerId));
        return Optional.ofNullable(candidacy).map(Candidacy::status);
    }

    private Running statusOf(Started running, long askerId) {
        Cluster cluster = running.member.cluster();
        return new Running(
                peerUrl,
                cluster.memberId(),
                new ExistingCluster(cluster.clusterId(), cluster.membership().members()),
                cluster.leader() == cluster.memberId(),
                running.member.isReady() ? cluster.appliedIndex() : 0,
                desiredSize,
                running.origin,
                cluster.membership().isRemoved(askerId));
    }

    /** Returns the ID of the running member, the ID under which a candidate would join, or 0. */
    public long memberId() {
        return switch (status(0).orElse(null)) {
            case Running running -> running.memberId();
            case Waiting waiting -> waiting.candidate().joiningId();
            case null -> 0;
        };
    }

    /** Returns the URLs of the peers whose status the next {@link #step} needs. */
    public List<String> peersToAsk(DesiredMembership desired) {
        Started running = started;
        Stream<String> urls = candidacy == null ? Stream.of() : desired.peerUrls().stream();
        if (running != null) {
            Stream<String> current =
                    running.member.cluster().membership().members().stream()
                            .flatMap(member -> member.peerUrls().stream());
            urls = Stream.concat(desired.desiredUrls().stream(), current);
        }
        return urls.filter(url -> !url.equals(peerUrl)).distinct().toList();
    }

    /**
     * Takes the next step. Blocks while it starts or stops the member, or restores the backup.
     *
     * @param statuses the responses by peer URL, to requests that were sent after the previous step
     */
    public void step(DesiredMembership desired, Map<String, PeerStatus> statuses) {
        desiredSize = desired.size();
        Started running = started;
        if (running != null) {
            supervise(running, desired, statuses);
        } else if (isStartable() && desired.restoreId() <= volume.restoreId()) {
            start();
        } else {
            standBy(desired, statuses);
        }
    }

    /**
     * Takes a step while the desired membership is unknown: only starts existing data, unless a
     * ticket shows that it may be waiting for a restore.
     */
    public void stepWithoutConfiguration() {
        desiredSize = 0;
        if (started == null && isStartable() && volume.ticket().isEmpty()) start();
    }

    private boolean isStartable() {
        return obsolescence.isEmpty() && volume.hasData();
    }

    private void start() {
        candidacy = null;
        listener.accept(STARTING.because("opening the data directory"));
        volume.deleteTicket();
        Optional<Origin> origin = volume.origin();
        started =
                starter.start(origin)
                        .map(member ->
                                new Started(member, origin, new Reconciler(member.cluster())))
                        .orElse(null);
        obsolescence = started == null ? Optional.of(Obsolescence.CORRUPT) : Optional.empty();
    }

    private void supervise(
            Started running, DesiredMembership desired, Map<String, PeerStatus> statuses) {
        Running own = statusOf(running, 0);
        Peers peers = Peers.of(statuses, own);
        obsolescence = findObsolescence(running.member, own, desired, peers);
        if (obsolescence.isPresent() || desired.restoreId() > own.restoreId()) {
            started = null;
            running.member.stop();
            standBy(desired, Map.of());
            return;
        }
        listener.accept(running.reconciler.step(desired, own, peers));
        if (own.restoreId() > 0 && own.isReady()) recordRestore(own);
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
            backups.recordRestore(own.restoreId(), own.clusterId());
            restoreRecorded = true;
        } catch (IOException e) {
            recordBackoff.start();
            LOG.log(
                    System.Logger.Level.WARNING,
                    "failed to record the restore in the backup; retrying",
                    LogFields.of("error", String.valueOf(e.getMessage())));
        }
    }

    private void standBy(DesiredMembership desired, Map<String, PeerStatus> statuses) {
        Candidacy current = candidacy;
        if (current == null) {
            // The peers have not been asked in this round.
            candidacy = new Candidacy(name, peerUrl, desired, volume, backups, random, listener);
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
