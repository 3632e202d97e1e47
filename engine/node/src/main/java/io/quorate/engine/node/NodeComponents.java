package io.quorate.engine.node;

import static io.quorate.engine.settings.ClusteringSettings.PRE_VOTE;
import static io.quorate.engine.settings.FeatureSettings.FORCE_NEW_CLUSTER;
import static io.quorate.engine.settings.FeatureSettings.MAX_LEARNERS;
import static io.quorate.engine.settings.MemberSettings.FEATURE_GATES;
import static io.quorate.engine.settings.PluginSettings.PROMOTE_LEARNERS;
import static io.quorate.engine.settings.SecuritySettings.AUTH_TOKEN;
import static io.quorate.engine.settings.SiteSettings.REPLICA;

import io.quorate.api.common.CloseStack;
import io.quorate.api.common.Watchdog;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.auth.Authentication;
import io.quorate.engine.auth.LogoutRetrier;
import io.quorate.engine.node.admission.AdmissionGate;
import io.quorate.engine.node.admission.EtcdMemberDetector;
import io.quorate.engine.node.apply.ApplyLoop;
import io.quorate.engine.node.apply.ApplyObserver;
import io.quorate.engine.node.apply.Checkpointer;
import io.quorate.engine.node.apply.CompactionScheduler;
import io.quorate.engine.node.apply.CompactionThrottle;
import io.quorate.engine.node.apply.EntryApplier;
import io.quorate.engine.node.apply.LogReplayer;
import io.quorate.engine.node.codec.MemberRole;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.lease.LeaderConfirmation;
import io.quorate.engine.node.lease.LeaseForwarder;
import io.quorate.engine.node.lease.LeaseManager;
import io.quorate.engine.node.lease.Lessor;
import io.quorate.engine.node.maintenance.AutoCompactor;
import io.quorate.engine.node.maintenance.BackendQuota;
import io.quorate.engine.node.maintenance.CorruptCheck;
import io.quorate.engine.node.maintenance.CorruptionChecker;
import io.quorate.engine.node.maintenance.LocalSpace;
import io.quorate.engine.node.maintenance.MaintenanceOperations;
import io.quorate.engine.node.maintenance.OrphanedAlarms;
import io.quorate.engine.node.maintenance.PeerHashClient;
import io.quorate.engine.node.maintenance.PeerHashes;
import io.quorate.engine.node.maintenance.PeriodicTasks;
import io.quorate.engine.node.maintenance.SpaceAlarm;
import io.quorate.engine.node.maintenance.StateMemoryLimit;
import io.quorate.engine.node.maintenance.V2KeyExpirer;
import io.quorate.engine.node.maintenance.V2StoreChecker;
import io.quorate.engine.node.membership.AutomaticPromoter;
import io.quorate.engine.node.membership.Bootstrap;
import io.quorate.engine.node.membership.ClusterEnvironment;
import io.quorate.engine.node.membership.ClusterVersionMonitor;
import io.quorate.engine.node.membership.FirstStartValidator;
import io.quorate.engine.node.membership.ForceNewCluster;
import io.quorate.engine.node.membership.IdentityGate;
import io.quorate.engine.node.membership.IdentityStore;
import io.quorate.engine.node.membership.LearnerPromoter;
import io.quorate.engine.node.membership.MemberPublisher;
import io.quorate.engine.node.membership.PeerVersionClient;
import io.quorate.engine.node.membership.ReconfigValidator;
import io.quorate.engine.node.membership.RestoreCompleter;
import io.quorate.engine.node.membership.WitnessClient;
import io.quorate.engine.node.metrics.AppendStatistics;
import io.quorate.engine.node.metrics.MemoryMetrics;
import io.quorate.engine.node.metrics.NodeMetrics;
import io.quorate.engine.node.peer.PeerClient;
import io.quorate.engine.node.peer.PeerRoles;
import io.quorate.engine.node.peer.StandalonePeerClient;
import io.quorate.engine.node.peer.TransportFactory;
import io.quorate.engine.node.peer.TransportPeerClient;
import io.quorate.engine.node.proposal.ProposalSubmitter;
import io.quorate.engine.node.proposal.Proposer;
import io.quorate.engine.node.proposal.RequestIdGenerator;
import io.quorate.engine.node.proposal.TimeoutClassifier;
import io.quorate.engine.node.protocol.ProtocolGate;
import io.quorate.engine.node.protocol.ProtocolNegotiator;
import io.quorate.engine.node.raft.FollowerMonitor;
import io.quorate.engine.node.raft.HeartbeatDelayDetector;
import io.quorate.engine.node.raft.LeaderPriority;
import io.quorate.engine.node.raft.LeadershipTransfer;
import io.quorate.engine.node.raft.LocalRaftState;
import io.quorate.engine.node.raft.LogCompactor;
import io.quorate.engine.node.raft.LogSubscriber;
import io.quorate.engine.node.raft.LogWriter;
import io.quorate.engine.node.raft.PeerOutbox;
import io.quorate.engine.node.raft.PeerSender;
import io.quorate.engine.node.raft.PendingProposals;
import io.quorate.engine.node.raft.ProposalQueue;
import io.quorate.engine.node.raft.RaftEvent;
import io.quorate.engine.node.raft.RaftInbox;
import io.quorate.engine.node.raft.RaftLoggerAdapter;
import io.quorate.engine.node.raft.RaftLoop;
import io.quorate.engine.node.raft.ReadIndexQueue;
import io.quorate.engine.node.raft.ReplicaSnapshots;
import io.quorate.engine.node.raft.Requester;
import io.quorate.engine.node.raft.RollbackFence;
import io.quorate.engine.node.raft.StallDetector;
import io.quorate.engine.node.raft.WitnessHooks;
import io.quorate.engine.node.runtime.NodeRuntime;
import io.quorate.engine.node.snapshot.OutgoingSnapshots;
import io.quorate.engine.node.snapshot.SnapshotFormat;
import io.quorate.engine.node.snapshot.VersionedSnapshotFormat;
import io.quorate.engine.node.storage.DiskSpaceMonitor;
import io.quorate.engine.node.storage.InstrumentedStateStore;
import io.quorate.engine.node.storage.RaftLogStorage;
import io.quorate.engine.node.witness.TimelineGate;
import io.quorate.engine.node.witness.WitnessController;
import io.quorate.engine.raft.RaftConfig;
import io.quorate.engine.raft.RaftStatus;
import io.quorate.engine.raft.RawNode;
import io.quorate.engine.settings.FeatureGate;
import io.quorate.engine.state.StateOptions;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.compat.EtcdApplySettings;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.transport.Peer;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Creates and wires the components of a {@link Node}. It opens the state machine, determines the
 * member's identity ({@link Bootstrap}) and constructs each component from the preceding ones.
 * Afterwards only the transport is running; its messages wait in the mailbox of the Raft loop.
 *
 * <p>No component refers to one that is created after it (ADR 29). The others reach the two loops
 * through the {@link RaftInbox}, and observe them through the {@link LocalRaftState}. The exception
 * is the {@link TransportPeerClient}, which the node connects to the transport when it starts.
 *
 * <p>The constructor runs on the thread that starts the member.
 */
final class NodeComponents {
    /** How long a lease request waits for this member to apply the committed entries. */
    private static final Duration LEASE_APPLY_TIMEOUT = Duration.ofSeconds(1);

    final StateReader state;
    final LogIdentity identity;
    final List<Member> initialPeers;
    final NodeMetrics metrics;
    final ShutdownCoordinator shutdown;
    final DiskSpaceMonitor diskMonitor;
    final LocalRaftState raftState;
    final RaftInbox inbox;
    final PeerRoles roles;
    final LocalSpace localSpace;
    final ProposalSubmitter submitter;
    final Proposer proposer;
    final AdmissionGate admission;
    final MemberPublisher publisher;
    final ProtocolNegotiator negotiator;
    final ClusterVersionMonitor versionMonitor;
    final RestoreCompleter restoreCompleter;
    final LogoutRetrier logoutRetrier;
    final V2KeyExpirer v2Expirer;
    final OrphanedAlarms orphanedAlarms;
    final Lessor lessor;
    final LeaseManager leases;
    final Authentication authentication;
    final Optional<PeerManager> peers;
    final LeadershipTransfer leadershipTransfer;
    final ApplyLoop applyLoop;
    final LeaderPriority leaderPriority;
    final Optional<WitnessController> witness;
    final RaftLoop raftLoop;
    final TransportPeerClient peerClient;
    final Participation participation;

    private final NodeConfig config;
    private final LongSupplier nanoTime;
    private final RaftLog log;
    private final StateStore store;
    private final IdentityGate identityGate;
    private final RollbackFence rollbackFence;
    private final MaintenanceOperations maintenance;
    private final AppendStatistics appendStatistics;
    private final ReconfigValidator reconfigValidator;
    private final LearnerPromoter promoter;
    final AutomaticPromoter automaticPromoter;
    private final StallDetector stallDetector;
    private final Watchdog watchdog = Watchdog.current();
    final StateWriter writer;
    private final TimelineGate timelines;
    private final NodeRuntime runtime;
    private final LogSubscriber subscriber;
    private final PendingProposals pendingProposals;
    private final BackendQuota quota;
    private final StateMemoryLimit stateMemory;
    private final CorruptionChecker corruptionChecker;

    /**
     * Creates all components.
     *
     * @param halt stops the components after a fatal error
     * @param resources receives what the caller must close, also after a failure
     * @throws RuntimeException as {@link Node#start} does
     */
    NodeComponents(
            NodeConfig config,
            ClusterEnvironment cluster,
            RaftLog log,
            StateStore store,
            MetricRegistry registry,
            NodeListener listener,
            NodeRuntime runtime,
            Runnable halt,
            CloseStack resources) {
        this.config = config;
        this.runtime = runtime;
        this.subscriber = listener.logSubscriber();
        this.nanoTime = runtime.nanoTime();
        this.metrics = new NodeMetrics(registry);
        this.log = log;
        this.store = new InstrumentedStateStore(store, metrics, nanoTime);
        this.writer =
                StateWriter.open(
                        this.store,
                        StateOptions.DEFAULT
                                .with(config.memory())
                                .withCheckpoints(config.storage().indexCheckpoints()),
                        task -> runtime.workers().execute("watch-dispatch", task));
        resources.add(writer);
        this.state = writer.reader();

        // Identity and initial state.
        var etcdApplySettings =
                new EtcdApplySettings(config.minLeaseTtl(), config.get(MAX_LEARNERS));

        boolean forced = config.get(FORCE_NEW_CLUSTER);
        if (forced && !FirstStartValidator.isFirstStart(log, state.applied())) {
            ForceNewCluster.rejectLeftoverFlag(cluster.forcedStartStore(), log, state);
            forceNewCluster(cluster.forcedStartStore(), etcdApplySettings);
        }
        ForceNewCluster.recordFlag(cluster.forcedStartStore(), forced);
        var bootstrap = Bootstrap.of(config, cluster, log, state);
        writer.setEtcdSettings(etcdApplySettings);
        this.identity = bootstrap.identity();
        this.identityGate = new IdentityGate(config, cluster, log, state, runtime);
        this.initialPeers = bootstrap.initialPeers();
        long memberId = identity.memberId();
        Duration timeout = config.requestTimeout();

        // Shutdown handling and the inputs of the Raft loop.
        this.shutdown =
                new ShutdownCoordinator(
                        memberId, cluster.automatic(), config.tick(), listener, halt);
        this.raftState =
                new LocalRaftState(memberId, bootstrap.conf(), state.applied(), metrics, nanoTime);
        raftState.setLastEntry(log.term(log.lastIndex()), log.lastIndex());
        raftState.setSuspended(cluster.automatic());
        raftState.setServesAsLearner(config.get(REPLICA));
        this.rollbackFence = new RollbackFence(raftState);
        this.roles = new PeerRoles(initialRole(config), () -> raftState.view().conf());
        this.inbox = new RaftInbox(config, nanoTime, shutdown::isStopping);
        this.timelines =
                new TimelineGate(cluster, identityGate, state, runtime, this::requestWitnessUpdate);
        var requestIds = new RequestIdGenerator(memberId, runtime.wallClock().millis());
        this.quota =
                new BackendQuota(
                        config.settings(),
                        state.storage()::quotaBytes,
                        state.kv()::hasCompactedHistory);
        this.stateMemory = registerMemoryShares(config, log, store, state, registry);
        this.diskMonitor = new DiskSpaceMonitor(memberId);
        this.pendingProposals = new PendingProposals(metrics);
        this.submitter =
                new ProposalSubmitter(
                        config, requestIds, pendingProposals, inbox, metrics, runtime);
        Optional<TransportFactory> transport = cluster.transportFactory();
        boolean requestsEtcdProtocol =
                transport.filter(TransportFactory::supportsEtcdPeers).isPresent();
        this.negotiator =
                new ProtocolNegotiator(
                        memberId,
                        requestsEtcdProtocol ? ClusterProtocol.ETCD : ClusterProtocol.LATEST,
                        config.electionTicks(),
                        state);
        this.proposer =
                new Proposer(
                        state,
                        raftState,
                        quota,
                        stateMemory,
                        diskMonitor,
                        inbox,
                        submitter,
                        this::whenProtocolSupported);
        this.localSpace =
                new LocalSpace(state, raftState, proposer.spaceAlarm(), stateMemory, diskMonitor);

        // Maintenance. A member that fails the initial corruption check serves no requests.
        this.maintenance =
                new MaintenanceOperations(
                        state, writer::defragment, registry, nanoTime, shutdown::fail);
        this.peerClient = resources.add(createPeerClient(transport));
        var hashClient = new PeerHashClient(memberId, this::membersExceptReplicas, peerClient);
        boolean standalone = transport.isEmpty();
        this.corruptionChecker =
                createCorruptionChecker(
                        standalone ? PeerHashes.NONE : hashClient,
                        standalone ? V2StoreChecker.PeerV2Hashes.NONE : hashClient::fetchV2Hashes);
        CorruptCheck corruptCheck = CorruptCheck.of(config.settings());
        if (corruptCheck.compactionPeriod().isPositive()) {
            writer.requireCompactionHashes();
        }
        if (corruptCheck.initial()) {
            corruptionChecker.initialCheck();
        }

        // Publication, cluster version, leases and authentication.
        this.authentication =
                new Authentication(
                        state,
                        config.get(AUTH_TOKEN),
                        config.memory().auxiliaryBytes(),
                        nanoTime,
                        runtime.wallClock(),
                        timeout,
                        inbox::readBarrier);
        // Publication is also the first sync point for auth tokens, so a member that serves clients
        // accepts new tokens.
        this.publisher =
                new MemberPublisher(
                        identity,
                        config,
                        timeout,
                        attributes ->
                                authentication.runAndRecordSyncPoint(
                                        () -> proposer.proposeIdempotent(attributes)),
                        shutdown::isStopping);
        var versionClient =
                new PeerVersionClient(memberId, state.membership()::members, peerClient);
        this.versionMonitor =
                new ClusterVersionMonitor(
                        state,
                        this::isCaughtUpLeader,
                        shutdown::isStopping,
                        command -> proposer.propose(command, raftState.term()),
                        negotiator::nextVersion,
                        versionClient::fetchLowestVersion);
        this.logoutRetrier =
                new LogoutRetrier(
                        () -> raftState.leader() != 0 && !state.protocol().isEtcdCompatible(),
                        proposer::propose);
        this.restoreCompleter =
                new RestoreCompleter(
                        state,
                        runtime.wallClock(),
                        nanoTime,
                        () -> isCaughtUpLeader() && negotiator.nextVersion().isEmpty(),
                        command -> proposer.propose(command, raftState.term()));
        this.v2Expirer =
                new V2KeyExpirer(
                        state.v2Store(),
                        raftState::isLeader,
                        runtime.wallClock(),
                        command -> proposer.propose(command, raftState.term()));
        this.orphanedAlarms =
                new OrphanedAlarms(
                        state,
                        this::isCaughtUpLeader,
                        command -> proposer.propose(command, raftState.term()));
        this.lessor = createLessor();

        // Raft, the peers, and the Raft and apply loops.
        var snapshotFormat =
                new VersionedSnapshotFormat(
                        transport
                                .map(TransportFactory::etcdSnapshotFormat)
                                .orElse(SnapshotFormat.NATIVE));
        var snapshots = new OutgoingSnapshots(state.storage()::snapshotView, snapshotFormat);
        var storage =
                new RaftLogStorage(
                        log,
                        metrics.logBytesWritten::add,
                        config.logBufferBytes(),
                        state.applied().index(),
                        bootstrap.conf(),
                        snapshots,
                        () -> state.protocol().sinceIndex());
        RawNode rawNode = createRawNode(bootstrap, storage);
        this.appendStatistics = new AppendStatistics(nanoTime);
        this.peers = transport.map(this::createPeerManager).map(resources::add);
        this.reconfigValidator =
                new ReconfigValidator(
                        config.settings(),
                        memberId,
                        cluster.automatic(),
                        state,
                        peers.map(present -> id -> activeSince(present, id)),
                        raftState::isAlone,
                        nanoTime);
        this.applyLoop = createApplyLoop();
        this.leaderPriority =
                new LeaderPriority(
                        config,
                        diskMonitor::isDiskFull,
                        () -> reconfigValidator.isConnectedSince(memberId, nanoTime.getAsLong()),
                        roles,
                        new FollowerMonitor(config, roles, registry));
        this.stallDetector =
                new StallDetector(
                        config,
                        () -> applyLoop.pollProgress() || maintenance.isDefragmenting(),
                        diskMonitor::isDiskFull,
                        raftState::isOutOfSpace,
                        roles,
                        leaderPriority,
                        nanoTime.getAsLong());
        var logWriter =
                new LogWriter(
                        storage,
                        diskMonitor,
                        new LogCompactor(config, subscriber),
                        inbox,
                        applyLoop::install);
        this.witness = cluster.witness().map(client -> createWitness(client, logWriter, registry));
        this.raftLoop = createRaftLoop(rawNode, logWriter, snapshots, requestIds.next());

        // The path from the client APIs to the proposer.
        var etcdMembers = new EtcdMemberDetector(memberId, state, peerClient::runsEtcd);
        this.admission =
                new AdmissionGate(state, etcdMembers, inbox::readBarrier, proposer::propose);

        // Operations that need more than one proposal.
        this.leadershipTransfer =
                new LeadershipTransfer(
                        memberId, timeout, reconfigValidator, raftState, inbox, nanoTime);
        this.promoter =
                new LearnerPromoter(
                        memberId,
                        new PromotionHost(),
                        reconfigValidator,
                        peerClient,
                        state,
                        metrics::recordPromotionFailure);
        this.automaticPromoter =
                new AutomaticPromoter(
                        config.electionTicks(),
                        () ->
                                config.get(PROMOTE_LEARNERS)
                                        && isCaughtUpLeader()
                                        && !raftState.view().conf().learners().isEmpty(),
                        roles::isReplica,
                        inbox::status,
                        promoter);
        this.leases =
                new LeaseManager(
                        config,
                        requestIds::next,
                        proposer::propose,
                        lessor,
                        peers.map(present -> createLeaseForwarder()),
                        raftState::isLeader,
                        nanoTime);
        this.participation =
                new Participation(
                        raftState,
                        inbox,
                        rollbackFence,
                        peers,
                        diskMonitor,
                        stallDetector,
                        nanoTime);
    }

    /** Creates the facades, each from the components that it uses. */
    NodeApi createApi() {
        var changes = new MembershipChanges(reconfigValidator, promoter, inbox, proposer);
        var cluster =
                new Cluster(
                        config,
                        nanoTime,
                        state,
                        identity,
                        raftState,
                        roles,
                        peers,
                        appendStatistics,
                        leadershipTransfer,
                        witness,
                        peerClient,
                        changes);
        return new NodeApi(
                new Kv(config, state, raftState, inbox, localSpace, admission),
                state.watches(),
                new Leases(config, state, leases),
                cluster,
                new Auth(config, state, authentication, logoutRetrier),
                new Maintenance(
                        state,
                        raftState,
                        inbox,
                        localSpace,
                        submitter,
                        maintenance,
                        cluster,
                        this::stallReason),
                new PeerService(identityGate, leases, promoter),
                config.memory());
    }

    private Optional<String> stallReason() {
        return shutdown.isStopping()
                ? Optional.empty()
                : stallDetector.stallReason(nanoTime.getAsLong()).or(watchdog::failure);
    }

    /** Leaves the ticker thread, because a proposal can block. */
    private CompletableFuture<Void> whenProtocolSupported(int version) {
        return negotiator
                .whenSupported(version)
                .thenRunAsync(() -> {}, task -> runtime.workers().execute("propose", task));
    }

    private boolean isCaughtUpLeader() {
        return raftState.isLeader() && state.applied().term() == raftState.term();
    }

    /** Applies the removals before any component can contact a former peer or the witness. */
    private void forceNewCluster(IdentityStore flagStore, EtcdApplySettings settings) {
        ForceNewCluster.appendRemovals(flagStore, log, state);
        writer.setEtcdSettings(settings);
        LogReplayer.replay(log, writer, _ -> true);
        // This member may be a copy. Without the entries that it shares with its original, neither
        // it nor a later member can take the original's backup history for its own (ADR 39).
        log.reset(state.applied().index(), state.applied().term());
    }

    /** Starts automatic compaction and the periodic corruption checks. */
    PeriodicTasks startPeriodicTasks() {
        return new PeriodicTasks(
                config.settings(),
                config.storage().runningTimeFile(),
                new AutoCompactor.Host(
                        state::revision,
                        raftState::isLeader,
                        revision -> proposer.propose(new Command.Compact(revision, false))),
                quota,
                stateMemory,
                corruptionChecker,
                () -> raftState.leader() != 0,
                raftState::isLeader,
                raftState::isReadReplica,
                shutdown::fail,
                nanoTime,
                runtime.ticker());
    }

    private static MemberRole initialRole(NodeConfig config) {
        int stateMib = Math.clamp(config.memory().stateBytes() >> 20, 1, MemberRole.MAX_STATE_MIB);
        return new MemberRole(config.get(REPLICA), 0, true, false, stateMib, 0);
    }

    /**
     * A member that is out of space helps no quorum, and is no successor. Only the leader knows.
     */
    private OptionalLong activeSince(PeerManager manager, long id) {
        return raftState.isLeader() && roles.isOutOfSpace(id)
                ? OptionalLong.empty()
                : manager.connectedSince(id);
    }

    private List<Member> membersExceptReplicas() {
        return state.membership().members().stream()
                .filter(member -> !roles.isReplica(member.id()))
                .toList();
    }

    private CorruptionChecker createCorruptionChecker(
            PeerHashes peerHashes, V2StoreChecker.PeerV2Hashes v2Hashes) {
        Runnable readBarrier = () -> inbox.readBarrier().join();
        return new CorruptionChecker(
                identity.memberId(),
                new CorruptionChecker.Host(
                        maintenance::hashKv, state.kv()::compactionHashes, readBarrier),
                peerHashes,
                new V2StoreChecker(identity.memberId(), state.v2Store(), v2Hashes, readBarrier),
                corruptMemberId ->
                        proposer.proposeIdempotent(
                                new Command.RaiseAlarm(new Alarm(corruptMemberId, Alarm.CORRUPT))));
    }

    private Lessor createLessor() {
        var timing =
                new Lessor.Timing(
                        config.electionTimeout().toNanos(),
                        config.requestTimeout().toNanos(),
                        config.get(FEATURE_GATES).contains(FeatureGate.LEASE_CHECKPOINT));
        return new Lessor(
                state,
                new Lessor.Host() {
                    @Override
                    public CompletableFuture<Result> propose(
                            Command command, long term, BooleanSupplier isCancelled) {
                        return proposer.propose(command, term, new Requester(isCancelled, null));
                    }

                    @Override
                    public boolean isOutOfSpace() {
                        return diskMonitor.isDiskFull() || raftState.isOutOfSpace();
                    }

                    @Override
                    public CompletableFuture<Void> readBarrier() {
                        return inbox.readBarrier(LEASE_APPLY_TIMEOUT.toNanos());
                    }

                    @Override
                    public CompletableFuture<Void> confirmLeader() {
                        return inbox.confirmLeader();
                    }

                    @Override
                    public long appliedIndex() {
                        return raftState.applied().index();
                    }
                },
                metrics.leases,
                nanoTime,
                timing,
                shutdown::fail);
    }

    private TransportPeerClient createPeerClient(Optional<TransportFactory> transport) {
        Duration timeout = config.requestTimeout();
        PeerClient fallback =
                transport
                        .map(factory ->
                                factory.openClient(
                                        identity.clusterId(), identityGate::identity, timeout))
                        .orElseGet(StandalonePeerClient::new);
        return new TransportPeerClient(
                identity.memberId(),
                fallback,
                roles::servesRequests,
                runtime.random().nextLong(),
                nanoTime,
                timeout,
                config.electionTimeout().dividedBy(2));
    }

    private LeaseForwarder createLeaseForwarder() {
        return new LeaseForwarder(
                lessor,
                new LeaseForwarder.Leadership(
                        raftState::isLeader,
                        () -> reconfigValidator.member(raftState.leader()),
                        inbox::readBarrier),
                peerClient,
                nanoTime,
                config.requestTimeout().toNanos(),
                config.electionTimeout().toNanos());
    }

    private PeerManager createPeerManager(TransportFactory transport) {
        var snapshots =
                new SnapshotTransfers(
                        identity.memberId(),
                        new VersionedSnapshotFormat(transport.etcdSnapshotFormat()),
                        writer::beginInstall,
                        inbox::postFromPeer,
                        shutdown::fail,
                        diskMonitor,
                        raftState::isReplicationPaused,
                        metrics.snapshots,
                        nanoTime);
        var self = new Peer(identity.memberId(), config.peerUrls());
        return new PeerManager(
                state,
                inbox::postFromPeer,
                shutdown,
                new ProtocolGate(state, negotiator),
                identityGate,
                timelines,
                roles,
                peerClient::handle,
                snapshots,
                appendStatistics,
                handler -> transport.open(identity.clusterId(), self, handler));
    }

    private RawNode createRawNode(Bootstrap bootstrap, RaftLogStorage storage) {
        var rawNode =
                new RawNode(
                        new RaftConfig.Builder(identity.memberId())
                                .electionTicks(config.electionTicks())
                                .applied(state.applied().index())
                                .asyncStorageWrites(true)
                                .maxMessageBytes(runtime.limits().maxMessageBytes())
                                .maxCommittedBytesPerReady(config.applyBytes())
                                .maxInflightMessages(runtime.limits().maxInflightMessages())
                                .maxInflightBytes(config.replicationWindowBytes())
                                .checkQuorum(true)
                                .preVote(config.get(PRE_VOTE))
                                .stepDownOnRemoval(true)
                                .logger(new RaftLoggerAdapter())
                                .build(storage, runtime.random()));
        if (!bootstrap.bootstrapPeers().isEmpty()) {
            rawNode.bootstrap(bootstrap.bootstrapPeers());
        }
        return rawNode;
    }

    private ApplyLoop createApplyLoop() {
        var checkpointer =
                new Checkpointer(
                        config,
                        config.applyBytes(),
                        log::sizeOnDisk,
                        nanoTime,
                        metrics.checkpoints,
                        position -> inbox.post(new RaftEvent.Checkpointed(position)),
                        shutdown::fail,
                        diskMonitor);
        var observer =
                new ApplyObserver(
                        metrics,
                        identity,
                        state.membership().clusterVersion().orElse(""),
                        publisher.versionKnown(),
                        versionMonitor::updateIfNeeded,
                        metrics.slowApplyLog(config.settings()),
                        runtime.wallClock());
        var compaction =
                new CompactionScheduler(
                        writer,
                        CompactionThrottle.of(config.settings()),
                        quota,
                        stateMemory,
                        observer,
                        nanoTime);
        SpaceAlarm spaceAlarm = proposer.spaceAlarm();
        var applier =
                new EntryApplier(
                        writer,
                        raftState,
                        pendingProposals,
                        spaceAlarm,
                        observer,
                        subscriber,
                        lessor,
                        authentication,
                        nanoTime);
        return new ApplyLoop(
                writer, applier, checkpointer, compaction, spaceAlarm, inbox, shutdown, runtime);
    }

    private void requestWitnessUpdate() {
        inbox.post(RaftEvent.Signal.WITNESS_UPDATE);
    }

    private WitnessController createWitness(
            WitnessClient client, LogWriter logWriter, MetricRegistry registry) {
        return new WitnessController(
                identity.memberId(),
                config.electionTicks(),
                client,
                timelines,
                new WitnessController.Host(logWriter, inbox),
                runtime.random(),
                registry);
    }

    private RaftLoop createRaftLoop(
            RawNode rawNode, LogWriter logWriter, OutgoingSnapshots snapshots, long initialReadId) {
        var proposals =
                new ProposalQueue(
                        config,
                        pendingProposals,
                        raftState,
                        inbox,
                        new TimeoutClassifier(config, raftState, reconfigValidator)::classify,
                        LeaderConfirmation.revocationDelayNanos(config.electionTimeout().toNanos()),
                        runtime);
        var outbox =
                new PeerOutbox(
                        peers.<PeerSender>map(present -> present).orElse(PeerSender.NONE),
                        snapshots,
                        new ReplicaSnapshots(
                                id -> roles.isReplica(id) || roles.isOutOfSpace(id),
                                config.electionTicks()),
                        new HeartbeatDelayDetector(config.tick(), metrics.lateHeartbeats),
                        nanoTime);
        var reads = new ReadIndexQueue(metrics, initialReadId, nanoTime);
        WitnessHooks hooks = timelines.isInUse() ? timelines : WitnessHooks.NONE;
        if (witness.isPresent()) hooks = witness.get();
        return new RaftLoop(
                inbox,
                rawNode,
                raftState,
                logWriter,
                proposals,
                reads,
                outbox,
                new RaftLoop.ModeControllers(stallDetector, hooks, rollbackFence),
                runtime.limits(),
                new RaftCallbacks(
                        identity.memberId(),
                        config.tick(),
                        state,
                        applyLoop,
                        lessor,
                        versionMonitor,
                        inbox,
                        peers,
                        shutdown,
                        runtime));
    }

    /** Gives the learner promoter access to this member. */
    private final class PromotionHost implements LearnerPromoter.Host {
        @Override
        public long leader() {
            return raftState.leader();
        }

        @Override
        public boolean leaderServesRequests() {
            return roles.servesRequests(raftState.leader());
        }

        @Override
        public CompletableFuture<RaftStatus> raftStatus() {
            return inbox.status();
        }

        @Override
        public CompletableFuture<Result> propose(Command change) {
            return proposer.propose(change);
        }

        @Override
        public CompletableFuture<Void> readBarrier() {
            return inbox.readBarrier();
        }
    }

    /** Exports the shares of the memory budget, and returns the limit of the state share. */
    private static StateMemoryLimit registerMemoryShares(
            NodeConfig config,
            RaftLog log,
            StateStore store,
            StateReader state,
            MetricRegistry registry) {
        MemoryBudget memory = config.memory();
        LongSupplier stateBytes =
                () ->
                        state.storage().memoryBytes()
                                + (config.storage().stateInHeap() ? store.sizeOnDisk() : 0);
        LongSupplier storageBytes =
                () ->
                        log.memoryBytes()
                                + (config.storage().stateInHeap() ? 0 : store.memoryBytes());
        MemoryMetrics.registerShare(registry, "state", memory.stateBytes(), stateBytes::getAsLong);
        MemoryMetrics.registerShare(
                registry, "storage", memory.storageBytes(), storageBytes::getAsLong);
        MemoryMetrics.registerPools(registry, memory);
        memory.trackState(stateBytes);
        return new StateMemoryLimit(memory.stateBytes(), stateBytes);
    }
}
