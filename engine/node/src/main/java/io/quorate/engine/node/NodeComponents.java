package io.quorate.engine.node;

import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.auth.Authentication;
import io.quorate.engine.node.apply.ApplyLoop;
import io.quorate.engine.node.apply.ApplyObserver;
import io.quorate.engine.node.apply.Checkpointer;
import io.quorate.engine.node.apply.CompactionScheduler;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.config.RaftMemory;
import io.quorate.engine.node.lease.LeaderConfirmation;
import io.quorate.engine.node.lease.LeaseForwarder;
import io.quorate.engine.node.lease.LeaseManager;
import io.quorate.engine.node.lease.Lessor;
import io.quorate.engine.node.maintenance.AutoCompactor;
import io.quorate.engine.node.maintenance.BackendQuota;
import io.quorate.engine.node.maintenance.CorruptionChecker;
import io.quorate.engine.node.maintenance.MaintenanceOperations;
import io.quorate.engine.node.maintenance.PeerHashClient;
import io.quorate.engine.node.maintenance.PeerHashes;
import io.quorate.engine.node.maintenance.PeriodicTasks;
import io.quorate.engine.node.maintenance.StateMemoryLimit;
import io.quorate.engine.node.maintenance.V2KeyExpirer;
import io.quorate.engine.node.maintenance.V2StoreChecker;
import io.quorate.engine.node.membership.Bootstrap;
import io.quorate.engine.node.membership.ClusterSettings;
import io.quorate.engine.node.membership.ClusterVersionMonitor;
import io.quorate.engine.node.membership.IdentityGate;
import io.quorate.engine.node.membership.LearnerPromoter;
import io.quorate.engine.node.membership.MemberPublisher;
import io.quorate.engine.node.membership.PeerVersionClient;
import io.quorate.engine.node.membership.ReconfigValidator;
import io.quorate.engine.node.metrics.AppendStatistics;
import io.quorate.engine.node.metrics.MemoryMetrics;
import io.quorate.engine.node.metrics.NodeMetrics;
import io.quorate.engine.node.peer.PeerHttpClient;
import io.quorate.engine.node.peer.TransportFactory;
import io.quorate.engine.node.proposal.Proposer;
import io.quorate.engine.node.proposal.RequestIdGenerator;
import io.quorate.engine.node.proposal.TimeoutClassifier;
import io.quorate.engine.node.protocol.ProtocolNegotiator;
import io.quorate.engine.node.raft.ForwardedProposalBuffer;
import io.quorate.engine.node.raft.HeartbeatDelayDetector;
import io.quorate.engine.node.raft.InboundThrottle;
import io.quorate.engine.node.raft.LeadershipTransfer;
import io.quorate.engine.node.raft.LogCompactor;
import io.quorate.engine.node.raft.LogSubscriber;
import io.quorate.engine.node.raft.PeerSender;
import io.quorate.engine.node.raft.PendingProposals;
import io.quorate.engine.node.raft.ProposalPacer;
import io.quorate.engine.node.raft.ProposalRetries;
import io.quorate.engine.node.raft.RaftEvent;
import io.quorate.engine.node.raft.RaftInbox;
import io.quorate.engine.node.raft.RaftLoggerAdapter;
import io.quorate.engine.node.raft.RaftLoop;
import io.quorate.engine.node.raft.ReadIndexQueue;
import io.quorate.engine.node.raft.StallDetector;
import io.quorate.engine.node.runtime.Mailbox;
import io.quorate.engine.node.runtime.NodeRuntime;
import io.quorate.engine.node.runtime.PendingRequestLimit;
import io.quorate.engine.node.snapshot.OutgoingSnapshots;
import io.quorate.engine.node.snapshot.ReceivedSnapshot;
import io.quorate.engine.node.snapshot.SnapshotFormat;
import io.quorate.engine.node.snapshot.VersionedSnapshotFormat;
import io.quorate.engine.node.storage.DiskSpaceMonitor;
import io.quorate.engine.node.storage.InstrumentedStateStore;
import io.quorate.engine.node.storage.RaftLogStorage;
import io.quorate.engine.raft.RaftConfig;
import io.quorate.engine.raft.RaftStatus;
import io.quorate.engine.raft.RawNode;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.state.HeapGuard;
import io.quorate.engine.state.StateOptions;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.compat.EtcdApplySettings;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * Creates and wires the components of a {@link Node}. It opens the state machine, determines the
 * member's identity ({@link Bootstrap}) and constructs each component from the preceding ones.
 * Afterwards only the transport is running; its messages wait in the mailbox of the Raft loop.
 *
 * <p>The Raft loop is created late because it calls most other components. Those components query
 * the Raft loop through methods of this class, and only after the loops have started.
 *
 * <p>The constructor runs on the thread that starts the member.
 */
final class NodeComponents {
    /** How often the leader checkpoints the remaining TTL of leases. */
    private static final Duration LEASE_CHECKPOINT_INTERVAL = Duration.ofMinutes(5);

    /** How long a lease request waits for this member to apply the committed entries. */
    private static final Duration LEASE_APPLY_TIMEOUT = Duration.ofSeconds(1);

    /** Maximum size of the entries in one append message. */
    private static final long MAX_MESSAGE_BYTES = 1 << 20;

    private static final int MAX_INFLIGHT_MESSAGES = 512;

    /** Staggers the campaigns of an early election: 25 ms apart with the default heartbeat. */
    private static final int EARLY_CAMPAIGNS_PER_TICK = 4;

    // Names for the positional arguments of RaftConfig.
    private static final int HEARTBEAT_TICKS = 1;
    private static final boolean ASYNC_STORAGE_WRITES = true;
    private static final long NO_LIMIT = 0;
    private static final boolean CHECK_QUORUM = true;
    private static final boolean DISABLE_PROPOSAL_FORWARDING = false;
    private static final boolean STEP_DOWN_ON_REMOVAL = true;

    final RaftLog log;
    final StateStore store;
    final StateReader state;
    final LogIdentity identity;
    final IdentityGate identityGate;
    final List<Member> initialPeers;
    final NodeMetrics metrics;
    final ShutdownCoordinator shutdown;
    final DiskSpaceMonitor diskMonitor;
    final RaftInbox inbox;
    final PendingRequestLimit readLimit;
    final PendingRequestLimit renewalLimit;
    final Proposer proposer;
    final MaintenanceOperations maintenance;
    final MemberPublisher publisher;
    final ProtocolNegotiator negotiator;
    final ClusterVersionMonitor versionMonitor;
    final V2KeyExpirer v2Expirer;
    final Lessor lessor;
    final LeaseManager leases;
    final Authentication authentication;
    final Optional<PeerManager> peers;
    final AppendStatistics appendStatistics;
    final ReconfigValidator reconfigValidator;
    final LearnerPromoter promoter;
    final LeadershipTransfer leadershipTransfer;
    final ApplyLoop applyLoop;
    final StallDetector stallDetector;
    final RaftLoop raftLoop;
    final PeerHttpClient peerClient;

    /** A separate connection pool, so that slow requests cannot delay lease renewals. */
    final PeerHttpClient renewalClient;

    private final StateWriter writer;
    private final NodeConfig config;
    private final RaftMemory memory;
    private final NodeRuntime runtime;
    private final LogSubscriber subscriber;
    private final LongSupplier nanoTime;
    private final Mailbox<RaftEvent> raftMailbox = new Mailbox<>();
    private final PendingProposals pendingProposals;
    private final BackendQuota quota;
    private final StateMemoryLimit stateMemory;
    private final CorruptionChecker corruptionChecker;
    private final TimeoutClassifier timeoutClassifier;

    /**
     * Creates all components.
     *
     * @param halt stops the components after a fatal error
     * @throws RuntimeException as {@link Node#start} does; the caller must then close the log and
     *     the store
     */
    NodeComponents(
            NodeConfig config,
            ClusterSettings clusterSettings,
            RaftLog log,
            StateStore store,
            MetricRegistry registry,
            NodeListener listener,
            NodeRuntime runtime,
            Runnable halt) {
        this.config = config;
        this.memory = RaftMemory.of(config);
        this.runtime = runtime;
        this.subscriber = listener.logSubscriber();
        this.nanoTime = runtime.nanoTime();
        this.metrics = new NodeMetrics(registry);
        this.log = log;
        this.store = new InstrumentedStateStore(store, metrics, nanoTime);
        this.writer =
                StateWriter.open(
                        this.store,
                        StateOptions.DEFAULT.with(config.memory()),
                        task -> runtime.workers().execute("watch-dispatch", task));
        this.state = writer.reader();

        // Identity and initial state.
        var etcdApplySettings =
                new EtcdApplySettings(config.minLeaseTtl(), clusterSettings.maxLearners());

        var bootstrap = Bootstrap.of(config, clusterSettings, log, state);
        writer.setEtcdSettings(etcdApplySettings);
        this.identity = bootstrap.identity();
        this.identityGate = new IdentityGate(config, clusterSettings, log, state, runtime);
        this.initialPeers = bootstrap.initialPeers();
        long memberId = identity.memberId();
        Duration timeout = config.requestTimeout();

        // Shutdown handling and the inputs of the Raft loop.
        this.shutdown = new ShutdownCoordinator(memberId, config.tick(), listener, halt);
        var inboundThrottle = new InboundThrottle(memory, config.electionTimeout().dividedBy(4));
        this.readLimit = new PendingRequestLimit(memory.reads());
        this.renewalLimit = new PendingRequestLimit(memory.renewals());
        this.inbox =
                new RaftInbox(
                        raftMailbox,
                        inboundThrottle,
                        nanoTime,
                        timeout.toNanos(),
                        shutdown::isStopping);
        var requestIds = new RequestIdGenerator(memberId, runtime.wallClock().millis());
        this.quota =
                new BackendQuota(
                        config.maintenance(),
                        state.storage()::quotaBytes,
                        state.kv()::hasCompactedHistory);
        this.stateMemory = registerMemoryShares(config, log, store, state, registry);
        this.diskMonitor =
                new DiskSpaceMonitor(memberId, state::alarms, this::raiseAlarm, this::retryCommit);
        this.pendingProposals = new PendingProposals(metrics);
        this.proposer =
                new Proposer(
                        memberId,
                        config,
                        memory,
                        state,
                        quota,
                        stateMemory,
                        diskMonitor,
                        requestIds,
                        this::applyBacklog,
                        inbox::readBarrier,
                        pendingProposals,
                        raftMailbox::post,
                        metrics,
                        nanoTime,
                        shutdown::isStopping);

        // Maintenance. A member that fails the initial corruption check serves no requests.
        this.maintenance = new MaintenanceOperations(state, registry, nanoTime, shutdown::fail);
        this.peerClient =
                new PeerHttpClient(
                        timeout,
                        clusterSettings
                                .transportFactory()
                                .flatMap(TransportFactory::sslSocketFactory));
        this.renewalClient =
                new PeerHttpClient(
                        timeout,
                        clusterSettings
                                .transportFactory()
                                .flatMap(TransportFactory::sslSocketFactory));
        var hashClient =
                new PeerHashClient(
                        identity, identityGate::identity, state.membership()::members, peerClient);
        boolean standalone = clusterSettings.transportFactory().isEmpty();
        this.corruptionChecker =
                createCorruptionChecker(
                        standalone ? PeerHashes.NONE : hashClient,
                        standalone ? V2StoreChecker.PeerV2Hashes.NONE : hashClient::fetchV2Hashes);
        if (config.maintenance().corruptCheck().compactionPeriod().isPositive()) {
            writer.requireCompactionHashes();
        }
        if (config.maintenance().corruptCheck().initial()) {
            corruptionChecker.initialCheck();
        }

        // Publication, cluster version, leases and authentication.
        this.publisher =
                new MemberPublisher(
                        identity, config, timeout, this::publishAttributes, shutdown::isStopping);
        var versionClient =
                new PeerVersionClient(memberId, state.membership()::members, peerClient);
        boolean requestsEtcdProtocol =
                clusterSettings
                        .transportFactory()
                        .filter(TransportFactory::supportsEtcdPeers)
                        .isPresent();
        this.negotiator =
                new ProtocolNegotiator(
                        memberId,
                        requestsEtcdProtocol ? ClusterProtocol.ETCD : ClusterProtocol.LATEST,
                        config.electionTicks(),
                        state);
        this.versionMonitor =
                new ClusterVersionMonitor(
                        state,
                        () -> isLeader() && state.applied().term() == term(),
                        shutdown::isStopping,
                        command -> proposer.propose(command, term()),
                        negotiator::nextVersion,
                        () ->
                                CompletableFuture.supplyAsync(
                                        versionClient::fetchLowestVersion,
                                        task ->
                                                runtime.workers()
                                                        .execute("member-versions", task)));
        this.v2Expirer =
                new V2KeyExpirer(
                        state.v2Store(),
                        this::isLeader,
                        runtime.wallClock(),
                        command -> proposer.propose(command, term()));
        this.lessor = createLessor();
        this.authentication =
                new Authentication(
                        state,
                        config.tokens(),
                        config.memory().auxiliaryBytes(),
                        nanoTime,
                        runtime.wallClock(),
                        timeout,
                        inbox::readBarrier);

        // Raft, the peers, and the Raft and apply loops.
        var snapshots =
                new OutgoingSnapshots(
                        state.storage()::view,
                        new VersionedSnapshotFormat(
                                clusterSettings
                                        .transportFactory()
                                        .map(TransportFactory::etcdSnapshotFormat)
                                        .orElse(SnapshotFormat.NATIVE)));
        var storage =
                new RaftLogStorage(
                        log,
                        metrics.logBytesWritten::add,
                        memory.logBuffer().capacityBytes(),
                        state.applied().index(),
                        bootstrap.conf(),
                        snapshots,
                        () -> state.protocol().sinceIndex());
        RawNode rawNode = createRawNode(bootstrap, storage);
        this.peers = clusterSettings.transportFactory().map(this::createPeerManager);
        this.appendStatistics =
                peers.map(PeerManager::appendStatistics)
                        .orElseGet(() -> new AppendStatistics(nanoTime));
        this.reconfigValidator =
                new ReconfigValidator(
                        clusterSettings,
                        memberId,
                        state,
                        peers.map(present -> present::connectedSince),
                        nanoTime);
        this.applyLoop = createApplyLoop();
        this.stallDetector =
                new StallDetector(
                        config,
                        () -> applyLoop.pollProgress() || maintenance.isDefragmenting(),
                        diskMonitor::isDiskFull,
                        nanoTime.getAsLong());
        this.raftLoop = createRaftLoop(rawNode, bootstrap, storage, snapshots, requestIds.next());
        this.timeoutClassifier = new TimeoutClassifier(config, raftLoop, reconfigValidator);

        // Operations that need more than one proposal.
        this.leadershipTransfer =
                new LeadershipTransfer(
                        memberId, timeout, reconfigValidator, raftLoop, inbox, nanoTime);
        this.promoter =
                new LearnerPromoter(
                        memberId,
                        new PromotionHost(),
                        reconfigValidator,
                        peerClient,
                        state,
                        metrics::recordPromotionFailure);
        this.leases =
                new LeaseManager(
                        config,
                        state,
                        requestIds::next,
                        proposer::propose,
                        lessor,
                        peers.map(present -> createLeaseForwarder()),
                        this::isLeader,
                        nanoTime);
    }

    /**
     * Publishes the member's attributes. This is also the first sync point for auth tokens, so a
     * member that serves clients accepts new tokens.
     */
    private CompletableFuture<Result> publishAttributes(Command attributes) {
        return authentication.runAndRecordSyncPoint(() -> proposer.proposeIdempotent(attributes));
    }

    private boolean isLeader() {
        return raftLoop.view().isLeader();
    }

    private long leader() {
        return raftLoop.view().leader();
    }

    private long term() {
        return raftLoop.view().term();
    }

    private CompletableFuture<?> raiseAlarm(Alarm alarm) {
        return proposer.proposeIdempotent(new Command.RaiseAlarm(alarm));
    }

    private void checkStateMemory() {
        if (stateMemory.update(applyBacklog() <= 0, state.kv().hasCompactedHistory())) {
            var _ = proposer.raiseMemoryAlarm();
        }
        // The alarm cannot stop entries that members with more memory have already committed.
        if (state.storage().memoryBytes() > 2 * config.memory().stateBytes()) HeapGuard.check();
    }

    private void retryCommit() {
        applyLoop.retryCommit();
    }

    /** Returns the number of entries that are committed but not yet applied. */
    private long applyBacklog() {
        return raftLoop.view().commit() - applyLoop.applied().index();
    }

    /** Ends all watches and discards uncommitted changes. The apply loop must have stopped. */
    void closeState() {
        writer.close();
    }

    /** Starts automatic compaction and the periodic corruption checks. */
    PeriodicTasks startPeriodicTasks() {
        return new PeriodicTasks(
                config.maintenance(),
                new AutoCompactor.Host(
                        state::revision,
                        this::isLeader,
                        revision -> proposer.propose(new Command.Compact(revision, false))),
                corruptionChecker,
                this::isLeader,
                nanoTime,
                runtime.ticker());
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
                        config.leaseCheckpoint() ? LEASE_CHECKPOINT_INTERVAL.toNanos() : 0);
        return new Lessor(
                state,
                new Lessor.Host() {
                    @Override
                    public CompletableFuture<Result> propose(Command command, long term) {
                        return proposer.propose(command, term);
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
                        return applyLoop.applied().index();
                    }
                },
                metrics.leases,
                nanoTime,
                timing,
                shutdown::fail);
    }

    private LeaseForwarder createLeaseForwarder() {
        return new LeaseForwarder(
                lessor,
                new LeaseForwarder.Leadership(
                        this::isLeader,
                        () -> reconfigValidator.member(leader()),
                        inbox::readBarrier),
                renewalClient,
                peerClient,
                runtime.workers(),
                nanoTime,
                config.requestTimeout().toNanos(),
                config.electionTimeout().toNanos());
    }

    private PeerManager createPeerManager(TransportFactory transportFactory) {
        return new PeerManager(
                identity,
                config.peerUrls(),
                state,
                writer::beginInstall,
                inbox::postFromPeer,
                shutdown::onRemoved,
                shutdown::fail,
                negotiator,
                identityGate,
                diskMonitor,
                metrics.snapshots,
                nanoTime,
                transportFactory);
    }

    private RawNode createRawNode(Bootstrap bootstrap, RaftLogStorage storage) {
        var rawNode =
                new RawNode(
                        new RaftConfig(
                                identity.memberId(),
                                config.electionTicks(),
                                HEARTBEAT_TICKS,
                                storage,
                                state.applied().index(),
                                ASYNC_STORAGE_WRITES,
                                MAX_MESSAGE_BYTES,
                                memory.applyBytes(),
                                NO_LIMIT,
                                MAX_INFLIGHT_MESSAGES,
                                memory.inflightBytes(),
                                CHECK_QUORUM,
                                config.preVote(),
                                DISABLE_PROPOSAL_FORWARDING,
                                STEP_DOWN_ON_REMOVAL,
                                runtime.random(),
                                new RaftLoggerAdapter()));
        if (!bootstrap.bootstrapPeers().isEmpty()) {
            rawNode.bootstrap(bootstrap.bootstrapPeers());
        }
        return rawNode;
    }

    private ApplyLoop createApplyLoop() {
        var checkpointer =
                new Checkpointer(
                        config,
                        log::sizeOnDisk,
                        nanoTime,
                        metrics.checkpoints,
                        position -> raftMailbox.post(new RaftEvent.Checkpointed(position)),
                        shutdown::fail,
                        diskMonitor);
        var observer =
                new ApplyObserver(
                        metrics,
                        identity,
                        state.membership().clusterVersion().orElse(""),
                        publisher.versionKnown(),
                        versionMonitor::updateIfNeeded,
                        config.maintenance().slowApplyThreshold(),
                        runtime.wallClock());
        return new ApplyLoop(
                writer,
                pendingProposals,
                checkpointer,
                observer,
                subscriber,
                quota,
                proposer::raiseQuotaAlarm,
                this::checkStateMemory,
                new CompactionScheduler(
                        writer,
                        config.maintenance().compactionThrottle(),
                        quota,
                        stateMemory,
                        observer,
                        metrics.ranges::value,
                        nanoTime),
                memory.applyBytes(),
                lessor,
                authentication,
                nanoTime,
                runtime.workers(),
                raftMailbox::post,
                shutdown::fail,
                shutdown::hasFailed,
                diskMonitor);
    }

    private RaftLoop createRaftLoop(
            RawNode rawNode,
            Bootstrap bootstrap,
            RaftLogStorage storage,
            OutgoingSnapshots snapshots,
            long initialReadId) {
        return new RaftLoop(
                raftMailbox,
                identity.memberId(),
                rawNode,
                bootstrap.conf(),
                state.applied(),
                storage,
                memory,
                diskMonitor,
                new LogCompactor(config, subscriber),
                new ReadIndexQueue(metrics, initialReadId),
                pendingProposals,
                new ForwardedProposalBuffer(
                        config.electionTicks(), memory.logBuffer().capacityBytes()),
                new ProposalPacer(
                        memory.logBuffer(),
                        nanoTime,
                        runtime.workers(),
                        () -> raftMailbox.post(RaftEvent.Signal.PROPOSALS_DUE)),
                new ProposalRetries(config.electionTicks()),
                metrics,
                snapshots,
                peers.<PeerSender>map(present -> present).orElse(PeerSender.NONE),
                new HeartbeatDelayDetector(config.tick(), metrics.lateHeartbeats),
                stallDetector,
                nanoTime,
                new RaftCallbacks());
    }

    /** Gives the learner promoter access to this member. */
    private final class PromotionHost implements LearnerPromoter.Host {
        @Override
        public long leader() {
            return NodeComponents.this.leader();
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

    /** Forwards the output of the Raft loop to the other components. */
    private final class RaftCallbacks implements RaftLoop.Callbacks {
        @Override
        public void apply(List<Entry> entries, List<Message> responses) {
            applyLoop.apply(entries, responses);
        }

        @Override
        public long appliedIndex() {
            return applyLoop.applied().index();
        }

        @Override
        public void install(ReceivedSnapshot snapshot) {
            applyLoop.install(snapshot);
        }

        @Override
        public void onLeaderReady(long term) {
            lessor.promote(term);
            versionMonitor.updateIfNeeded();
        }

        @Override
        public void onLeadershipLost() {
            lessor.demote();
        }

        @Override
        public void onLeaderAppend(List<Entry> entries) {
            lessor.onAppended(entries);
        }

        @Override
        public long revocationDelayNanos() {
            return LeaderConfirmation.revocationDelayNanos(config.electionTimeout().toNanos());
        }

        @Override
        public void scheduleEarlyCampaign(int rank) {
            Runnable campaign = () -> raftMailbox.post(RaftEvent.Signal.CAMPAIGN_EARLY);
            long delayNanos = rank * config.tick().toNanos() / EARLY_CAMPAIGNS_PER_TICK;
            if (rank == 0) campaign.run();
            else runtime.workers().executeAfter(delayNanos, "early-campaign", campaign);
        }

        @Override
        public void onMembershipChanged() {
            peers.ifPresent(present -> present.updatePeers(state.membership().members()));
            if (state.membership().isRemoved(identity.memberId())) {
                shutdown.onRemoved();
            }
        }

        @Override
        public EtcdError timeoutError(long deadline) {
            return timeoutClassifier.classify(deadline);
        }

        @Override
        public void onFailure(Throwable cause) {
            shutdown.fail(cause);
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
                                + (config.stateInHeap() ? store.sizeOnDisk() : 0);
        LongSupplier storageBytes =
                () -> log.memoryBytes() + (config.stateInHeap() ? 0 : store.memoryBytes());
        MemoryMetrics.registerShare(registry, "state", memory.stateBytes(), stateBytes::getAsLong);
        MemoryMetrics.registerShare(
                registry, "storage", memory.storageBytes(), storageBytes::getAsLong);
        MemoryMetrics.registerPools(registry, memory);
        memory.trackState(stateBytes);
        return new StateMemoryLimit(memory.stateBytes(), stateBytes);
    }
}
