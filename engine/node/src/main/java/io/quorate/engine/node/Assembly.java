package io.quorate.engine.node;

import io.quorate.engine.metrics.MetricRegistry;
import io.quorate.engine.node.leases.LeaseQuestions;
import io.quorate.engine.node.leases.Leases;
import io.quorate.engine.node.leases.Lessor;
import io.quorate.engine.node.loops.Mailbox;
import io.quorate.engine.node.members.Bootstrap;
import io.quorate.engine.node.members.ClusterVersionAgreement;
import io.quorate.engine.node.members.MemberVersions;
import io.quorate.engine.node.members.PeerRequests;
import io.quorate.engine.node.members.Promotion;
import io.quorate.engine.node.members.Publication;
import io.quorate.engine.node.members.Reconfiguration;
import io.quorate.engine.node.upkeep.AskedHashes;
import io.quorate.engine.node.upkeep.AutoCompactor;
import io.quorate.engine.node.upkeep.Chores;
import io.quorate.engine.node.upkeep.CorruptionChecker;
import io.quorate.engine.node.upkeep.Maintenance;
import io.quorate.engine.node.upkeep.PeerHashes;
import io.quorate.engine.node.upkeep.Quota;
import io.quorate.engine.node.upkeep.TreeCheck;
import io.quorate.engine.node.upkeep.TreeExpiry;
import io.quorate.engine.raft.Entry;
import io.quorate.engine.raft.Message;
import io.quorate.engine.raft.RaftConfig;
import io.quorate.engine.raft.RaftStatus;
import io.quorate.engine.raft.RawNode;
import io.quorate.engine.state.Alarm;
import io.quorate.engine.state.Command;
import io.quorate.engine.state.EtcdError;
import io.quorate.engine.state.EtcdPeers;
import io.quorate.engine.state.Member;
import io.quorate.engine.state.Result;
import io.quorate.engine.state.StateMachine;
import io.quorate.engine.state.StateOptions;
import io.quorate.engine.tokens.Authentication;
import io.quorate.spi.storage.Identity;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * Puts a {@link Node} together: opens the state, finds out the member's identity ({@link
 * Bootstrap}), and makes each part out of those before it. Nothing runs yet afterwards, but for the
 * transport, whose messages wait in the mailbox of the raft loop.
 *
 * <p>The raft loop comes late, for it calls nearly all others. What these want to know of it they
 * ask by a method of this class, and not before the loops run.
 *
 * <p>In the thread that starts the member.
 */
final class Assembly {
    /** How often the leader notes what is left of leases (SE-74). */
    private static final Duration LEASE_CHECKPOINTS = Duration.ofMinutes(5);

    /** How long an answer about a lease waits for this member to apply what is committed. */
    private static final Duration LEASE_APPLY_WAIT = Duration.ofSeconds(1);

    /** What one message to another member carries, at most (RA-05). */
    private static final long MESSAGE_BYTES_MAX = 1 << 20;

    private static final long APPLY_BYTES_MAX = 16 << 20;
    private static final int INFLIGHT_MESSAGES_MAX = 512;

    // What raft is told by position.
    private static final int HEARTBEAT_TICKS = 1;
    private static final boolean ASYNC_STORAGE_WRITES = true;
    private static final long NO_BOUND = 0;
    private static final boolean CHECK_QUORUM = true;
    private static final boolean DISABLE_PROPOSAL_FORWARDING = false;
    private static final boolean STEP_DOWN_ON_REMOVAL = true;

    final RaftLog log;
    final StateStore store;
    final StateMachine state;
    final Identity identity;
    final List<Member> firstPeers;
    final NodeMetrics metrics;
    final Shutdown shutdown;
    final DiskSpace disk;
    final RaftInbox inbox;
    final Proposer proposer;
    final Maintenance maintenance;
    final Publication publication;
    final ClusterVersionAgreement version;
    final TreeExpiry treeExpiry;
    final Lessor lessor;
    final Leases leases;
    final Authentication authentication;
    final Optional<Peers> peers;
    final AppendStatistics appends;
    final Reconfiguration reconfiguration;
    final Promotion promotion;
    final Handover handover;
    final ApplyLoop apply;
    final RaftLoop raft;
    final PeerRequests requests;

    /** A separate connection pool, so that slow requests cannot delay lease renewals. */
    final PeerRequests renewals;

    private final NodeConfig config;
    private final NodeRuntime runtime;
    private final LongSupplier nanoTime;
    private final Mailbox<Event> events = new Mailbox<>();
    private final PendingProposals pending;
    private final Quota quota;
    private final CorruptionChecker checker;
    private final TimeoutCause timeoutCause;

    /**
     * @param halt stops the parts of a member that has failed
     * @throws RuntimeException as {@link Node#start} does; log and store are the caller's then
     */
    Assembly(
            NodeConfig config,
            ClusterSettings cluster,
            RaftLog log,
            StateStore store,
            MetricRegistry registry,
            NodeListener listener,
            NodeRuntime runtime,
            Runnable halt) {
        this.config = config;
        this.runtime = runtime;
        this.nanoTime = runtime.nanoTime();
        this.metrics = new NodeMetrics(registry);
        this.log = log;
        this.store = new MeasuredStore(store, metrics.openViews);
        this.state =
                StateMachine.open(
                        this.store,
                        StateOptions.DEFAULT,
                        task -> runtime.workers().execute("watch-dispatch", task));

        // The identity of this member, and what it begins with.
        var etcdPeers = new EtcdPeers(config.leaseTtlMin(), cluster.maxLearners());
        var rules =
                new RuleChange(
                        log,
                        state,
                        cluster.network().filter(Network::reachesEtcd).map(way -> etcdPeers));
        rules.finishOld();
        var bootstrap = Bootstrap.of(config, cluster, log, state);
        rules.beginNew();
        this.identity = bootstrap.identity();
        this.firstPeers = bootstrap.firstPeers();
        long memberId = identity.memberId();
        Duration timeout = config.requestTimeout();

        // How it ends; and the ways to the raft loop.
        this.shutdown = new Shutdown(memberId, config.tick(), listener, halt);
        this.inbox = new RaftInbox(events, nanoTime, timeout.toNanos(), shutdown::hasBegun);
        var ids = new IdGenerator(memberId, runtime.wallClock().millis());
        this.quota = new Quota(config.upkeep(), state::sizeOnDisk);
        this.disk = new DiskSpace(memberId, state::alarms, this::raise, this::retryCommit);
        this.pending = new PendingProposals(metrics);
        this.proposer =
                new Proposer(
                        memberId,
                        config,
                        state,
                        quota,
                        disk,
                        ids,
                        this::backlog,
                        pending,
                        events::post,
                        metrics,
                        nanoTime,
                        shutdown::hasBegun);

        // What looks after the state. Nobody is served by one that is found corrupt.
        this.maintenance = new Maintenance(state, registry, nanoTime, shutdown::fail);
        this.requests =
                new PeerRequests(timeout, cluster.network().flatMap(Network::secureSockets));
        this.renewals =
                new PeerRequests(timeout, cluster.network().flatMap(Network::secureSockets));
        var asked = new AskedHashes(identity, state::members, requests);
        boolean alone = cluster.network().isEmpty();
        this.checker =
                checker(
                        alone ? PeerHashes.NOBODY : asked,
                        alone ? TreeCheck.Others.NOBODY : asked::trees);
        if (config.upkeep().corruptCheck().initial()) {
            checker.initialCheck();
        }

        // What goes on over time: the member's place in the cluster, leases, tokens.
        this.publication =
                new Publication(identity, config, timeout, this::publish, shutdown::hasBegun);
        var versions = new MemberVersions(memberId, state::members, requests);
        this.version =
                new ClusterVersionAgreement(
                        state,
                        this::leading,
                        shutdown::hasBegun,
                        proposer::propose,
                        () ->
                                CompletableFuture.supplyAsync(
                                        versions::lowest,
                                        task ->
                                                runtime.workers()
                                                        .execute("member-versions", task)));
        this.treeExpiry =
                new TreeExpiry(
                        state.tree(),
                        this::leading,
                        runtime.wallClock(),
                        command -> proposer.propose(command, term()));
        this.lessor = lessor();
        this.authentication =
                new Authentication(
                        state,
                        config.tokens(),
                        nanoTime,
                        runtime.wallClock(),
                        timeout,
                        inbox::linearizablePoint);

        // Raft over the log, the other members, and the two loops.
        var snapshots =
                new OutgoingSnapshots(
                        state::view,
                        cluster.network().map(Network::snapshotFormat).orElse(SnapshotFormat.ROWS));
        var storage =
                new RaftLogStorage(
                        log,
                        metrics.logBytesWritten::add,
                        state.applied().index(),
                        bootstrap.conf(),
                        snapshots);
        RawNode core = core(bootstrap, storage);
        this.peers = cluster.network().map(this::peers);
        this.appends = peers.map(Peers::appends).orElseGet(() -> new AppendStatistics(nanoTime));
        this.reconfiguration =
                new Reconfiguration(
                        cluster, memberId, state, peers.map(way -> way::connectedSince), nanoTime);
        this.apply = applyLoop();
        this.raft = raftLoop(core, bootstrap, storage, snapshots, ids.next());
        this.timeoutCause = new TimeoutCause(config, raft, reconfiguration);

        // What callers ask for that takes more than a proposal.
        this.handover = new Handover(memberId, timeout, reconfiguration, raft, inbox, nanoTime);
        this.promotion =
                new Promotion(
                        memberId,
                        new Promotions(),
                        reconfiguration,
                        requests,
                        state,
                        metrics::promotionFailed);
        this.leases =
                new Leases(
                        config,
                        state,
                        ids::next,
                        proposer::propose,
                        lessor,
                        peers.map(way -> leaseQuestions()),
                        this::leading,
                        nanoTime);
    }

    /** The first sync point for tokens: a member that serves clients accepts new ones. */
    private CompletableFuture<Result> publish(Command attributes) {
        return authentication.sync(() -> proposer.proposeIdempotent(attributes));
    }

    private boolean leading() {
        return raft.view().leading();
    }

    private long leader() {
        return raft.view().leader();
    }

    private long term() {
        return raft.view().term();
    }

    private CompletableFuture<?> raise(Alarm alarm) {
        return proposer.proposeIdempotent(new Command.RaiseAlarm(alarm));
    }

    private void retryCommit() {
        apply.retryCommit();
    }

    /** Entries that are committed and not yet applied. */
    private long backlog() {
        return raft.view().commit() - apply.applied().index();
    }

    /** Begins what a replica does by itself now and then. */
    Chores startChores() {
        return new Chores(
                config.upkeep(),
                new AutoCompactor.Replica(
                        state::revision,
                        this::leading,
                        revision -> proposer.propose(new Command.Compact(revision, false))),
                checker,
                this::leading,
                nanoTime,
                runtime.ticker());
    }

    private CorruptionChecker checker(PeerHashes others, TreeCheck.Others trees) {
        Runnable linearizablePoint = () -> inbox.linearizablePoint().join();
        return new CorruptionChecker(
                identity.memberId(),
                new CorruptionChecker.Replica(
                        maintenance::hashKv, state::compactionHashes, linearizablePoint),
                others,
                new TreeCheck(identity.memberId(), state.tree(), trees, linearizablePoint),
                guilty ->
                        proposer.proposeIdempotent(
                                new Command.RaiseAlarm(new Alarm(guilty, Alarm.CORRUPT))));
    }

    private Lessor lessor() {
        var times =
                new Lessor.Times(
                        config.tick().toNanos(),
                        config.electionTimeout().toNanos(),
                        config.requestTimeout().toNanos(),
                        config.leaseCheckpoint() ? LEASE_CHECKPOINTS.toNanos() : 0);
        return new Lessor(
                state,
                new Lessor.Replica() {
                    @Override
                    public CompletableFuture<Result> propose(Command command, long term) {
                        return proposer.propose(command, term);
                    }

                    @Override
                    public CompletableFuture<Void> caughtUp() {
                        return inbox.linearizablePoint(LEASE_APPLY_WAIT.toNanos());
                    }
                },
                metrics.leases,
                nanoTime,
                times,
                shutdown::fail);
    }

    private LeaseQuestions leaseQuestions() {
        return new LeaseQuestions(
                lessor,
                new LeaseQuestions.Leadership(
                        this::leading,
                        () -> reconfiguration.member(leader()),
                        inbox::linearizablePoint),
                renewals,
                requests,
                runtime.workers(),
                nanoTime,
                config.requestTimeout().toNanos(),
                config.electionTimeout().toNanos());
    }

    private Peers peers(Network network) {
        return new Peers(
                identity,
                config.peerUrls(),
                state,
                inbox::fromPeer,
                shutdown::removed,
                disk,
                metrics.snapshots,
                nanoTime,
                network);
    }

    private RawNode core(Bootstrap bootstrap, RaftLogStorage storage) {
        var core =
                new RawNode(
                        new RaftConfig(
                                identity.memberId(),
                                config.electionTicks(),
                                HEARTBEAT_TICKS,
                                storage,
                                state.applied().index(),
                                ASYNC_STORAGE_WRITES,
                                MESSAGE_BYTES_MAX,
                                APPLY_BYTES_MAX,
                                NO_BOUND,
                                INFLIGHT_MESSAGES_MAX,
                                NO_BOUND,
                                CHECK_QUORUM,
                                config.preVote(),
                                DISABLE_PROPOSAL_FORWARDING,
                                STEP_DOWN_ON_REMOVAL,
                                runtime.random(),
                                new RaftTrace()));
        if (!bootstrap.firstMembers().isEmpty()) {
            core.bootstrap(bootstrap.firstMembers());
        }
        return core;
    }

    private ApplyLoop applyLoop() {
        var checkpointer =
                new Checkpointer(
                        config,
                        log::sizeOnDisk,
                        nanoTime,
                        metrics.checkpoints,
                        at -> events.post(new Event.Checkpointed(at)),
                        shutdown::fail,
                        disk);
        var observer =
                new ApplyObserver(
                        metrics,
                        identity,
                        state.clusterVersion().orElse(""),
                        publication.versionKnown(),
                        version::seek,
                        config.upkeep().slowApply(),
                        runtime.wallClock());
        return new ApplyLoop(
                state,
                pending,
                checkpointer,
                observer,
                quota,
                proposer::raiseQuotaAlarm,
                config.upkeep().compactionPace(),
                lessor,
                authentication,
                nanoTime,
                runtime.workers(),
                events::post,
                shutdown::fail,
                shutdown::hasFailed,
                disk);
    }

    private RaftLoop raftLoop(
            RawNode core,
            Bootstrap bootstrap,
            RaftLogStorage storage,
            OutgoingSnapshots snapshots,
            long firstRound) {
        return new RaftLoop(
                events,
                identity.memberId(),
                core,
                bootstrap.conf(),
                state.applied(),
                storage,
                disk,
                new RaftLoop.LogCutter(config.catchUpEntries(), config.logBytesMax()),
                new ReadIndexQueue(metrics, firstRound),
                pending,
                new HeldProposals(config.electionTicks()),
                new ProposalRetries(config.electionTicks()),
                metrics,
                snapshots,
                peers.<PeerSender>map(way -> way).orElse(PeerSender.NOBODY),
                new HeartbeatPace(config.tick(), metrics.heartbeatsLate),
                nanoTime,
                new Seams());
    }

    /** What a promotion asks of this replica. */
    private final class Promotions implements Promotion.Replica {
        @Override
        public long leader() {
            return Assembly.this.leader();
        }

        @Override
        public CompletableFuture<RaftStatus> raft() {
            return inbox.inspect();
        }

        @Override
        public CompletableFuture<Result> propose(Command change) {
            return proposer.propose(change);
        }

        @Override
        public CompletableFuture<Void> caughtUp() {
            return inbox.linearizablePoint();
        }
    }

    /** What raft's decisions set off in the other parts. */
    private final class Seams implements RaftLoop.Seams {
        @Override
        public void apply(List<Entry> entries, List<Message> responses) {
            apply.apply(entries, responses);
        }

        @Override
        public long applied() {
            return apply.applied().index();
        }

        @Override
        public void install(ArrivedSnapshot snapshot) {
            apply.install(snapshot);
        }

        @Override
        public void leading(long term) {
            lessor.lead(term);
            version.seek();
        }

        @Override
        public void following() {
            lessor.follow();
        }

        @Override
        public void membersChanged() {
            peers.ifPresent(way -> way.keep(state.members()));
            if (state.isRemovedMember(identity.memberId())) {
                shutdown.removed();
            }
        }

        @Override
        public EtcdError timeout(long deadline) {
            return timeoutCause.of(deadline);
        }

        @Override
        public void failed(Throwable cause) {
            shutdown.fail(cause);
        }
    }
}
