package io.quorate.engine.simulator.cluster;

import static io.quorate.engine.settings.BackupSettings.BACKUP_MAX_LOG_SIZE;
import static io.quorate.engine.settings.ClusteringSettings.ADVERTISE_CLIENT_URLS;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER_TOKEN;
import static io.quorate.engine.settings.ClusteringSettings.PRE_VOTE;
import static io.quorate.engine.settings.ClusteringSettings.STRICT_RECONFIG_CHECK;
import static io.quorate.engine.settings.FeatureSettings.FORCE_NEW_CLUSTER;
import static io.quorate.engine.settings.FeatureSettings.MAX_LEARNERS;
import static io.quorate.engine.settings.FeatureSettings.SNAPSHOT_CATCHUP_ENTRIES;
import static io.quorate.engine.settings.MemberSettings.NAME;
import static io.quorate.engine.settings.MemberSettings.SNAPSHOT_COUNT;
import static io.quorate.engine.settings.SiteSettings.LEADER_PRIORITY;
import static io.quorate.engine.settings.SiteSettings.REPLICA;
import static io.quorate.engine.settings.WitnessSettings.WITNESS_URL;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;

import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.Node;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.membership.ClusterEnvironment;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.node.membership.FirstStartValidator;
import io.quorate.engine.node.membership.IdentityStore;
import io.quorate.engine.node.peer.PeerClient;
import io.quorate.engine.node.peer.PeerHandler;
import io.quorate.engine.node.peer.TransportFactory;
import io.quorate.engine.node.runtime.NodeRuntime;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.state.checkpoint.CheckpointOptions;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.discovery.InitialCluster;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.Transport;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;

/** The host of one member: its name, its disk and its running incarnation, if any. */
sealed class Machine permits CopyMachine, ManagedMachine {
    private static final int CHANGES_PER_CHECKPOINT = 40;

    private final SimulatedCluster cluster;
    private final String name;
    private final Optional<ExistingCluster> clusterToJoin;
    private final long id;
    private VirtualDisk disk;
    // The disk with the member's data while the member runs on an empty one, and otherwise null.
    private @Nullable VirtualDisk lostDisk;
    private int startCount;
    private @Nullable NodeIncarnation incarnation;
    private @Nullable SimulatedPeerClient peerClient;
    private boolean retired;

    /** Checks one incarnation by itself, if the members may have different histories. */
    private InvariantChecker ownChecker = new InvariantChecker();

    /** The last revision that the machine's watch has delivered. Revision 1 has no events. */
    long lastWatchedRevision = 1;

    /**
     * Whether the member is configured for etcd's transport, and so requests protocol version 0.
     */
    boolean requestsEtcdProtocol;

    /** The values of {@code --replica} and {@code --leader-priority} at the next start. */
    boolean replica;

    int leaderPriority;

    /** Whether the next start has {@code --force-new-cluster}. */
    boolean forceNewCluster;

    /** The size limit of the log. Each entry counts as 64 bytes. */
    long maxLogBytes = Configuration.DEFAULT.get(BACKUP_MAX_LOG_SIZE);

    /** The heap that the memory budget divides, or 0 for that of the JVM. */
    long heapBytes;

    Machine(
            SimulatedCluster cluster,
            String name,
            long id,
            Optional<ExistingCluster> clusterToJoin) {
        this.cluster = cluster;
        this.name = name;
        this.id = id;
        this.clusterToJoin = clusterToJoin;
        this.disk = newDisk();
    }

    private VirtualDisk newDisk() {
        return new VirtualDisk(
                cluster.scheduler(),
                cluster.random(),
                name,
                cluster.storageFactory().create(name, cluster.random()),
                cluster.settings().commitsPerFlush());
    }

    /** Replaces the disk with an empty one. The machine must be down. */
    void loseVolume() {
        lostDisk = disk;
        disk = newDisk();
    }

    /** Puts the lost disk back. The machine must be down. */
    void remountVolume() {
        disk = requireNonNull(lostDisk);
        lostDisk = null;
    }

    /** Returns a copy of what a power failure would leave of the disk. */
    VirtualDisk snapshotDisk() {
        VirtualDisk copy = newDisk();
        copy.copyFrom(disk);
        return copy;
    }

    /** Reverts the disk to a snapshot. The machine must be down. */
    void revertDisk(VirtualDisk snapshot) {
        disk = newDisk();
        disk.copyFrom(snapshot);
    }

    /** Replaces the disk with what a power failure would leave of another machine's. */
    void copyDiskOf(Machine original) {
        disk.copyFrom(original.disk);
    }

    /**
     * Returns whether the disk has been rolled back, so that the member may have forgotten votes.
     */
    boolean isRolledBack() {
        return false;
    }

    boolean hasLostVolume() {
        return lostDisk != null;
    }

    static String peerUrl(String name) {
        return "http://" + name + ":2380";
    }

    String name() {
        return name;
    }

    /** Returns the member ID. */
    long id() {
        return id;
    }

    VirtualDisk disk() {
        return disk;
    }

    /** Returns the running incarnation. The machine must be {@linkplain #isUp() up}. */
    NodeIncarnation incarnation() {
        return requireNonNull(incarnation);
    }

    /** Returns the peer client of the latest incarnation. */
    SimulatedPeerClient peerClient() {
        return requireNonNull(peerClient);
    }

    boolean isUp() {
        return incarnation != null;
    }

    /** Returns whether the member was permanently removed. */
    boolean isRetired() {
        return retired;
    }

    /** Returns whether the member was added to a running cluster. */
    boolean isJoiner() {
        return clusterToJoin.isPresent();
    }

    /** Returns the checker of the member's cluster. */
    InvariantChecker checker() {
        return cluster.mayDiverge ? ownChecker : cluster.checker();
    }

    /** Returns the cluster that a first start bootstraps, unless it joins one. */
    InitialCluster initialCluster() {
        return new InitialCluster(new TreeMap<>(cluster.settings().initialCluster()), "simulation");
    }

    void openWatch(NodeIncarnation started) {
        if (!cluster.mayDiverge) cluster.watchWorkload().open(started);
    }

    /** Called when the member has learned of its removal. */
    void onRemoved() {
        cluster.retire(this);
    }

    void start() {
        if (startCount == 0 && cluster.settings().crashPointPercent() > 0) {
            cluster.nemesis().delayFirstWrite(this);
        }
        if (cluster.mayDiverge) ownChecker = new InvariantChecker();
        incarnation = new NodeIncarnation(cluster, this, ++startCount);
        cluster.network().onStart(incarnation);
        cluster.crashInjector().onStart(incarnation);
    }

    /**
     * Starts the node as the server does: only a first start uses the initial cluster, and it runs
     * the checks of {@link FirstStartValidator}.
     */
    Node startNode(
            RaftLog log,
            StateStore store,
            MetricRegistry metrics,
            NodeIncarnation starting,
            NodeRuntime runtime) {
        SimulationSettings settings = cluster.settings();
        List<String> urls = List.of(peerUrl(name()));
        boolean isFirstStart = FirstStartValidator.isFirstStart(log, store.applied());
        Configuration values =
                Configuration.DEFAULT
                        .with(NAME, name())
                        .with(ADVERTISE_CLIENT_URLS, "http://client-of-" + name + ":2379")
                        .with(INITIAL_CLUSTER_TOKEN, initialCluster().token())
                        .with(SNAPSHOT_COUNT, settings.snapshotCount())
                        .with(SNAPSHOT_CATCHUP_ENTRIES, settings.catchUpEntries())
                        .with(WITNESS_URL, cluster.witness().isPresent() ? "simulated:///" : "")
                        .with(PRE_VOTE, settings.preVote())
                        .with(STRICT_RECONFIG_CHECK, settings.strictReconfigCheck())
                        .with(REPLICA, replica)
                        .with(FORCE_NEW_CLUSTER, forceNewCluster)
                        .with(LEADER_PRIORITY, leaderPriority)
                        .with(MAX_LEARNERS, cluster.hasReplicas ? 3 : 2);
        var checkpoints = new CheckpointOptions(disk.checkpoints(), CHANGES_PER_CHECKPOINT, 0);
        var config =
                new NodeConfig(
                        values,
                        urls,
                        isFirstStart ? initialCluster().peerUrls() : Map.of(name(), urls),
                        initialCluster().token(),
                        new NodeConfig.Storage(
                                0, maxLogBytes, false, Optional.of(checkpoints), Optional.empty()),
                        heapBytes == 0 ? MemoryBudget.ofMaxHeap() : MemoryBudget.ofHeap(heapBytes));
        var environment =
                new ClusterEnvironment(
                        Optional.of(new SimulatedTransportFactory()),
                        isFirstStart ? checkFirstStart(log, urls) : Optional.empty(),
                        disk,
                        disk.timelineStore(),
                        IdentityStore.NONE,
                        this instanceof ManagedMachine,
                        cluster.witness().map(witness -> witness.clientOf(starting)));
        return Node.start(config, environment, log, store, metrics, starting, runtime);
    }

    private final class SimulatedTransportFactory implements TransportFactory {
        @Override
        public Transport open(long clusterId, Peer self, PeerHandler handler) {
            return cluster.network()
                    .open(clusterId, self, handler, Machine.this instanceof CopyMachine);
        }

        @Override
        public PeerClient openClient(
                long clusterId, Supplier<ByteString> clusterIdentity, Duration timeout) {
            peerClient = new SimulatedPeerClient(cluster, Machine.this, timeout);
            return peerClient;
        }

        @Override
        public boolean supportsEtcdPeers() {
            return requestsEtcdProtocol;
        }
    }

    /** Returns the cluster to join, if any. */
    Optional<ExistingCluster> checkFirstStart(RaftLog log, List<String> urls) {
        var validator =
                new FirstStartValidator(Optional.ofNullable(log.identity()), this::probePeers);
        if (clusterToJoin.isEmpty()) {
            validator.requireNotBootstrapped(id);
            return Optional.empty();
        }
        // The command line lists the members at the time of the first start, and never changes.
        var configuredPeerUrls =
                clusterToJoin.get().members().stream().map(Member::peerUrls).toList();
        return Optional.of(validator.clusterToJoin(urls, configuredPeerUrls, List::equals));
    }

    /** Returns the member list of the first peer that has one, however far that peer lags. */
    private Optional<ExistingCluster> probePeers() {
        // After a lost volume, no peer that has seen the member run responds in time.
        if (hasLostVolume()) return clusterToJoin;
        if (startCount == 1 && clusterToJoin.isPresent()) return clusterToJoin;
        return cluster.machines().stream()
                .filter(Machine::isUp)
                .map(peer -> peer.incarnation().node())
                .map(node ->
                        new ExistingCluster(
                                node.cluster().clusterId(), node.state().membership().members()))
                .filter(existing -> !existing.members().isEmpty())
                .findFirst();
    }

    /** Simulates a power failure if the machine is up. */
    void crash() {
        if (incarnation == null) {
            return;
        }
        NodeIncarnation crashedIncarnation = incarnation;
        incarnation = null;
        crashedIncarnation.markCrashed();
        disk.crash();
        cluster.network().onCrash(crashedIncarnation);
        cluster.registerWorkload().onCrash(crashedIncarnation);
    }

    void retire() {
        crash();
        retired = true;
    }

    @Override
    public String toString() {
        return name;
    }
}
