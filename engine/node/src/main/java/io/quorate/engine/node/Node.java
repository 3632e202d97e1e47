package io.quorate.engine.node;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.LogFields;
import io.quorate.api.http.client.Request;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.auth.Authentication;
import io.quorate.engine.node.apply.ApplyLoop;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.node.lease.LeaseTimeToLive;
import io.quorate.engine.node.maintenance.PeriodicTasks;
import io.quorate.engine.node.membership.ClusterSettings;
import io.quorate.engine.node.metrics.AppendStatistics;
import io.quorate.engine.node.raft.ElectionTickAdvance;
import io.quorate.engine.node.raft.RaftEvent;
import io.quorate.engine.node.raft.RaftLoop;
import io.quorate.engine.node.raft.RaftStatusJson;
import io.quorate.engine.node.runtime.NodeRuntime;
import io.quorate.engine.node.runtime.Ticker;
import io.quorate.engine.node.runtime.Workers;
import io.quorate.engine.raft.RaftStatus;
import io.quorate.engine.state.StateMachine;
import io.quorate.engine.state.StoreHash;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.mvcc.KvHash;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * One replica: raft over a log, and the state that follows from it. Two loops do the work, raft's
 * ({@link RaftLoop}) and that of apply ({@link ApplyLoop}); see the README of this module for how a
 * write and a read go through them, and for what happens on each failure.
 *
 * <p>All methods are safe for any thread, and may take a turn of raft's loop in it. Futures are
 * completed by the loops, so what depends on them must be short or run elsewhere ({@code
 * thenRunAsync}, or a virtual thread that joins).
 */
public final class Node implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.node");

    private final NodeConfig config;
    private final ClusterSettings cluster;
    private final NodeRuntime runtime;
    private final NodeComponents components;
    private final Ticker.Handle ticks;
    private final PeriodicTasks periodicTasks;
    private final AtomicBoolean closed = new AtomicBoolean();
    private volatile boolean transferLeadershipOnClose = true;
    // Born by run(), before anybody has the node.
    private Workers.Worker applyWorker;
    private Workers.Worker raftWorker;
    private Workers.Worker lessorWorker;
    private Optional<ElectionTickAdvance> tickAdvance = Optional.empty();

    /**
     * Recovers, bootstraps or replays; returns when the replica runs, which for a cluster of one is
     * before its election. Log and store belong to the node from now on: {@link #close} closes
     * them, and so does a start that fails.
     *
     * @throws StorageException when log and state cannot be used; the message names the next step
     * @throws IllegalArgumentException when the configuration does not fit the data, or itself
     */
    public static Node start(
            NodeConfig config,
            RaftLog log,
            StateStore store,
            MetricRegistry metrics,
            NodeListener listener) {
        return start(config, ClusterSettings.STANDALONE, log, store, metrics, listener);
    }

    /**
     * As above, for a member of a cluster of several.
     *
     * @throws io.quorate.spi.transport.TransportException when a peer address cannot be bound
     */
    public static Node start(
            NodeConfig config,
            ClusterSettings cluster,
            RaftLog log,
            StateStore store,
            MetricRegistry metrics,
            NodeListener listener) {
        return start(config, cluster, log, store, metrics, listener, NodeRuntime.system());
    }

    /** As above, with clocks and threads by choice. */
    public static Node start(
            NodeConfig config,
            ClusterSettings cluster,
            RaftLog log,
            StateStore store,
            MetricRegistry metrics,
            NodeListener listener,
            NodeRuntime runtime) {
        try (var onFailure = new CloseGuard(log, store)) {
            Node node = new Node(config, cluster, log, store, metrics, listener, runtime);
            onFailure.release();
            node.run();
            return node;
        }
    }

    private Node(
            NodeConfig config,
            ClusterSettings cluster,
            RaftLog log,
            StateStore store,
            MetricRegistry registry,
            NodeListener listener,
            NodeRuntime runtime) {
        this.config = config;
        this.cluster = cluster;
        this.runtime = runtime;
        this.components =
                new NodeComponents(
                        config, cluster, log, store, registry, listener, runtime, this::halt);
        components.metrics.observe(this);
        this.ticks = runtime.ticker().start(config.tick(), this::tick);
        this.periodicTasks = components.startPeriodicTasks();
    }

    private void tick() {
        components.raft.tick();
        components.peers.ifPresent(PeerManager::tick);
        components.leases.tick();
        components.v2Expirer.tick();
        components.authentication.tick();
        components.publisher.tick();
        components.versionMonitor.tick();
        components.disk.tick();
        components.shutdown.tick();
    }

    private void run() {
        String clusterVersion = clusterVersion();
        LOG.log(
                INFO,
                "starting etcd server",
                LogFields.of(
                        "local-member-id",
                        memberHex(),
                        "local-server-version",
                        ServerVersion.ETCD,
                        "cluster-id",
                        Long.toHexString(components.identity.clusterId()),
                        "cluster-version",
                        clusterVersion.isEmpty()
                                ? "to_be_decided"
                                : ServerVersion.majorMinor(clusterVersion)));
        List<Member> members = components.initialPeers;
        // Before the loops run, or this would overwrite what they have applied meanwhile.
        components.peers.ifPresent(peers -> peers.update(members));
        Workers workers = runtime.workers();
        applyWorker = workers.start("apply-" + memberHex(), components.apply);
        raftWorker = workers.start("raft-" + memberHex(), components.raft);
        lessorWorker = workers.start("lessor-" + memberHex(), components.lessor);
        if (components.state.isRemovedMember(components.identity.memberId())) {
            components.shutdown.onRemoved();
        } else {
            components.publisher.publish();
            // A state that was never flushed lists no members yet.
            tickAdvance =
                    members.size() != 1
                            ? components.peers.flatMap(this::startTickAdvance)
                            : Optional.empty();
        }
    }

    private Optional<ElectionTickAdvance> startTickAdvance(PeerManager peers) {
        if (!cluster.electionTickAdvance()) {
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
                        peers::activeCount,
                        components.raft::advanceTicks,
                        runtime.nanoTime(),
                        runtime.ticker()));
    }

    /**
     * Proposes a command to the cluster. The future completes with its result after the local
     * apply, or with an {@link io.quorate.engine.state.model.EtcdException}: what apply refused it
     * with; NO_SPACE (SE-46), after the alarm is raised; TOO_MANY_REQUESTS (SE-26) and
     * REQUEST_TOO_LARGE (SE-40), of which nothing was proposed; TIMEOUT (SE-23) and STOPPED, after
     * which it may still be applied, at most once. Membership changes are not checked here; see
     * {@link #reconfigure}.
     *
     * @param caller on whose behalf; its right to it is checked when it is applied
     */
    public CompletableFuture<Result> propose(Command command, Caller caller) {
        return components.proposer.propose(command, caller);
    }

    /**
     * As {@link #propose(Command, Caller)} on behalf of nobody, which suffices while auth is off.
     */
    public CompletableFuture<Result> propose(Command command) {
        return components.proposer.propose(command);
    }

    /**
     * As {@link #propose(Command, Caller)}, while this member leads this term; else NOT_LEADER. On
     * behalf of the server itself, which may end every lease.
     */
    CompletableFuture<Result> propose(Command command, long term) {
        return components.proposer.propose(command, term);
    }

    /**
     * Proposes a membership change after the checks that protect the quorum (RC-01..RC-07). The
     * future fails with what they say, else ends as that of {@link #propose}. A promotion needs the
     * leader, which alone knows how far the learner is: any other member asks it (CL-10), and fails
     * with NO_LEADER when it knows none and with TIMEOUT when that one cannot be asked.
     *
     * @param change a MemberAdd, MemberRemove, MemberUpdate or MemberPromote
     */
    public CompletableFuture<Result> reconfigure(Command change) {
        return reconfigure(change, "");
    }

    /**
     * As {@link #reconfigure(Command)}.
     *
     * @param token that the caller has shown, for a leader elsewhere, which looks at it itself;
     *     empty for none
     */
    public CompletableFuture<Result> reconfigure(Command change, String token) {
        return change instanceof Command.MemberPromote learner
                ? components.promoter.promote(learner, token)
                : components
                        .reconfigValidator
                        .check(change, components.inbox::status)
                        .thenCompose(validated -> propose(change));
    }

    /**
     * Checks whether a learner may be promoted, and changes nothing. Fails with NOT_LEADER,
     * MEMBER_NOT_FOUND, LEARNER_NOT_READY, NOT_ENOUGH_STARTED or STOPPED.
     */
    public CompletableFuture<Void> checkPromotion(long learner) {
        return components.promoter.check(new Command.MemberPromote(learner));
    }

    /**
     * Makes another member the leader. Completes when this member sees it lead, or fails with
     * NOT_LEADER, BAD_LEADER_TRANSFEREE, TIMEOUT_LEADER_TRANSFER or STOPPED.
     *
     * @param target a voting member
     */
    public CompletableFuture<Void> moveLeader(long target) {
        return components.leadershipTransfer.transferTo(target);
    }

    /**
     * A picture of raft as JSON, to look for faults (HT-14): this member's term, vote, indexes and
     * role, and on a leader how far each member is. Fails with STOPPED.
     */
    public CompletableFuture<String> raftStatusJson() {
        return raftStatus().thenApply(RaftStatusJson::of);
    }

    /** A picture of raft, taken between two turns of its thread. */
    CompletableFuture<RaftStatus> raftStatus() {
        return components.inbox.status();
    }

    /**
     * Completes when the local state is at least as new as every write acknowledged before the call
     * (read index, then local apply), or with an {@link
     * io.quorate.engine.state.model.EtcdException}: TIMEOUT or STOPPED. Concurrent calls share a
     * round.
     */
    public CompletableFuture<Void> readBarrier() {
        return components.inbox.readBarrier();
    }

    /**
     * Grants a lease, as {@link #propose} a command.
     *
     * @param id 0 for one that this member picks (LE-02)
     * @param ttlSeconds raised to {@link #minLeaseTtl} (LE-04)
     * @param caller as for {@link #propose(Command, Caller)}
     */
    public CompletableFuture<Result> grantLease(long id, long ttlSeconds, Caller caller) {
        return components.leases.grant(id, ttlSeconds, caller);
    }

    /** As {@link #grantLease(long, long, Caller)} on behalf of nobody. */
    public CompletableFuture<Result> grantLease(long id, long ttlSeconds) {
        return grantLease(id, ttlSeconds, Caller.ANONYMOUS);
    }

    /** The users of the tokens that callers show. */
    public Authentication authentication() {
        return components.authentication;
    }

    /** The shortest lease, in seconds: one and a half election timeouts (LE-04). */
    public long minLeaseTtl() {
        return config.minLeaseTtl();
    }

    /**
     * Renews a lease; the seconds that it was given, 0 when there is no such lease (LE-07). One
     * that is over is waited for until it is revoked (SE-76). Nothing goes into the log. Ends with
     * an {@link io.quorate.engine.state.model.EtcdException} when no leader answers in time:
     * TIMEOUT, TIMEOUT_WAIT_APPLIED, NO_LEADER or STOPPED. Any member may be asked; it asks the
     * leader (LE-09).
     */
    public CompletableFuture<Long> renewLease(long id) {
        return components.leases.renew(id);
    }

    /**
     * Answers another member that asks this one, as the leader, to renew a lease: the body of POST
     * /leases and of its answer, in etcd's messages. Fails with LEASE_NOT_FOUND; with NOT_LEADER,
     * also when this member ceases to lead meanwhile; as {@link #renewLease}.
     *
     * @throws IllegalArgumentException for bytes that are no such request
     */
    public CompletableFuture<byte[]> handleLeaseRenewal(byte[] request) {
        return components.leases.handleRenewal(request);
    }

    /**
     * Renews the leases of a {@code POST /leases/batch} request from a follower. The future fails
     * with NOT_LEADER if this member is not the leader.
     *
     * @param request up to 4,096 lease IDs, as 64-bit big-endian integers
     * @return for each lease, in the same encoding and order: its TTL in seconds, 0 if it does not
     *     exist, or -1 if the follower should retry
     * @throws IllegalArgumentException if the request is malformed or too large
     */
    public CompletableFuture<byte[]> renewLeaseBatch(byte[] request) {
        return components.leases.renewBatch(request);
    }

    /**
     * As {@link #handleLeaseRenewal}, for POST /leases/internal: how long a lease still lives, and
     * its keys when they are asked for.
     */
    public CompletableFuture<byte[]> handleLeaseTimeToLive(byte[] request) {
        return components.leases.handleTimeToLive(request);
    }

    /**
     * How long a lease still lives, empty when there is none (LE-10); as new as every change
     * acknowledged before the call, and not newer than this member's state afterwards. Ends with an
     * {@link io.quorate.engine.state.model.EtcdException} when no leader answers in time: TIMEOUT,
     * TIMEOUT_WAIT_APPLIED, NO_LEADER, LEADER_CHANGED or STOPPED. Any member may be asked; it asks
     * the leader (LE-11).
     */
    public CompletableFuture<Optional<LeaseTimeToLive>> leaseTimeToLive(long id) {
        return components.leases.timeToLive(id);
    }

    /** Ids of all leases; on the leader those that end first come first (LE-12). */
    public List<Long> leases() {
        return components.leases.ids();
    }

    /** The applied state, to read from. It is not to be changed by anybody but this node. */
    public StateMachine state() {
        return components.state;
    }

    /**
     * The alarms that are raised. A member whose disk is full shows its own NOSPACE at once, though
     * it may have no space yet to raise it for all.
     */
    public List<Alarm> alarms() {
        return components.disk.alarms();
    }

    /**
     * The hash of the keys up to a revision, see {@link StateMachine#hashKv}. Takes as long as
     * reading them.
     */
    public KvHash hashKv(long revision) {
        return components.maintenance.hashKv(revision);
    }

    /** The hash of the whole store, see {@link StateMachine#hash}. */
    public StoreHash hash() {
        return components.maintenance.hash();
    }

    /**
     * Gives the space that compaction freed back to the file system (MA-10). Writes wait meanwhile,
     * reads do not. An error of the storage stops the member.
     */
    public void defragment() {
        components.maintenance.defragment();
    }

    /**
     * Gets a page of another member's peer address, with this member's peer certificate. Blocks.
     *
     * @param path with a slash in front
     * @param timeout for the whole request
     * @throws IOException when there is no answer, or another than 200
     */
    public byte[] getFromPeer(String url, String path, Duration timeout) throws IOException {
        return components.peerClient.send(
                url,
                Request.of("GET", path, timeout)
                        .withHeader("X-Etcd-Cluster-ID", Long.toHexString(clusterId())));
    }

    /** A picture of this replica. */
    public NodeStatus status() {
        RaftLoop.View view = components.raft.view();
        return new NodeStatus(
                components.identity.clusterId(),
                components.identity.memberId(),
                view.leader(),
                view.term(),
                view.commit(),
                appliedIndex(),
                isLearner(),
                components.state.sizeOnDisk(),
                components.state.sizeInUse(),
                clusterVersion(),
                components.state.members());
    }

    /** How long a member waits for a leader before it stands for election itself, at least. */
    public Duration electionTimeout() {
        return config.electionTimeout();
    }

    /** Id of the cluster, unsigned. */
    public long clusterId() {
        return components.identity.clusterId();
    }

    /** Id of this member, unsigned. */
    public long memberId() {
        return components.identity.memberId();
    }

    /** The raft term. */
    public long term() {
        return components.raft.view().term();
    }

    /** Member id of the leader, 0 when there is none. */
    public long leader() {
        return components.raft.view().leader();
    }

    /** How long this member has known its leader; empty before the first. */
    public Optional<Duration> leaderAge() {
        OptionalLong elected = components.raft.leaderChangedAt();
        return elected.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        Duration.ofNanos(runtime.nanoTime().getAsLong() - elected.getAsLong()));
    }

    /** What this member sent to extend the logs of others, and got to extend its own. */
    public AppendStatistics appendStatistics() {
        return components.appendStatistics;
    }

    /** Whether this member is a learner, as far as it knows. */
    public boolean isLearner() {
        return components.raft.view().conf().learners().contains(components.identity.memberId());
    }

    /** Highest log index known to be committed. */
    public long committedIndex() {
        return components.raft.view().commit();
    }

    /** Highest log index whose effects reads see. */
    public long appliedIndex() {
        return components.apply.applied().index();
    }

    /** Proposals of this member that wait for their outcome. */
    public int pendingProposals() {
        return components.proposer.pendingCount();
    }

    /**
     * Completes when this member has published itself to the cluster, which etcd takes as the
     * moment to serve clients, and knows the cluster version; with STOPPED when the member ends
     * before.
     */
    public CompletableFuture<Void> ready() {
        return components.publisher.ready();
    }

    private String clusterVersion() {
        return components.state.clusterVersion().orElse("");
    }

    private String memberHex() {
        return Long.toHexString(components.identity.memberId());
    }

    /**
     * Stops the member because of a failure that was found outside a call, such as one that a
     * backend reports through its environment. The listener hears of the first one only.
     */
    public void fail(Throwable cause) {
        components.shutdown.fail(cause);
    }

    /** Lets {@link #close} name no heir, and wait for none: for a member whose peers stop too. */
    public void skipLeadershipTransfer() {
        transferLeadershipOnClose = false;
    }

    /**
     * The member has failed: nobody waits for an answer any more, and the loops end by themselves.
     */
    private void halt() {
        failPendingRequests();
        components.raft.post(RaftEvent.Signal.STOP);
        components.apply.stop();
    }

    private void failPendingRequests() {
        components.proposer.close();
        components.authentication.close();
        components.publisher.stop();
        components.leases.stop();
        components.renewalClient.close();
        components.peerClient.close();
    }

    /**
     * Orderly stop: proposals and reads in flight fail with STOPPED, what was applied is forced to
     * disk, and log and store are closed. A second call does nothing.
     */
    @Override
    public void close() {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        if (transferLeadershipOnClose
                && !components.shutdown.isStopping()
                && !components.shutdown.isRemoved()) {
            components.leadershipTransfer.transferOnShutdown();
        }
        components.shutdown.begin();
        periodicTasks.close();
        tickAdvance.ifPresent(ElectionTickAdvance::close);
        ticks.close();
        components.peers.ifPresent(PeerManager::close);
        failPendingRequests();
        lessorWorker.join();
        components.raft.stop();
        raftWorker.join();
        // After the raft thread, which hands out the work.
        components.apply.stop();
        applyWorker.join();
        components.state.close();
        try (components.store) {
            components.log.close();
        }
    }

    /** Closes log and store unless told to keep them. */
    private static final class CloseGuard implements AutoCloseable {
        private final RaftLog log;
        private final StateStore store;
        private boolean released;

        private CloseGuard(RaftLog log, StateStore store) {
            this.log = log;
            this.store = store;
        }

        private void release() {
            released = true;
        }

        @Override
        public void close() {
            if (!released) {
                try (store) {
                    log.close();
                }
            }
        }
    }
}
