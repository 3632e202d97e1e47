package io.quorate.engine.node.proposal;

import io.quorate.api.common.LogFields;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.engine.node.apply.ApplyObserver;
import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.node.codec.MembershipChangeCodec;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.config.RaftMemory;
import io.quorate.engine.node.maintenance.BackendQuota;
import io.quorate.engine.node.maintenance.StateMemoryLimit;
import io.quorate.engine.node.metrics.NodeMetrics;
import io.quorate.engine.node.raft.PendingProposal;
import io.quorate.engine.node.raft.PendingProposals;
import io.quorate.engine.node.raft.ProposalRetries;
import io.quorate.engine.node.raft.ProposalTimeline;
import io.quorate.engine.node.raft.RaftEvent;
import io.quorate.engine.node.storage.DiskSpaceMonitor;
import io.quorate.engine.raft.confchange.ConfChangeCodec;
import io.quorate.engine.state.EtcdCompatibility;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.v2store.V2Command;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Admits commands to the Raft loop. A command is rejected without being proposed if the member is
 * stopping, {@link ProposalValidator} rejects it, the disk is full, the quota or the memory for
 * state is exceeded, the backlog is too long, or the command is too large. Otherwise it is encoded,
 * registered and posted.
 *
 * <p>A proposal first reserves its memory, and waits if there is none; see {@link
 * ProposalThrottle}. Commands that an operator needs during an overload have their own pool, and
 * the member's own commands never wait.
 *
 * <p>Thread-safe. Unless a proposal waits, all work is done on the caller's thread, without locks.
 * Only a put that keeps its value reads the key index, and so waits while a snapshot is installed.
 */
public final class Proposer {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.node");

    /** Maximum number of entries that are committed but not yet applied. */
    private static final long MAX_APPLY_BACKLOG = 5000;

    /** The heap size of a pending proposal and its futures, without the data. */
    private static final int PROPOSAL_OVERHEAD_BYTES = 384;

    private static final int MAX_ALARMS = 1024;

    private static final long ANY_TERM = 0;

    private final long memberId;
    private final StateReader state;
    private final BackendQuota quota;
    private final StateMemoryLimit stateMemory;
    private final DiskSpaceMonitor diskMonitor;
    private final RequestIdGenerator requestIds;
    private final int maxRequestBytes;
    private final long timeoutNanos;
    private final LongSupplier applyBacklog;
    private final Supplier<CompletableFuture<Void>> readBarrier;
    private final PendingProposals pendingProposals;
    private final ProposalThrottle writeThrottle;
    private final ProposalThrottle priorityThrottle;
    private final Consumer<RaftEvent> raftEventSink;
    private final NodeMetrics metrics;
    private final LongSupplier nanoTime;
    private final BooleanSupplier isStopping;
    private final AtomicBoolean quotaAlarmInFlight = new AtomicBoolean();
    private final Set<String> loggedIncompatibilities = ConcurrentHashMap.newKeySet();

    /**
     * Creates a proposer.
     *
     * @param applyBacklog supplies the number of committed but unapplied entries
     * @param readBarrier completes when this member has applied all committed entries
     * @param pendingProposals tracks the proposals in flight
     * @param raftEventSink receives the admitted proposals
     * @param isStopping whether the member is stopping
     */
    public Proposer(
            long memberId,
            NodeConfig config,
            RaftMemory memory,
            StateReader state,
            BackendQuota quota,
            StateMemoryLimit stateMemory,
            DiskSpaceMonitor diskMonitor,
            RequestIdGenerator requestIds,
            LongSupplier applyBacklog,
            Supplier<CompletableFuture<Void>> readBarrier,
            PendingProposals pendingProposals,
            Consumer<RaftEvent> raftEventSink,
            NodeMetrics metrics,
            LongSupplier nanoTime,
            BooleanSupplier isStopping) {
        this.memberId = memberId;
        this.state = state;
        this.quota = quota;
        this.stateMemory = stateMemory;
        this.diskMonitor = diskMonitor;
        this.requestIds = requestIds;
        this.maxRequestBytes = config.maxRequestBytes();
        this.timeoutNanos = config.requestTimeout().toNanos();
        this.applyBacklog = applyBacklog;
        this.readBarrier = readBarrier;
        this.pendingProposals = pendingProposals;
        this.raftEventSink = raftEventSink;
        this.metrics = metrics;
        this.nanoTime = nanoTime;
        this.isStopping = isStopping;
        long maxWaitingBytes = memory.waitingProposalBytes();
        this.writeThrottle =
                new ProposalThrottle(memory.proposals(), maxWaitingBytes, timeoutNanos, nanoTime);
        this.priorityThrottle =
                new ProposalThrottle(
                        memory.priorityProposals(), maxWaitingBytes / 4, timeoutNanos, nanoTime);
    }

    /** Proposes a command without credentials. */
    public CompletableFuture<Result> propose(Command command) {
        return propose(command, Caller.ANONYMOUS);
    }

    /**
     * Proposes a command on behalf of a caller; see {@code Node.propose} for the possible errors.
     */
    public CompletableFuture<Result> propose(Command command, Caller caller) {
        return propose(command, caller, null);
    }

    /**
     * Like {@link #propose(Command, Caller)}.
     *
     * @param timeline records the stages of the proposal; null if it is not traced
     */
    public CompletableFuture<Result> propose(
            Command command, Caller caller, @Nullable ProposalTimeline timeline) {
        return propose(command, caller, ANY_TERM, false, timeline);
    }

    /**
     * Proposes a command with root permissions. Fails with NOT_LEADER unless this member is the
     * leader of the given term.
     */
    public CompletableFuture<Result> propose(Command command, long term) {
        return propose(command, state.auth().root(), term, false, null);
    }

    /**
     * Proposes an internal command that is safe to apply more than once. It is resubmitted if it
     * may have been lost; see {@link ProposalRetries}.
     */
    public CompletableFuture<Result> proposeIdempotent(Command command) {
        return propose(command, Caller.ANONYMOUS, ANY_TERM, true, null);
    }

    private CompletableFuture<Result> propose(
            Command command,
            Caller caller,
            long term,
            boolean idempotent,
            @Nullable ProposalTimeline timeline) {
        if (isStopping.getAsBoolean()) {
            return CompletableFuture.failedFuture(EtcdError.STOPPED.exception());
        }
        try {
            ProposalValidator.validate(command);
        } catch (EtcdException e) {
            return CompletableFuture.failedFuture(e);
        }
        if ((caller.isExternal() || command instanceof AuthCommand.ExternalLogin)
                && state.protocol().isEtcdCompatible()) {
            return CompletableFuture.failedFuture(EtcdError.EXTERNAL_USERS_UNSUPPORTED.exception());
        }
        if (!diskMonitor.admits(command)
                || (term == ANY_TERM && wouldWaitForDiskSpace(command))
                || !StateMemoryLimit.admitsUnderAlarms(
                        command, state.alarms(), state.auth().memoryBytes())) {
            return CompletableFuture.failedFuture(EtcdError.NO_SPACE.exception());
        }
        // This can block on a snapshot installation, and a retry runs on the Raft loop.
        long cost = state.kv().quotaCost(command);
        return admitAndPost(
                command, cost, caller, term, idempotent, timeline, /* caughtUp= */ false);
    }

    /**
     * Posts a valid command if the state has room for it. A member that lags may not have applied a
     * compaction yet, so it catches up and checks again before it raises the alarm.
     */
    private CompletableFuture<Result> admitAndPost(
            Command command,
            long quotaCost,
            Caller caller,
            long term,
            boolean idempotent,
            @Nullable ProposalTimeline timeline,
            boolean caughtUp) {
        boolean compacting = state.kv().hasCompactedHistory();
        boolean fitsQuota = quota.admits(quotaCost, 0);
        if (!fitsQuota || !stateMemory.admits(command)) {
            if (fitsQuota && compacting) {
                return CompletableFuture.failedFuture(EtcdError.OVERLOADED.exception());
            }
            if (caughtUp || state.alarms().contains(new Alarm(memberId, Alarm.NOSPACE))) {
                return rejectAfter(fitsQuota ? raiseMemoryAlarm() : raiseQuotaAlarm());
            }
            return readBarrier
                    .get()
                    .thenCompose(_ ->
                            admitAndPost(
                                    command, quotaCost, caller, term, idempotent, timeline, true));
        }
        if (isExcessAlarm(command)) {
            return CompletableFuture.failedFuture(EtcdError.OVERLOADED.exception());
        }
        if (!hasPriority(command) && applyBacklog.getAsLong() > MAX_APPLY_BACKLOG) {
            return CompletableFuture.failedFuture(EtcdError.TOO_MANY_REQUESTS.exception());
        }
        return state.protocol().isEtcdCompatible()
                ? postInMixedCluster(command, caller, term, idempotent, timeline)
                : encodeAndPost(
                        command,
                        caller,
                        term,
                        idempotent,
                        timeline,
                        EtcdCompatibility.needsNativeMode(command));
    }

    private boolean wouldWaitForDiskSpace(Command command) {
        OptionalLong bufferBytes = diskMonitor.stateBufferBytes();
        return bufferBytes.isPresent()
                && !DeletionLimit.admits(command, state, bufferBytes.getAsLong());
    }

    /** Returns false for the commands that make up the bulk of the write load. */
    private static boolean hasPriority(Command command) {
        return switch (command) {
            case Command.Put _, Command.Txn _ -> false;
            case Command.V2Write(V2Command change) ->
                    change instanceof V2Command.Delete || change instanceof V2Command.Expire;
            default -> true;
        };
    }

    /** Fails with NO_SPACE once the attempt to raise the alarm has finished. */
    private static CompletableFuture<Result> rejectAfter(CompletableFuture<?> alarm) {
        return alarm.handle((raised, thrown) -> {
            throw EtcdError.NO_SPACE.exception();
        });
    }

    /** Clients can raise alarms of any type for any member ID, and each of them is stored. */
    private boolean isExcessAlarm(Command command) {
        if (!(command instanceof Command.RaiseAlarm(Alarm alarm))) return false;
        boolean isGenuine =
                (alarm.type() == Alarm.NOSPACE || alarm.type() == Alarm.CORRUPT)
                        && state.membership().members().stream()
                                .anyMatch(member -> member.id() == alarm.memberId());
        return !isGenuine && state.alarms().size() >= MAX_ALARMS;
    }

    /** Posts a command, unless etcd members would apply it differently or not at all. */
    private CompletableFuture<Result> postInMixedCluster(
            Command command,
            Caller caller,
            long term,
            boolean idempotent,
            @Nullable ProposalTimeline timeline) {
        var compatibility = new EtcdCompatibility(state);
        Optional<String> incompatibility = compatibility.findIncompatibility(command, caller);
        if (incompatibility.isPresent()) {
            if (loggedIncompatibilities.add(incompatibility.get())) {
                LOG.log(
                        System.Logger.Level.WARNING,
                        "rejecting a request type that is incompatible with etcd members",
                        LogFields.of("request", incompatibility.get()));
            }
            return CompletableFuture.failedFuture(EtcdError.NOT_CAPABLE.exception());
        }
        try {
            return encodeAndPost(
                    command,
                    compatibility.checkBeforeProposal(command, caller),
                    term,
                    idempotent,
                    timeline,
                    /* nativeOnly= */ false);
        } catch (EtcdException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private CompletableFuture<Result> encodeAndPost(
            Command command,
            Caller caller,
            long term,
            boolean idempotent,
            @Nullable ProposalTimeline timeline,
            boolean nativeOnly) {
        long id = requestIds.next();
        byte[] data = encode(id, command, caller, nativeOnly);
        if (data.length > maxRequestBytes) {
            return CompletableFuture.failedFuture(EtcdError.REQUEST_TOO_LARGE.exception());
        }
        ProposalThrottle throttle = throttleFor(command);
        long bytes = heapBytes(data);
        if (term != ANY_TERM || idempotent) {
            throttle.pool().forceAcquire(bytes);
        } else if (!throttle.pool().tryAcquire(bytes)) {
            // Encode again afterwards, so that a waiting proposal holds no second copy.
            return throttle.acquire(bytes)
                    .thenCompose(admitted ->
                            post(
                                    id,
                                    command,
                                    caller,
                                    encode(id, command, caller, nativeOnly),
                                    term,
                                    idempotent,
                                    timeline));
        }
        return post(id, command, caller, data, term, idempotent, timeline);
    }

    private static byte[] encode(long id, Command command, Caller caller, boolean nativeOnly) {
        if (MembershipChangeCodec.isMembershipChange(command)) {
            return ConfChangeCodec.encode(MembershipChangeCodec.toConfChange(id, command));
        }
        byte[] data = CommandCodec.encode(id, command, caller);
        return nativeOnly ? CommandCodec.withRequiredProtocol(data, ClusterProtocol.NATIVE) : data;
    }

    private ProposalThrottle throttleFor(Command command) {
        return hasPriority(command) ? priorityThrottle : writeThrottle;
    }

    private static long heapBytes(byte[] data) {
        return PROPOSAL_OVERHEAD_BYTES + (long) data.length;
    }

    /** Posts a proposal whose memory is reserved, and releases the memory when it completes. */
    private CompletableFuture<Result> post(
            long id,
            Command command,
            Caller caller,
            byte[] data,
            long term,
            boolean idempotent,
            @Nullable ProposalTimeline timeline) {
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
        if (timeline != null) proposal = proposal.withTimeline(timeline);
        recordLatencyOnCompletion(proposal);
        MemoryPool pool = throttleFor(command).pool();
        long bytes = heapBytes(data);
        var unused = proposal.future().whenComplete((result, thrown) -> pool.release(bytes));
        if (pendingProposals.add(proposal)) {
            raftEventSink.accept(new RaftEvent.Propose(proposal));
        }
        return proposal.future();
    }

    /** Records the request latency. As in etcd, membership changes are excluded. */
    private void recordLatencyOnCompletion(PendingProposal proposal) {
        if (MembershipChangeCodec.isMembershipChange(proposal.command())) {
            return;
        }
        String type = ApplyObserver.operationName(proposal.command());
        long start = nanoTime.getAsLong();
        var unused =
                proposal.future()
                        .whenComplete((result, thrown) ->
                                metrics.recordRequest(
                                        type, thrown == null, nanoTime.getAsLong() - start));
    }

    /**
     * Proposes this member's NOSPACE alarm unless it is active or already being proposed. The
     * future completes when the attempt has succeeded or failed.
     */
    public CompletableFuture<?> raiseQuotaAlarm() {
        return raiseNoSpaceAlarm(() -> {});
    }

    /** Like {@link #raiseQuotaAlarm}, for a state that exceeds its share of the memory. */
    public CompletableFuture<?> raiseMemoryAlarm() {
        return raiseNoSpaceAlarm(stateMemory::logAlarm);
    }

    private CompletableFuture<?> raiseNoSpaceAlarm(Runnable logCause) {
        Alarm alarm = new Alarm(memberId, Alarm.NOSPACE);
        if (state.alarms().contains(alarm) || !quotaAlarmInFlight.compareAndSet(false, true)) {
            return CompletableFuture.completedFuture(null);
        }
        logCause.run();
        return proposeIdempotent(new Command.RaiseAlarm(alarm))
                .whenComplete((raised, thrown) -> quotaAlarmInFlight.set(false));
    }

    /** Rejects the proposals that have waited too long for memory. Called at each Raft tick. */
    public void tick() {
        writeThrottle.tick();
        priorityThrottle.tick();
    }

    /** Returns the number of proposals in flight. */
    public int pendingCount() {
        return pendingProposals.count();
    }

    /** Fails all pending and future proposals with STOPPED. */
    public void close() {
        writeThrottle.close();
        priorityThrottle.close();
        pendingProposals.close();
    }
}
