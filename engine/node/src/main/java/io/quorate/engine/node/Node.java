package io.quorate.engine.node;

import static io.quorate.engine.node.settings.MemberSettings.INITIAL_ELECTION_TICK_ADVANCE;
import static io.quorate.engine.node.settings.MemberSettings.MAX_REQUEST_BYTES;

import static java.lang.System.Logger.Level.INFO;

import com.google.protobuf.ByteString;

import io.quorate.api.common.CloseStack;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.http.client.Request;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.auth.Authentication;
import io.quorate.engine.node.admission.AdmissionGate;
import io.quorate.engine.node.admission.EtcdMemberDetector;
import io.quorate.engine.node.apply.ApplyLoop;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.node.lease.LeaseTimeToLive;
import io.quorate.engine.node.maintenance.PeerHashClient;
import io.quorate.engine.node.maintenance.PeriodicTasks;
import io.quorate.engine.node.membership.ClusterEnvironment;
import io.quorate.engine.node.metrics.AppendStatistics;
import io.quorate.engine.node.raft.ElectionTickAdvance;
import io.quorate.engine.node.raft.RaftEvent;
import io.quorate.engine.node.raft.RaftLoop;
import io.quorate.engine.node.raft.RaftStatusJson;
import io.quorate.engine.node.raft.ReplicaState;
import io.quorate.engine.node.runtime.NodeRuntime;
import io.quorate.engine.node.runtime.Ticker;
import io.quorate.engine.node.runtime.Workers;
import io.quorate.engine.raft.RaftStatus;
import io.quorate.engine.state.KvReader;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.StorageReader;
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
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * One member of a cluster: Raft over a log, and the state machine to which committed entries are
 * applied. Most of the work is done by the {@link RaftLoop} and the {@link ApplyLoop}. The module's
 * README describes the write path, the read path and failure handling.
 *
 * <p>Thread-safe. Any method may run one iteration of the Raft loop on the calling thread. Futures
 * are completed by the event loops, so dependent stages must be short or run elsewhere (use {@code
 * thenRunAsync}, or join on a virtual thread).
 */
public final class Node implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.node");

    private final NodeConfig config;

    private final NodeRuntime runtime;
    private final NodeComponents components;
    private final AdmissionGate admission;
    private final Ticker.Handle tickHandle;
    private final PeriodicTasks periodicTasks;
    private final AtomicBoolean closed = new AtomicBoolean();
    private volatile boolean transferLeadershipOnClose = true;

    // Assigned by startLoops(), before the node is published.
    @SuppressWarnings("NullAway.Init")
    private Workers.Worker applyWorker;

    @SuppressWarnings("NullAway.Init")
    private Workers.Worker raftWorker;

    @SuppressWarnings("NullAway.Init")
    private Workers.Worker lessorWorker;

    private Optional<ElectionTickAdvance> tickAdvance = Optional.empty();

    /**
     * Starts a standalone member, bootstrapping or recovering it as needed. Returns once the event
     * loops are running, which is before the first election. The node takes ownership of the log
     * and the store: {@link #close} closes them, and so does a failed start.
     *
     * @throws StorageException if the log or the state store is unusable; the message gives the
     *     next step
     * @throws IllegalArgumentException if the configuration is invalid or does not match the data
     */
    public static Node start(
            NodeConfig config,
            RaftLog log,
            StateStore store,
            MetricRegistry metrics,
            NodeListener listener) {
        return start(config, ClusterEnvironment.STANDALONE, log, store, metrics, listener);
    }

    /**
     * Starts a member that may have peers. Otherwise behaves like the standalone variant.
     *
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

    /** Starts a member that may have peers, with the given clocks and threads. */
    public static Node start(
            NodeConfig config,
            ClusterEnvironment cluster,
            RaftLog log,
            StateStore store,
            MetricRegistry metrics,
            NodeListener listener,
            NodeRuntime runtime) {
        Node node;
        try {
            node = new Node(config, cluster, log, store, metrics, listener, runtime);
        } catch (RuntimeException | Error e) {
            var stores = new CloseStack();
            stores.add(store);
            stores.add(log);
            stores.closeAfter(e);
            throw e;
        }
        node.startLoops();
        return node;
    }

    private Node(
            NodeConfig config,
            ClusterEnvironment cluster,
            RaftLog log,
            StateStore store,
            MetricRegistry registry,
            NodeListener listener,
            NodeRuntime runtime) {
        this.config = config;

        this.runtime = runtime;
        this.components =
                new NodeComponents(
                        config, cluster, log, store, registry, listener, runtime, this::halt);
        var etcdMembers =
                new EtcdMemberDetector(
                        memberId(),
                        state(),
                        components.peerClient,
                        task -> runtime.workers().execute("etcd-member-probe", task));
        this.admission =
                new AdmissionGate(
                        state(), etcdMembers, this::readBarrier, components.proposer::propose);
        NodeGauges.register(registry, this);
        components.metrics.reloadStateGauges(memberId(), state());
        this.tickHandle = runtime.ticker().start(config.tick(), this::tick);
        this.periodicTasks = components.startPeriodicTasks();
    }

    private void tick() {
        components.raftLoop.tick();
        components.submitter.tick();
        components.peers.ifPresent(PeerManager::tick);
        components.leases.tick();
        components.v2Expirer.tick();
        components.authentication.tick();
        components.publisher.tick();
        components.negotiator.tick();
        components.versionMonitor.tick();
        admission.tick();
        components.diskMonitor.tick(
                alarm -> components.proposer.proposeIdempotent(new Command.RaiseAlarm(alarm)),
                components.applyLoop::retryCommit);
        components.shutdown.tick();
    }

    private void startLoops() {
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
        Workers workers = runtime.workers();
        applyWorker = workers.start("apply-" + memberIdHex(), components.applyLoop);
        raftWorker = workers.start("raft-" + memberIdHex(), components.raftLoop);
        lessorWorker = workers.start("lessor-" + memberIdHex(), components.lessor);
        if (components.state.membership().isRemoved(components.identity.memberId())) {
            components.shutdown.onRemoved();
        } else {
            components.publisher.publish();
            // A single-member cluster needs no election tick advance. The member list is empty if
            // the state store was never flushed, so that case is treated as a larger cluster.
            tickAdvance =
                    members.size() != 1
                            ? components.peers.flatMap(this::startTickAdvance)
                            : Optional.empty();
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
     * Proposes a command. The future completes with the result after the command is applied
     * locally, or fails with an {@link io.quorate.engine.state.model.EtcdException}:
     *
     * <ul>
     *   <li>the error with which the state machine rejected the command;
     *   <li>NO_SPACE, after the alarm has been raised;
     *   <li>ADMISSION_DENIED, ADMISSION_FAILED, OVERLOADED, TOO_MANY_REQUESTS or REQUEST_TOO_LARGE,
     *       in which case nothing was proposed;
     *   <li>TIMEOUT or STOPPED, in which case the command may still be applied, at most once.
     * </ul>
     *
     * <p>Use {@link #reconfigure} for membership changes; this method skips the quorum checks.
     *
     * @param caller the issuer, whose permissions are checked when the command is applied
     */
    public CompletableFuture<Result> propose(Command command, Caller caller) {
        return admission.propose(command, caller, caller.user());
    }

    /**
     * Proposes a command without credentials, which suffices while authentication is disabled. See
     * {@link #propose(Command, Caller)}.
     */
    public CompletableFuture<Result> propose(Command command) {
        return propose(command, Caller.ANONYMOUS);
    }

    /**
     * Proposes a command with root permissions, so that it may revoke any lease. Fails with
     * NOT_LEADER unless this member is the leader of the given term.
     */
    CompletableFuture<Result> propose(Command command, long term) {
        return components.proposer.propose(command, term);
    }

    /**
     * Checks that a membership change does not endanger the quorum, and proposes it. The future
     * fails with the error of the check, or else completes as for {@link #propose}.
     *
     * <p>Only the leader knows a learner's progress, so other members forward a promotion to it.
     * They fail with NO_LEADER if none is elected in time, and with TIMEOUT if it is unreachable.
     *
     * @param change a MemberAdd, MemberRemove, MemberUpdate or MemberPromote
     */
    public CompletableFuture<Result> reconfigure(Command change) {
        return reconfigure(change, "");
    }

    /**
     * Proposes a membership change like {@link #reconfigure(Command)}.
     *
     * @param token the caller's auth token, which the leader verifies if the request is forwarded;
     *     empty for none
     */
    public CompletableFuture<Result> reconfigure(Command change, String token) {
        return change instanceof Command.MemberPromote promotion
                ? components.promoter.promote(promotion, token)
                : components
                        .reconfigValidator
                        .validate(change, components.inbox::status)
                        .thenCompose(validated -> propose(change));
    }

    /**
     * Checks whether a learner may be promoted, and changes nothing. Fails with NOT_LEADER,
     * MEMBER_NOT_FOUND, LEARNER_NOT_READY, NOT_ENOUGH_STARTED or STOPPED.
     */
    public CompletableFuture<Void> checkPromotion(long learnerId) {
        return components.promoter.checkPromotable(new Command.MemberPromote(learnerId));
    }

    /**
     * Transfers leadership. The future completes when this member sees the target as leader, or
     * fails with NOT_LEADER, BAD_LEADER_TRANSFEREE, TIMEOUT_LEADER_TRANSFER or STOPPED.
     *
     * @param target the ID of a voting member
     */
    public CompletableFuture<Void> moveLeader(long target) {
        return components.leadershipTransfer.transferTo(target);
    }

    /**
     * Returns the Raft status as JSON, for debugging: term, vote, indexes and role, and on the
     * leader the progress of each member. Fails with STOPPED.
     */
    public CompletableFuture<String> raftStatusJson() {
        return raftStatus().thenApply(RaftStatusJson::of);
    }

    /** Returns the Raft status, captured by the Raft loop. */
    CompletableFuture<RaftStatus> raftStatus() {
        return components.inbox.status();
    }

    /**
     * Returns a future that completes when the local state includes every write acknowledged before
     * this call, so that a subsequent local read is linearizable. Concurrent calls share one
     * ReadIndex round. Fails with an {@link io.quorate.engine.state.model.EtcdException}: TIMEOUT,
     * OVERLOADED or STOPPED.
     */
    public CompletableFuture<Void> readBarrier() {
        return components.readLimit.start(components.inbox::readBarrier);
    }

    /**
     * Grants a lease. The future completes as for {@link #propose}.
     *
     * @param id the lease ID, or 0 to generate one
     * @param ttlSeconds the TTL, raised to at least {@link #minLeaseTtl}
     * @param caller the issuer, whose permissions are checked when the grant is applied
     */
    public CompletableFuture<Result> grantLease(long id, long ttlSeconds, Caller caller) {
        return components.leases.grant(id, ttlSeconds, caller);
    }

    /** Returns the command that {@link #grantLease(long, long, Caller)} proposes. */
    public Command.LeaseGrant newLeaseGrant(long id, long ttlSeconds) {
        return components.leases.newGrant(id, ttlSeconds);
    }

    /** Grants a lease without credentials. See {@link #grantLease(long, long, Caller)}. */
    public CompletableFuture<Result> grantLease(long id, long ttlSeconds) {
        return grantLease(id, ttlSeconds, Caller.ANONYMOUS);
    }

    /** Returns the component that submits the writes of clients to admission plugins. */
    public AdmissionGate admission() {
        return admission;
    }

    /** Returns the component that resolves auth tokens to users. */
    public Authentication authentication() {
        return components.authentication;
    }

    /** Returns the minimum lease TTL in seconds, which is 1.5 election timeouts. */
    public long minLeaseTtl() {
        return config.minLeaseTtl();
    }

    /**
     * Renews a lease, normally without writing to the log. A follower forwards the request to the
     * leader. If the lease has expired, the future waits for its revocation. The result reflects
     * every grant and revocation that was visible on any member before the call.
     *
     * @return the TTL in seconds, or 0 if the lease does not exist. Fails with an {@link
     *     io.quorate.engine.state.model.EtcdException} if no leader responds in time: TIMEOUT,
     *     TIMEOUT_WAIT_APPLIED, NO_LEADER or STOPPED
     */
    public CompletableFuture<Long> renewLease(long id) {
        return components.renewalLimit.start(() -> components.leases.renew(id));
    }

    /**
     * Handles a renewal that a follower forwarded to {@code POST /leases}. The request and response
     * bodies are etcd's protobuf messages. The future fails with LEASE_NOT_FOUND, with NOT_LEADER
     * if this member is not the leader or loses leadership, or as for {@link #renewLease}.
     *
     * @throws IllegalArgumentException if the request is malformed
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
    public CompletableFuture<byte[]> handleLeaseRenewalBatch(byte[] request) {
        return components.leases.handleRenewalBatch(request);
    }

    /**
     * Handles a time-to-live query that a follower forwarded to {@code POST /leases/internal}. The
     * response includes the attached keys if requested. Fails like {@link #handleLeaseRenewal}.
     */
    public CompletableFuture<byte[]> handleLeaseTimeToLive(byte[] request) {
        return components.leases.handleTimeToLive(request);
    }

    /**
     * Returns the time to live of a lease, or empty if it does not exist. A follower forwards the
     * request to the leader. The result reflects every change acknowledged before the call, and the
     * local state is at least as recent when the future completes. Fails with an {@link
     * io.quorate.engine.state.model.EtcdException} if no leader responds in time: TIMEOUT,
     * TIMEOUT_WAIT_APPLIED, NO_LEADER, LEADER_CHANGED or STOPPED.
     */
    public CompletableFuture<Optional<LeaseTimeToLive>> leaseTimeToLive(long id) {
        return components.readLimit.start(() -> components.leases.timeToLive(id));
    }

    /** Returns the IDs of the leases in the local state. The leader sorts them by expiry time. */
    public List<Long> leaseIds() {
        return components.leases.leaseIds();
    }

    /** Returns the state machine for reading. Only this node may modify it. */
    public StateReader state() {
        return components.state;
    }

    /** Returns the member's memory budget. */
    public MemoryBudget memory() {
        return config.memory();
    }

    /** Returns the maximum size of an encoded proposal, in bytes. */
    public int maxRequestBytes() {
        return config.get(MAX_REQUEST_BYTES);
    }

    /**
     * Returns the active alarms. A member with a full disk includes its own NOSPACE alarm even if
     * it could not replicate the alarm yet.
     */
    public List<Alarm> alarms() {
        return components.diskMonitor.alarms();
    }

    /**
     * Hashes the keys up to a revision; see {@link KvReader#hashKv}. Blocks while it reads them.
     */
    public KvHash hashKv(long revision) {
        return components.maintenance.hashKv(revision);
    }

    /** Hashes the whole store; see {@link StorageReader#hash}. */
    public StoreHash hash() {
        return components.maintenance.hash();
    }

    /**
     * Returns the space freed by compaction to the file system. Writes are blocked during
     * defragmentation; reads are not. A storage error stops the member.
     */
    public void defragment() {
        components.maintenance.defragment();
    }

    /**
     * Sends a GET request to a peer URL with this member's peer certificate, and returns the
     * response body. Blocks.
     *
     * @param path the path, beginning with a slash
     * @param timeout the limit for the whole request
     * @throws IOException if there is no response or its status is not 200
     */
    public byte[] getFromPeer(String url, String path, Duration timeout) throws IOException {
        return components.peerClient.send(
                url,
                Request.of("GET", path, timeout)
                        .withHeader("X-Etcd-Cluster-ID", Long.toHexString(clusterId())));
    }

    /** Returns the current status of this member. */
    public NodeStatus status() {
        ReplicaState.View view = components.replica.view();
        return new NodeStatus(
                components.identity.clusterId(),
                components.identity.memberId(),
                view.leader(),
                view.term(),
                view.commit(),
                appliedIndex(),
                isLearner(),
                components.state.storage().sizeOnDisk(),
                components.state.storage().sizeInUse(),
                clusterVersion(),
                components.state.membership().members());
    }

    /**
     * Returns a description of the stall if the log, the apply loop or the Raft loop has made no
     * progress for the request timeout, and otherwise empty. A full disk and the loss of the quorum
     * are not stalls. Never blocks.
     */
    public Optional<String> stallReason() {
        return components.shutdown.isStopping()
                ? Optional.empty()
                : components.stallDetector.stallReason(runtime.nanoTime().getAsLong());
    }

    /** Returns the minimum time without a leader after which this member campaigns. */
    public Duration electionTimeout() {
        return config.electionTimeout();
    }

    /** Returns the cluster ID, unsigned. */
    public long clusterId() {
        return components.identity.clusterId();
    }

    /**
     * Tests whether a peer's request comes from a cluster with another identity (ADR 41).
     *
     * @param header the value of {@link PeerHashClient#IDENTITY_HEADER}; empty if there is none
     * @return true also if the value is malformed
     */
    public boolean isOtherCluster(String header) {
        try {
            return components.identityGate.conflictsWith(
                    ByteString.copyFrom(Base64.getDecoder().decode(header)));
        } catch (IllegalArgumentException e) {
            return true;
        }
    }

    /** Returns the member ID, unsigned. */
    public long memberId() {
        return components.identity.memberId();
    }

    /** Returns the current Raft term. */
    public long term() {
        return components.replica.term();
    }

    /** Returns the ID of the leader, or 0 if none is known. */
    public long leader() {
        return components.replica.leader();
    }

    /**
     * Returns whether this member knows a leader or is within the time allowed for an election.
     * That time ends two election timeouts after the last contact with the previous leader, which
     * is how long an etcd follower may still regard it as the leader. A request that requires a
     * leader is accepted while this is true, and waits for the election like any other.
     */
    public boolean expectsLeader() {
        return leader() != 0
                || components.replica.hadLeaderContactWithin(2 * electionTimeout().toNanos());
    }

    /**
     * Returns the time since this member learned of the latest leader, or empty if it has not seen
     * one.
     */
    public Optional<Duration> leaderAge() {
        OptionalLong electedAt = components.replica.leaderChangedAt();
        return electedAt.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        Duration.ofNanos(runtime.nanoTime().getAsLong() - electedAt.getAsLong()));
    }

    /** Returns the statistics of sent and received append messages. */
    public AppendStatistics appendStatistics() {
        return components.appendStatistics;
    }

    /** Returns whether this member is a learner in its applied configuration. */
    public boolean isLearner() {
        return components.replica.view().conf().learners().contains(components.identity.memberId());
    }

    /** Returns the highest log index known to be committed. */
    public long committedIndex() {
        return components.replica.view().commit();
    }

    /** Returns the highest log index that is visible to reads. */
    public long appliedIndex() {
        return components.replica.applied().index();
    }

    /** Returns the number of local proposals in flight. */
    public int pendingProposalCount() {
        return components.submitter.pendingCount();
    }

    /**
     * Returns a future that completes when this member has published its attributes and knows the
     * cluster version. This is when etcd starts serving clients. Fails with STOPPED if the member
     * stops first.
     */
    public CompletableFuture<Void> ready() {
        return components.publisher.ready().thenCompose(_ -> components.negotiator.whenSettled());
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

    private void failPendingRequests() {
        components.submitter.close();
        components.authentication.close();
        components.publisher.stop();
        components.negotiator.stop();
        components.leases.stop();
        components.renewalClient.close();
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
        if (transferLeadershipOnClose
                && !components.shutdown.isStopping()
                && !components.shutdown.isRemoved()) {
            components.leadershipTransfer.transferOnShutdown();
        }
        components.shutdown.beginGracefulShutdown();
        periodicTasks.close();
        tickAdvance.ifPresent(ElectionTickAdvance::close);
        tickHandle.close();
        components.peers.ifPresent(PeerManager::close);
        failPendingRequests();
        lessorWorker.join();
        components.raftLoop.stop();
        raftWorker.join();
        // Stop the apply loop only after the Raft thread, which feeds it, has stopped.
        components.applyLoop.stop();
        applyWorker.join();
        components.closeState();
        try (components.store) {
            components.log.close();
        }
    }
}
