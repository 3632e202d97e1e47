package io.quorate.engine.node;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.http.Request;
import io.quorate.api.text.LogFields;
import io.quorate.engine.metrics.MetricRegistry;
import io.quorate.engine.node.upkeep.Chores;
import io.quorate.engine.raft.RaftStatus;
import io.quorate.engine.state.Alarm;
import io.quorate.engine.state.Caller;
import io.quorate.engine.state.Command;
import io.quorate.engine.state.KvHash;
import io.quorate.engine.state.Member;
import io.quorate.engine.state.Result;
import io.quorate.engine.state.StateMachine;
import io.quorate.engine.state.StoreHash;
import io.quorate.engine.tokens.Authentication;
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
    private final Assembly parts;
    private final Ticker.Handle ticks;
    private final Chores chores;
    private final AtomicBoolean closed = new AtomicBoolean();
    private volatile boolean handsOver = true;
    // Born by run(), before anybody has the node.
    private Workers.Worker applyWorker;
    private Workers.Worker raftWorker;
    private Workers.Worker lessorWorker;
    private Optional<HeadStart> headStart = Optional.empty();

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
        return start(config, ClusterSettings.ALONE, log, store, metrics, listener);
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
        try (var onFailure = new Closing(log, store)) {
            Node node = new Node(config, cluster, log, store, metrics, listener, runtime);
            onFailure.keep();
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
        this.parts =
                new Assembly(config, cluster, log, store, registry, listener, runtime, this::halt);
        parts.metrics.observe(this);
        this.ticks = runtime.ticker().start(config.tick(), this::tick);
        this.chores = parts.startChores();
    }

    private void tick() {
        parts.raft.tick();
        parts.peers.ifPresent(Peers::tick);
        parts.leases.tick();
        parts.treeExpiry.tick();
        parts.authentication.tick();
        parts.publication.tick();
        parts.version.tick();
        parts.disk.tick();
        parts.shutdown.tick();
    }

    private void run() {
        String agreed = clusterVersion();
        LOG.log(
                INFO,
                "starting etcd server",
                LogFields.of(
                        "local-member-id",
                        memberHex(),
                        "local-server-version",
                        Version.ETCD,
                        "cluster-id",
                        Long.toHexString(parts.identity.clusterId()),
                        "cluster-version",
                        agreed.isEmpty() ? "to_be_decided" : Version.majorMinor(agreed)));
        List<Member> members = parts.firstPeers;
        // Before the loops run, or this would overwrite what they have applied meanwhile.
        parts.peers.ifPresent(way -> way.keep(members));
        Workers workers = runtime.workers();
        applyWorker = workers.start("apply-" + memberHex(), parts.apply);
        raftWorker = workers.start("raft-" + memberHex(), parts.raft);
        lessorWorker = workers.start("lessor-" + memberHex(), parts.lessor);
        if (parts.state.isRemovedMember(parts.identity.memberId())) {
            parts.shutdown.removed();
        } else {
            parts.publication.begin();
            // A state that was never flushed lists no members yet.
            headStart =
                    members.size() != 1 ? parts.peers.flatMap(this::headStart) : Optional.empty();
        }
    }

    private Optional<HeadStart> headStart(Peers others) {
        if (!cluster.electionTickAdvance()) {
            LOG.log(
                    INFO,
                    "skipping initial election tick advance",
                    LogFields.of("election-ticks", config.electionTicks()));
            return Optional.empty();
        }
        return Optional.of(
                new HeadStart(
                        parts.identity.memberId(),
                        config.electionTicks(),
                        others::active,
                        parts.raft::advance,
                        runtime.nanoTime(),
                        runtime.ticker()));
    }

    /**
     * Proposes a command to the cluster. The future completes with its result after the local
     * apply, or with an {@link io.quorate.engine.state.EtcdException}: what apply refused it with;
     * NO_SPACE (SE-46), after the alarm is raised; TOO_MANY_REQUESTS (SE-26) and REQUEST_TOO_LARGE
     * (SE-40), of which nothing was proposed; TIMEOUT (SE-23) and STOPPED, after which it may still
     * be applied, at most once. Membership changes are not checked here; see {@link #reconfigure}.
     *
     * @param caller on whose behalf; its right to it is checked when it is applied
     */
    public CompletableFuture<Result> propose(Command command, Caller caller) {
        return parts.proposer.propose(command, caller);
    }

    /**
     * As {@link #propose(Command, Caller)} on behalf of nobody, which suffices while auth is off.
     */
    public CompletableFuture<Result> propose(Command command) {
        return parts.proposer.propose(command);
    }

    /**
     * As {@link #propose(Command, Caller)}, while this member leads this term; else NOT_LEADER. On
     * behalf of the server itself, which may end every lease.
     */
    CompletableFuture<Result> propose(Command command, long term) {
        return parts.proposer.propose(command, term);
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
                ? parts.promotion.promote(learner, token)
                : parts.reconfiguration
                        .check(change, parts.inbox::inspect)
                        .thenCompose(checked -> propose(change));
    }

    /**
     * Checks whether a learner may be promoted, and changes nothing. Fails with NOT_LEADER,
     * MEMBER_NOT_FOUND, LEARNER_NOT_READY, NOT_ENOUGH_STARTED or STOPPED.
     */
    public CompletableFuture<Void> checkPromotion(long learner) {
        return parts.promotion.check(new Command.MemberPromote(learner));
    }

    /**
     * Makes another member the leader. Completes when this member sees it lead, or fails with
     * NOT_LEADER, BAD_LEADER_TRANSFEREE, TIMEOUT_LEADER_TRANSFER or STOPPED.
     *
     * @param target a voting member
     */
    public CompletableFuture<Void> moveLeader(long target) {
        return parts.handover.to(target);
    }

    /**
     * A picture of raft as JSON, to look for faults (HT-14): this member's term, vote, indexes and
     * role, and on a leader how far each member is. Fails with STOPPED.
     */
    public CompletableFuture<String> raftStatusJson() {
        return inspect().thenApply(RaftStatusJson::of);
    }

    /** A picture of raft, taken between two turns of its thread. */
    CompletableFuture<RaftStatus> inspect() {
        return parts.inbox.inspect();
    }

    /**
     * Completes when the local state is at least as new as every write acknowledged before the call
     * (read index, then local apply), or with an {@link io.quorate.engine.state.EtcdException}:
     * TIMEOUT or STOPPED. Concurrent calls share a round.
     */
    public CompletableFuture<Void> linearizablePoint() {
        return parts.inbox.linearizablePoint();
    }

    /**
     * Grants a lease, as {@link #propose} a command.
     *
     * @param id 0 for one that this member picks (LE-02)
     * @param ttlSeconds raised to {@link #leaseTtlMin} (LE-04)
     * @param caller as for {@link #propose(Command, Caller)}
     */
    public CompletableFuture<Result> grantLease(long id, long ttlSeconds, Caller caller) {
        return parts.leases.grant(id, ttlSeconds, caller);
    }

    /** As {@link #grantLease(long, long, Caller)} on behalf of nobody. */
    public CompletableFuture<Result> grantLease(long id, long ttlSeconds) {
        return grantLease(id, ttlSeconds, Caller.NOBODY);
    }

    /** The users of the tokens that callers show. */
    public Authentication authentication() {
        return parts.authentication;
    }

    /** The shortest lease, in seconds: one and a half election timeouts (LE-04). */
    public long leaseTtlMin() {
        return config.leaseTtlMin();
    }

    /**
     * Renews a lease; the seconds that it was given, 0 when there is no such lease (LE-07). One
     * that is over is waited for until it is revoked (SE-76). Nothing goes into the log. Ends with
     * an {@link io.quorate.engine.state.EtcdException} when no leader answers in time: TIMEOUT,
     * TIMEOUT_WAIT_APPLIED, NO_LEADER or STOPPED. Any member may be asked; it asks the leader
     * (LE-09).
     */
    public CompletableFuture<Long> renewLease(long id) {
        return parts.leases.renew(id);
    }

    /**
     * Answers another member that asks this one, as the leader, to renew a lease: the body of POST
     * /leases and of its answer, in etcd's messages. Fails with LEASE_NOT_FOUND; with NOT_LEADER,
     * also when this member ceases to lead meanwhile; as {@link #renewLease}.
     *
     * @throws IllegalArgumentException for bytes that are no such request
     */
    public CompletableFuture<byte[]> answerLeaseRenewal(byte[] request) {
        return parts.leases.answerRenewal(request);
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
        return parts.leases.renewBatch(request);
    }

    /**
     * As {@link #answerLeaseRenewal}, for POST /leases/internal: how long a lease still lives, and
     * its keys when they are asked for.
     */
    public CompletableFuture<byte[]> answerLeaseTime(byte[] request) {
        return parts.leases.answerTimeToLive(request);
    }

    /**
     * How long a lease still lives, empty when there is none (LE-10); as new as every change
     * acknowledged before the call, and not newer than this member's state afterwards. Ends with an
     * {@link io.quorate.engine.state.EtcdException} when no leader answers in time: TIMEOUT,
     * TIMEOUT_WAIT_APPLIED, NO_LEADER, LEADER_CHANGED or STOPPED. Any member may be asked; it asks
     * the leader (LE-11).
     */
    public CompletableFuture<Optional<LeaseTime>> leaseTimeToLive(long id) {
        return parts.leases.timeToLive(id);
    }

    /** Ids of all leases; on the leader those that end first come first (LE-12). */
    public List<Long> leases() {
        return parts.leases.ids();
    }

    /** The applied state, to read from. It is not to be changed by anybody but this node. */
    public StateMachine state() {
        return parts.state;
    }

    /**
     * The alarms that are raised. A member whose disk is full shows its own NOSPACE at once, though
     * it may have no space yet to raise it for all.
     */
    public List<Alarm> alarms() {
        return parts.disk.alarms();
    }

    /**
     * The hash of the keys up to a revision, see {@link StateMachine#hashKv}. Takes as long as
     * reading them.
     */
    public KvHash hashKv(long revision) {
        return parts.maintenance.hashKv(revision);
    }

    /** The hash of the whole store, see {@link StateMachine#hash}. */
    public StoreHash hash() {
        return parts.maintenance.hash();
    }

    /**
     * Gives the space that compaction freed back to the file system (MA-10). Writes wait meanwhile,
     * reads do not. An error of the storage stops the member.
     */
    public void defragment() {
        parts.maintenance.defragment();
    }

    /**
     * Gets a page of another member's peer address, with this member's peer certificate. Blocks.
     *
     * @param page with a slash in front
     * @param timeout for the whole request
     * @throws IOException when there is no answer, or another than 200
     */
    public byte[] askPeer(String url, String page, Duration timeout) throws IOException {
        return parts.requests.send(
                url,
                Request.of("GET", page, timeout)
                        .withHeader("X-Etcd-Cluster-ID", Long.toHexString(clusterId())));
    }

    /** A picture of this replica. */
    public NodeStatus status() {
        RaftLoop.View view = parts.raft.view();
        return new NodeStatus(
                parts.identity.clusterId(),
                parts.identity.memberId(),
                view.leader(),
                view.term(),
                view.commit(),
                appliedIndex(),
                isLearner(),
                parts.state.sizeOnDisk(),
                parts.state.sizeInUse(),
                clusterVersion(),
                parts.state.members());
    }

    /** How long a member waits for a leader before it stands for election itself, at least. */
    public Duration electionTimeout() {
        return config.electionTimeout();
    }

    /** Id of the cluster, unsigned. */
    public long clusterId() {
        return parts.identity.clusterId();
    }

    /** Id of this member, unsigned. */
    public long memberId() {
        return parts.identity.memberId();
    }

    /** The raft term. */
    public long term() {
        return parts.raft.view().term();
    }

    /** Member id of the leader, 0 when there is none. */
    public long leader() {
        return parts.raft.view().leader();
    }

    /** How long this member has known its leader; empty before the first. */
    public Optional<Duration> leaderAge() {
        OptionalLong elected = parts.raft.leaderElected();
        return elected.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        Duration.ofNanos(runtime.nanoTime().getAsLong() - elected.getAsLong()));
    }

    /** What this member sent to extend the logs of others, and got to extend its own. */
    public AppendStatistics appends() {
        return parts.appends;
    }

    /** Whether this member is a learner, as far as it knows. */
    public boolean isLearner() {
        return parts.raft.view().conf().learners().contains(parts.identity.memberId());
    }

    /** Highest log index known to be committed. */
    public long committedIndex() {
        return parts.raft.view().commit();
    }

    /** Highest log index whose effects reads see. */
    public long appliedIndex() {
        return parts.apply.applied().index();
    }

    /** Proposals of this member that wait for their outcome. */
    public int pendingProposals() {
        return parts.proposer.pending();
    }

    /**
     * Completes when this member has published itself to the cluster, which etcd takes as the
     * moment to serve clients, and knows the cluster version; with STOPPED when the member ends
     * before.
     */
    public CompletableFuture<Void> ready() {
        return parts.publication.done();
    }

    private String clusterVersion() {
        return parts.state.clusterVersion().orElse("");
    }

    private String memberHex() {
        return Long.toHexString(parts.identity.memberId());
    }

    /**
     * Stops the member because of a failure that was found outside a call, such as one that a
     * backend reports through its environment. The listener hears of the first one only.
     */
    public void fail(Throwable cause) {
        parts.shutdown.fail(cause);
    }

    /** Lets {@link #close} name no heir, and wait for none: for a member whose peers stop too. */
    public void forgoHandover() {
        handsOver = false;
    }

    /**
     * The member has failed: nobody waits for an answer any more, and the loops end by themselves.
     */
    private void halt() {
        releaseCallers();
        parts.raft.post(Event.Signal.STOP);
        parts.apply.stop();
    }

    private void releaseCallers() {
        parts.proposer.close();
        parts.authentication.close();
        parts.publication.stop();
        parts.leases.stop();
        parts.renewals.close();
        parts.requests.close();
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
        if (handsOver && !parts.shutdown.hasBegun() && !parts.shutdown.isByRemoval()) {
            parts.handover.onStop();
        }
        parts.shutdown.begin();
        chores.close();
        headStart.ifPresent(HeadStart::close);
        ticks.close();
        parts.peers.ifPresent(Peers::close);
        releaseCallers();
        lessorWorker.join();
        parts.raft.stop();
        raftWorker.join();
        // After the raft thread, which hands out the work.
        parts.apply.stop();
        applyWorker.join();
        parts.state.close();
        try (parts.store) {
            parts.log.close();
        }
    }

    /** Closes log and store unless told to keep them. */
    private static final class Closing implements AutoCloseable {
        private final RaftLog log;
        private final StateStore store;
        private boolean kept;

        private Closing(RaftLog log, StateStore store) {
            this.log = log;
            this.store = store;
        }

        private void keep() {
            kept = true;
        }

        @Override
        public void close() {
            if (!kept) {
                try (store) {
                    log.close();
                }
            }
        }
    }
}
