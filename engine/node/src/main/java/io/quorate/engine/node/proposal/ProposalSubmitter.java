package io.quorate.engine.node.proposal;

import static io.quorate.engine.node.settings.MemberSettings.MAX_REQUEST_BYTES;

import io.quorate.api.common.memory.MemoryPool;
import io.quorate.engine.node.apply.ApplyObserver;
import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.node.codec.MembershipChangeCodec;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.config.RaftMemory;
import io.quorate.engine.node.metrics.NodeMetrics;
import io.quorate.engine.node.raft.PendingProposal;
import io.quorate.engine.node.raft.PendingProposals;
import io.quorate.engine.node.raft.ProposalTimeline;
import io.quorate.engine.node.raft.RaftEvent;
import io.quorate.engine.node.raft.RaftInbox;
import io.quorate.engine.raft.confchange.ConfChangeCodec;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.v2store.V2Command;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * Encodes the commands that the {@link Proposer} has admitted, registers them and posts them to the
 * Raft loop. Thread-safe.
 *
 * <p>A proposal first reserves its memory, and waits if there is none; see {@link
 * ProposalThrottle}. Commands that an operator needs during an overload have their own pool, and
 * the member's own commands never wait.
 */
public final class ProposalSubmitter {
    /** The heap size of a pending proposal and its futures, without the data. */
    private static final int PROPOSAL_OVERHEAD_BYTES = 384;

    static final long ANY_TERM = 0;

    private final RequestIdGenerator requestIds;
    private final PendingProposals pendingProposals;
    private final RaftInbox inbox;
    private final NodeMetrics metrics;
    private final LongSupplier nanoTime;
    private final int maxRequestBytes;
    private final long timeoutNanos;
    private final ProposalThrottle writeThrottle;
    private final ProposalThrottle priorityThrottle;

    public ProposalSubmitter(
            NodeConfig config,
            RaftMemory memory,
            RequestIdGenerator requestIds,
            PendingProposals pendingProposals,
            RaftInbox inbox,
            NodeMetrics metrics,
            LongSupplier nanoTime) {
        this.requestIds = requestIds;
        this.pendingProposals = pendingProposals;
        this.inbox = inbox;
        this.metrics = metrics;
        this.nanoTime = nanoTime;
        this.maxRequestBytes = config.get(MAX_REQUEST_BYTES);
        this.timeoutNanos = config.requestTimeout().toNanos();
        long maxWaitingBytes = memory.waitingProposalBytes();
        this.writeThrottle =
                new ProposalThrottle(memory.proposals(), maxWaitingBytes, timeoutNanos, nanoTime);
        this.priorityThrottle =
                new ProposalThrottle(
                        memory.priorityProposals(), maxWaitingBytes / 4, timeoutNanos, nanoTime);
    }

    /**
     * Submits a command, unless it is too large.
     *
     * @param term the only term in which it may be proposed, or {@link #ANY_TERM}
     * @param nativeOnly whether the entry must not be applied in a cluster with etcd members
     */
    CompletableFuture<Result> submit(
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
            inbox.post(new RaftEvent.Propose(proposal));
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

    /** Returns false for the commands that make up the bulk of the write load. */
    static boolean hasPriority(Command command) {
        return switch (command) {
            case Command.Put _, Command.Txn _ -> false;
            case Command.V2Write(V2Command change) ->
                    change instanceof V2Command.Delete || change instanceof V2Command.Expire;
            default -> true;
        };
    }
}
