package io.quorate.engine.node.proposal;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.Node;
import io.quorate.engine.node.apply.ApplyObserver;
import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.node.codec.MembershipChangeCodec;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.maintenance.BackendQuota;
import io.quorate.engine.node.metrics.NodeMetrics;
import io.quorate.engine.node.raft.PendingProposal;
import io.quorate.engine.node.raft.PendingProposals;
import io.quorate.engine.node.raft.ProposalRetries;
import io.quorate.engine.node.raft.RaftEvent;
import io.quorate.engine.node.storage.DiskSpaceMonitor;
import io.quorate.engine.raft.confchange.ConfChangeCodec;
import io.quorate.engine.state.EtcdCompatibility;
import io.quorate.engine.state.StateMachine;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;

import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * The way of a command from its caller to the raft loop. What cannot be taken in is refused before
 * anything was done for it: when the member ends, when {@link ProposalValidator} rejects it, when
 * the state is full, when too much waits already, when the command is too large. What can is
 * encoded, registered and posted. All of it happens in the caller's thread, and without a lock.
 */
public final class Proposer {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.node");

    /** Entries that may be committed and not yet applied (SE-26). */
    private static final long MAX_APPLY_BACKLOG = 5000;

    /** Encoded size of all proposals that may wait for their outcome. */
    private static final long MAX_PENDING_BYTES = 512L << 20;

    private static final long ANY_TERM = 0;

    private final long memberId;
    private final StateMachine state;
    private final BackendQuota quota;
    private final DiskSpaceMonitor disk;
    private final RequestIdGenerator ids;
    private final int maxRequestBytes;
    private final long timeoutNanos;
    private final LongSupplier backlog;
    private final PendingProposals pending;
    private final Consumer<RaftEvent> raft;
    private final NodeMetrics metrics;
    private final LongSupplier nanoTime;
    private final BooleanSupplier stopped;
    private final AtomicBoolean quotaAlarmInFlight = new AtomicBoolean();
    private final Set<String> loggedIncompatibilities = ConcurrentHashMap.newKeySet();

    /**
     * @param backlog how many entries are committed and not yet applied
     * @param pending where proposals wait for their outcome
     * @param raft takes what is to be proposed
     * @param stopped whether the member ends
     */
    public Proposer(
            long memberId,
            NodeConfig config,
            StateMachine state,
            BackendQuota quota,
            DiskSpaceMonitor disk,
            RequestIdGenerator ids,
            LongSupplier backlog,
            PendingProposals pending,
            Consumer<RaftEvent> raft,
            NodeMetrics metrics,
            LongSupplier nanoTime,
            BooleanSupplier stopped) {
        this.memberId = memberId;
        this.state = state;
        this.quota = quota;
        this.disk = disk;
        this.ids = ids;
        this.maxRequestBytes = config.maxRequestBytes();
        this.timeoutNanos = config.requestTimeout().toNanos();
        this.backlog = backlog;
        this.pending = pending;
        this.raft = raft;
        this.metrics = metrics;
        this.nanoTime = nanoTime;
        this.stopped = stopped;
    }

    /** As {@link Node#propose(Command)}. */
    public CompletableFuture<Result> propose(Command command) {
        return propose(command, Caller.ANONYMOUS);
    }

    /** As {@link Node#propose(Command, Caller)}. */
    public CompletableFuture<Result> propose(Command command, Caller caller) {
        return propose(command, caller, ANY_TERM, false);
    }

    /** As {@link Node#propose(Command, long)}. */
    public CompletableFuture<Result> propose(Command command, long term) {
        return propose(command, state.auth().root(), term, false);
    }

    /**
     * Proposes a command of the member itself that may be applied more than once. It is submitted
     * again when it may have been lost; see {@link ProposalRetries}.
     */
    public CompletableFuture<Result> proposeIdempotent(Command command) {
        return propose(command, Caller.ANONYMOUS, ANY_TERM, true);
    }

    private CompletableFuture<Result> propose(
            Command command, Caller caller, long term, boolean idempotent) {
        if (stopped.getAsBoolean()) {
            return CompletableFuture.failedFuture(EtcdError.STOPPED.exception());
        }
        try {
            ProposalValidator.validate(command);
        } catch (EtcdException invalid) {
            return CompletableFuture.failedFuture(invalid);
        }
        if (!disk.admits(command)) {
            return CompletableFuture.failedFuture(EtcdError.NO_SPACE.exception());
        }
        if (!quota.admits(command)) {
            return raiseQuotaAlarm()
                    .handle((raised, thrown) -> {
                        throw EtcdError.NO_SPACE.exception();
                    });
        }
        if (backlog.getAsLong() > MAX_APPLY_BACKLOG || pending.bytes() > MAX_PENDING_BYTES) {
            return CompletableFuture.failedFuture(EtcdError.TOO_MANY_REQUESTS.exception());
        }
        return state.compatibilityMode().isEtcdCompatible()
                ? postInMixedCluster(command, caller, term, idempotent)
                : post(command, caller, term, idempotent);
    }

    /** Nothing goes into the log that etcd would apply to another effect, or not at all. */
    private CompletableFuture<Result> postInMixedCluster(
            Command command, Caller caller, long term, boolean idempotent) {
        var compatibility = new EtcdCompatibility(state);
        Optional<String> incompatibility = compatibility.incompatibility(command, caller);
        if (incompatibility.isPresent()) {
            if (loggedIncompatibilities.add(incompatibility.get())) {
                LOG.log(
                        System.Logger.Level.WARNING,
                        "refusing requests of a kind that members of etcd could not follow",
                        LogFields.of("request", incompatibility.get()));
            }
            return CompletableFuture.failedFuture(EtcdError.NOT_CAPABLE.exception());
        }
        try {
            return post(
                    command, compatibility.checkBeforeProposal(command, caller), term, idempotent);
        } catch (EtcdException rejected) {
            return CompletableFuture.failedFuture(rejected);
        }
    }

    private CompletableFuture<Result> post(
            Command command, Caller caller, long term, boolean idempotent) {
        long id = ids.next();
        byte[] data =
                MembershipChangeCodec.isMembershipChange(command)
                        ? ConfChangeCodec.encode(MembershipChangeCodec.toConfChange(id, command))
                        : CommandCodec.encode(id, command, caller);
        if (data.length > maxRequestBytes) {
            return CompletableFuture.failedFuture(EtcdError.REQUEST_TOO_LARGE.exception());
        }
        long deadline = nanoTime.getAsLong() + timeoutNanos;
        var proposal =
                new PendingProposal(
                        id,
                        command,
                        caller,
                        data,
                        deadline,
                        term,
                        idempotent,
                        new CompletableFuture<>());
        recordLatency(proposal);
        if (pending.add(proposal)) {
            raft.accept(new RaftEvent.Propose(proposal));
        }
        return proposal.future();
    }

    /** A change of members is not a request in etcd's sense (ME-14). */
    private void recordLatency(PendingProposal proposal) {
        if (MembershipChangeCodec.isMembershipChange(proposal.command())) {
            return;
        }
        String type = ApplyObserver.operationName(proposal.command());
        long start = nanoTime.getAsLong();
        var unused =
                proposal.future()
                        .whenComplete((result, thrown) ->
                                metrics.requestCompleted(
                                        type, thrown == null, nanoTime.getAsLong() - start));
    }

    /**
     * Proposes the alarm that this member's state has outgrown the quota (SE-46). Completes once it
     * is raised, or cannot be; one attempt at a time.
     */
    public CompletableFuture<?> raiseQuotaAlarm() {
        Alarm alarm = new Alarm(memberId, Alarm.NOSPACE);
        if (state.alarms().contains(alarm) || !quotaAlarmInFlight.compareAndSet(false, true)) {
            return CompletableFuture.completedFuture(null);
        }
        return proposeIdempotent(new Command.RaiseAlarm(alarm))
                .whenComplete((raised, thrown) -> quotaAlarmInFlight.set(false));
    }

    /** How many proposals wait for their outcome. */
    public int pendingCount() {
        return pending.count();
    }

    /** Fails what waits with STOPPED, and what comes later. */
    public void close() {
        pending.close();
    }
}
