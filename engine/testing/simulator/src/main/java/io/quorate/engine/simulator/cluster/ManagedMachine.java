package io.quorate.engine.simulator.cluster;

import io.quorate.engine.node.Cluster;
import io.quorate.engine.node.Node;
import io.quorate.engine.node.Participation;
import io.quorate.engine.node.automation.Formation;
import io.quorate.engine.node.automation.LocalMember;
import io.quorate.engine.node.automation.Origin;
import io.quorate.engine.node.automation.Volume.Location;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.node.membership.MemberIds;
import io.quorate.engine.raft.LostEntriesException;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.discovery.InitialCluster;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StorageException;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Future;

/**
 * A member that automatic membership has created on a {@link SimulatedVolume}. It is among the
 * {@linkplain SimulatedCluster#machines machines} only while it runs.
 */
final class ManagedMachine extends Machine {
    private final SimulatedCluster cluster;
    private ManagedHost host;
    private final ManagedHost firstHost;

    private final Origin origin;
    private final FormedCluster formedCluster;
    private boolean removed;

    /** Whether a start fails because of corruption. */
    boolean corrupt;

    Optional<Location> location = Optional.empty();

    ManagedMachine(
            SimulatedCluster cluster,
            ManagedHost host,
            Origin origin,
            FormedCluster formedCluster) {
        super(cluster, host.name(), idOf(host.name(), origin), clusterToJoin(origin));
        this.cluster = cluster;
        this.host = host;
        this.firstHost = host;
        this.origin = origin;
        this.formedCluster = formedCluster;
    }

    private static Optional<ExistingCluster> clusterToJoin(Origin origin) {
        return origin instanceof Origin.Joined joined
                ? Optional.of(joined.cluster())
                : Optional.empty();
    }

    private static long idOf(String name, Origin origin) {
        return clusterOf(origin).members().stream()
                .filter(member -> member.peerUrls().contains(peerUrl(name)))
                .mapToLong(Member::id)
                .findFirst()
                .orElseThrow();
    }

    /** Returns the cluster as a member with this origin first sees it. */
    static ExistingCluster clusterOf(Origin origin) {
        return switch (origin) {
            case Origin.Joined joined -> joined.cluster();
            case Origin.Adopted _ -> throw new AssertionError("all simulated data has an origin");
            case Origin.Founded(Formation formation) -> {
                InitialCluster initial = Formation.initialCluster(formation.founders());
                List<Member> members =
                        MemberIds.initialMembers(initial.peerUrls(), initial.token());
                yield new ExistingCluster(
                        MemberIds.clusterId(members.stream().map(Member::id).toList()), members);
            }
        };
    }

    /** Returns the same member with the data that is durable now. */
    ManagedMachine copy() {
        var copy = new ManagedMachine(cluster, firstHost, origin, formedCluster);
        copy.copyDiskOf(this);
        copy.host = host;
        copy.corrupt = corrupt;
        copy.location = location;

        return copy;
    }

    /** Tests whether a failure is the expected discovery of a rollback. */
    boolean mayFindRollback(Throwable cause) {
        return formedCluster.rolledBackIds().contains(id())
                && (cause instanceof LostEntriesException
                        || cause instanceof StorageException.CorruptionException);
    }

    void moveTo(ManagedHost newHost) {
        host = newHost;
    }

    /** Tests whether it has moved before its first start, which the server treats as corruption. */
    boolean hasMovedWithoutData() {
        return host != firstHost
                && disk().durableLog().lastIndex() == 0
                && disk().durableState().applied().index() == 0;
    }

    @Override
    boolean isRolledBack() {
        return formedCluster.rolledBackIds().contains(id());
    }

    @Override
    String name() {
        return host.name();
    }

    ManagedHost host() {
        return host;
    }

    Origin origin() {
        return origin;
    }

    FormedCluster formedCluster() {
        return formedCluster;
    }

    @Override
    InvariantChecker checker() {
        return formedCluster.raftChecker();
    }

    @Override
    InitialCluster initialCluster() {
        return origin instanceof Origin.Founded(Formation formation)
                ? Formation.initialCluster(formation.founders())
                : new InitialCluster(new TreeMap<>(Map.of(name(), List.of(peerUrl(name())))), "-");
    }

    @Override
    Optional<ExistingCluster> checkFirstStart(RaftLog log, List<String> urls) {
        return clusterToJoin(origin);
    }

    @Override
    void openWatch(NodeIncarnation started) {
        // The watch workload assumes a single cluster.
    }

    @Override
    void onRemoved() {
        removed = true;
    }

    @Override
    void crash() {
        super.crash();
        cluster.machines().remove(this);
    }

    /**
     * Starts the member.
     *
     * @param stop carries out {@link LocalMember#stop}
     */
    LocalMember start(Runnable stop) {
        removed = false;
        cluster.machines().add(this);
        start();
        Node node = incarnation().node();
        Future<Void> ready = node.ready();
        return new LocalMember() {
            @Override
            public Cluster cluster() {
                return node.cluster();
            }

            @Override
            public Participation participation() {
                return node.participation();
            }

            @Override
            public boolean isReady() {
                return ready.state() == Future.State.SUCCESS;
            }

            @Override
            public boolean isRemoved() {
                return removed;
            }

            @Override
            public void stop() {
                stop.run();
            }
        };
    }
}
