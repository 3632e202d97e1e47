package io.quorate.engine.node;

import static io.quorate.engine.settings.MemberSettings.INITIAL_ELECTION_TICK_ADVANCE;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.CloseStack;
import io.quorate.api.common.LogFields;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.admission.AdmissionGate;
import io.quorate.engine.node.apply.ApplyLoop;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.node.maintenance.PeriodicTasks;
import io.quorate.engine.node.membership.ClusterEnvironment;
import io.quorate.engine.node.raft.ElectionTickAdvance;
import io.quorate.engine.node.raft.RaftEvent;
import io.quorate.engine.node.raft.RaftLoop;
import io.quorate.engine.node.runtime.NodeRuntime;
import io.quorate.engine.node.runtime.Ticker;
import io.quorate.engine.node.runtime.Workers;
import io.quorate.engine.raft.RaftStatus;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.watch.Watches;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * One member of a cluster: Raft over a log, and the state machine to which committed entries are
 * applied. Most of the work is done by the {@link RaftLoop} and the {@link ApplyLoop}. The module's
 * README describes the write path, the read path and failure handling.
 *
 * <p>This class starts and stops the member. Requests go through the parts of its {@link NodeApi}.
 * Thread-safe.
 */
public final class Node implements AutoCloseable {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    private final NodeConfig config;

    private final NodeRuntime runtime;
    private final NodeComponents components;
    private final NodeApi api;

    private final AtomicBoolean closed = new AtomicBoolean();
    private volatile boolean transferLeadershipOnClose = true;

    /** What a failed start and {@link #close} release, in reverse order. */
    private final CloseStack resources;

    /**
     * Starts a member, bootstrapping or recovering it as needed. Returns once the event loops are
     * running, which is before the first election. The node takes ownership of the log and the
     * store: {@link #close} closes them, and so does a failed start.
     *
     * @throws StorageException if the log or the state store is unusable; the message gives the
     *     next step
     * @throws IllegalArgumentException if the configuration is invalid or does not match the data
     * @throws io.quorate.spi.transport.TransportException if a peer address cannot be bound
     */
    public static Node start(
            NodeConfig config,
            ClusterEnvironment cluster,
            RaftLog log,
            StateStore store,
            MetricRegistry metrics,
            NodeListener listener) {
        return start(config, cluster, log, store, metrics, listener, NodeRuntime.system());
    }

    /** Starts a member with the given clocks and threads. */
    public static Node start(
            NodeConfig config,
            ClusterEnvironment cluster,
            RaftLog log,
            StateStore store,
            MetricRegistry metrics,
            NodeListener listener,
            NodeRuntime runtime) {
        var resources = new CloseStack();
        resources.add(store);
        resources.add(log);
        try {
            var node = new Node(config, cluster, log, store, metrics, listener, runtime, resources);
            node.startLoops();
            return node;
        } catch (RuntimeException | Error e) {
            resources.closeAfter(e);
            throw e;
        }
    }

    private Node(
            NodeConfig config,
            ClusterEnvironment cluster,
            RaftLog log,
            StateStore store,
            MetricRegistry registry,
            NodeListener listener,
            NodeRuntime runtime,
            CloseStack resources) {
        this.resources = resources;
        this.config = config;

        this.runtime = runtime;
        this.components =
                new NodeComponents(
                        config,
                        cluster,
                        log,
                        store,
                        registry,
                        listener,
                        runtime,
                        this::halt,
                        resources);
        this.api = components.createApi();
        NodeGauges.register(registry, this);
        components.metrics.reloadStateGauges(cluster().memberId(), state());
    }

    private void tick() {
        components.raftLoop.tick();
        components.peers.ifPresent(PeerManager::tick);
        components.peerClient.tick();
        components.leases.tick();
        components.v2Expirer.tick();
        components.orphanedAlarms.tick();
        components.authentication.tick();
        components.logoutRetrier.tick();
        components.publisher.tick();
        components.negotiator.tick();
        components.versionMonitor.tick();
        components.restoreCompleter.tick();
        components.automaticPromoter.tick();
        components.admission.tick();
        components.diskMonitor.tick(
                components.raftState.applied().index(), components.applyLoop::retryCommit);
        components.raftState.setMemoryRank(components.roles.memoryRank());
        components.localSpace.tick();
        if (components.raftState.isRefusingClients()) components.authentication.refuseWaiters();
        components.shutdown.tick();
    }

    private void startLoops() {
        Ticker.Handle ticks = resources.add(runtime.ticker().start(config.tick(), this::tick));
        PeriodicTasks periodicTasks = resources.add(components.startPeriodicTasks());
        String clusterVersion = clusterVersion();
        LOG.log(
                INFO,
                "starting etcd server",
                LogFields.of(
                        "local-member-id",
                        memberIdHex(),
                        "local-server-version",
                        ServerVersion.ETCD,
                        "cluster-id",
                        Long.toHexString(components.identity.clusterId()),
                        "cluster-version",
                        clusterVersion.isEmpty()
                                ? "to_be_decided"
                                : ServerVersion.majorMinor(clusterVersion),
                        "cluster-protocol-version",
                        components.state.protocol().version()));
        List<Member> members = components.initialPeers;
        // Set the peers before the loops start, or this would overwrite membership changes that the
        // loops apply.
        components.peers.ifPresent(peers -> peers.updatePeers(members));
        components.peers.ifPresent(
                peers -> components.peerClient.start(peers::sendNow, api().peerService()));
        Workers workers = runtime.workers();
        components.writer.verifyRecords(
                task -> workers.executeLong("verify-records", task), components.shutdown::fail);
        // The apply loop stops only after the Raft thread, which feeds it, has stopped.
        resources.defer(workers.start("apply-" + memberIdHex(), components.applyLoop)::join);
        resources.defer(components.applyLoop::stop);
        resources.defer(workers.start("raft-" + memberIdHex(), components.raftLoop)::join);
        resources.defer(components.raftLoop::stop);
        resources.defer(workers.start("lessor-" + memberIdHex(), components.lessor)::join);
        resources.defer(this::failPendingRequests);
        // These were opened before the loops, but also stop before them.
        components.peers.ifPresent(resources::add);
        resources.add(ticks);
        resources.add(periodicTasks);
        if (components.state.membership().isRemoved(components.identity.memberId())) {
            components.shutdown.onRemoved();
        } else {
            components.publisher.publish();
            // A single-member cluster needs no election tick advance. The member list is empty if
            // the state store was never flushed, so that case is treated as a larger cluster.
            if (members.size() != 1) {
                components.peers.flatMap(this::startTickAdvance).ifPresent(resources::add);
            }
        }
    }

    private Optional<ElectionTickAdvance> startTickAdvance(PeerManager peers) {
        if (!config.get(INITIAL_ELECTION_TICK_ADVANCE)) {
            LOG.log(
                    INFO,
                    "skipping initial election tick advance",
                    LogFields.of("election-ticks", config.electionTicks()));
            return Optional.empty();
        }
        return Optional.of(
                new ElectionTickAdvance(
                        components.identity.memberId(),
                        config.electionTicks(),
                        peers::connectedPeerCount,
                        components.raftLoop::advanceTicks,
                        runtime.nanoTime(),
                        runtime.ticker()));
    }

    /**
     * Proposes a command with root permissions, so that it may revoke any lease. Fails with
     * NOT_LEADER unless this member is the leader of the given term.
     */
    CompletableFuture<Result> propose(Command command, long term) {
        return components.proposer.propose(command, term);
    }

    /** Returns the Raft status, captured by the Raft loop. */
    CompletableFuture<RaftStatus> raftStatus() {
        return components.inbox.status();
    }

    /**
     * Checks the invariants of the state machine and the lessor, for the simulator. No loop of this
     * member may be running.
     *
     * @throws AssertionError if one is violated
     */
    public void checkInvariants() {
        state().checkInvariants();
        components.lessor.checkInvariants();
    }

    /** Returns the APIs of this member, for the code that assembles the services. */
    public NodeApi api() {
        return api;
    }

    /** Returns the API for proposals and for reads of keys. */
    public Kv kv() {
        return api.kv();
    }

    /** Returns the API for watches. */
    public Watches watches() {
        return api.watches();
    }

    /** Returns the API for leases. */
    public Leases leases() {
        return api.leases();
    }

    /** Returns the API for leadership and membership. */
    public Cluster cluster() {
        return api.cluster();
    }

    /** Returns the API for users, roles and tokens. */
    public Auth auth() {
        return api.auth();
    }

    /** Returns the API for status, alarms and storage maintenance. */
    public Maintenance maintenance() {
        return api.maintenance();
    }

    /** Returns the controls for automatic membership. */
    public Participation participation() {
        return components.participation;
    }

    /** Returns the gate on which admission plugins are enabled at start-up. */
    public AdmissionGate admission() {
        return components.admission;
    }

    /** Returns the whole state for reading, for backups and tests. Services do not get it. */
    public StateReader state() {
        return components.state;
    }

    /**
     * Returns a future that completes when this member has published its attributes and knows the
     * cluster version. This is when etcd starts serving clients. A restored cluster also raises its
     * revision first. Fails with STOPPED if the member stops first.
     */
    public CompletableFuture<Void> ready() {
        return components
                .publisher
                .ready()
                .thenCompose(_ -> components.negotiator.whenSettled())
                .thenCompose(_ -> components.restoreCompleter.whenCompleted());
    }

    private String clusterVersion() {
        return components.state.membership().clusterVersion().orElse("");
    }

    private String memberIdHex() {
        return Long.toHexString(components.identity.memberId());
    }

    /**
     * Stops the member because of an asynchronous failure, such as one that a storage backend
     * reports. Only the first failure is passed to the listener.
     */
    public void fail(Throwable cause) {
        components.shutdown.fail(cause);
    }

    /**
     * Makes {@link #close} skip the leadership transfer. Use it when the whole cluster is shutting
     * down.
     */
    public void skipLeadershipTransfer() {
        transferLeadershipOnClose = false;
    }

    /** Fails all pending requests and signals the loops to stop, without waiting for them. */
    private void halt() {
        failPendingRequests();
        components.inbox.post(RaftEvent.Signal.STOP);
        components.applyLoop.stop();
    }

    private void awaitWitnessRelease() {
        components.witness.ifPresent(
                witness -> witness.awaitRelease(config.electionTimeout().multipliedBy(2)));
    }

    private void failPendingRequests() {
        components.raftState.onStopped();
        components.submitter.close();
        components.authentication.close();
        components.publisher.stop();
        components.negotiator.stop();
        components.restoreCompleter.stop();
        components.leases.stop();
        components.peerClient.close();
    }

    /**
     * Shuts down gracefully: fails proposals and reads in flight with STOPPED, flushes the applied
     * state, and closes the log and the store. Idempotent.
     */
    @Override
    public void close() {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        resources.defer(components.shutdown::beginGracefulShutdown);
        try (resources) {
            if (transferLeadershipOnClose
                    && !components.shutdown.isStopping()
                    && !components.shutdown.isRemoved()) {
                // A member that still acts alone would elect itself again after the transfer.
                awaitWitnessRelease();
                components.leadershipTransfer.transferOnShutdown(
                        components.leaderPriority.successor());
                awaitWitnessRelease();
            }
        }
    }
}
