package io.quorate.engine.node.proposal;

import static io.quorate.engine.settings.MemberSettings.MAX_REQUEST_BYTES;

import io.quorate.api.common.memory.MemoryPool;
import io.quorate.engine.node.apply.ApplyObserver;
import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.node.codec.MembershipChangeCodec;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.metrics.NodeMetrics;
import io.quorate.engine.node.raft.PendingProposals;
import io.quorate.engine.node.raft.Proposal;
import io.quorate.engine.node.raft.RaftInbox;
import io.quorate.engine.node.runtime.NodeRuntime;
import io.quorate.engine.raft.confchange.ConfChangeCodec;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.v2store.V2Command;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Encodes the commands that the {@link Proposer} has admitted, registers them and posts them to the
 * Raft loop. Thread-safe.
 *
 * <p>Only a window of the clients' proposals is in flight, so that a burst does not overflow the
 * queue to the leader, which would drop it. The others wait in FIFO order. Their number needs no
 * limit, because each caller keeps the memory of its request. Commands that an operator needs
 * during an overload have their own window, and the member's own commands never wait.
 */
public final class ProposalSubmitter {
    /** The heap size of a pending proposal and its futures, without the data. */
    private static final int PROPOSAL_OVERHEAD_BYTES = 384;

    /** How far an exempt condition may take an entry beyond the size limit. */
    private static final long MAX_CONDITION_BYTES = 64 << 10;

    /** The size of an entry that the log of every storage plugin must support. */
    private static final long STORABLE_ENTRY_BYTES = 64 << 20;

    private final RequestIdGenerator requestIds;
    private final PendingProposals pendingProposals;
    private final RaftInbox inbox;
    private final NodeMetrics metrics;
    private final LongSupplier nanoTime;
    private final int maxRequestBytes;
    private final long timeoutNanos;
    private final Executor executor;
    private final MemoryPool writeWindow;
    private final MemoryPool priorityWindow;

    public ProposalSubmitter(
            NodeConfig config,
            RequestIdGenerator requestIds,
            PendingProposals pendingProposals,
            RaftInbox inbox,
            NodeMetrics metrics,
            NodeRuntime runtime) {
        this.requestIds = requestIds;
        this.pendingProposals = pendingProposals;
        this.inbox = inbox;
        this.metrics = metrics;
        this.nanoTime = runtime.nanoTime();
        this.executor = task -> runtime.workers().execute("waiting-proposal", task);
        this.maxRequestBytes = config.get(MAX_REQUEST_BYTES);
        this.timeoutNanos = config.requestTimeout().toNanos();
        MemoryPool share = config.memory().raft();
        this.writeWindow = share.partition(Math.ceilDiv(share.capacityBytes(), 8));
        this.priorityWindow = share.partition(Math.ceilDiv(share.capacityBytes(), 32));
    }

    /**
     * Submits a command, unless it is too large.
     *
     * @param nativeOnly whether the entry must not be applied in a cluster with etcd members
     */
    CompletableFuture<Result> submit(Proposal proposal, boolean nativeOnly) {
        long id = requestIds.next();
        Command command = proposal.command();
        byte[] data = encode(id, proposal, nativeOnly);
        if (data.length > maxRequestBytes
                && !(command instanceof Command.LeaseCheckpoint)
                && !fitsWithoutCondition(id, proposal, data.length)) {
            return CompletableFuture.failedFuture(EtcdError.REQUEST_TOO_LARGE.exception());
        }
        // A physical compaction stays pending for minutes, and would block the window.
        if (proposal.term() != Proposal.ANY_TERM
                || proposal.idempotent()
                || command instanceof Command.Compact) {
            return post(proposal, id, data);
        }
        MemoryPool window = hasPriority(command) ? priorityWindow : writeWindow;
        long bytes = PROPOSAL_OVERHEAD_BYTES + (long) data.length;
        CompletableFuture<Result> result =
                window.tryAcquire(bytes)
                        ? post(proposal, id, data)
                        // Encodes again, so that a waiting proposal holds no second copy.
                        : afterWaiting(
                                window,
                                bytes,
                                () -> post(proposal, id, encode(id, proposal, nativeOnly)));
        var unused = result.whenComplete((done, thrown) -> window.release(bytes));
        return result;
    }

    /** Other members do not check the limit, because it may differ between members. */
    private boolean fitsWithoutCondition(long id, Proposal proposal, int entryBytes) {
        return proposal.requester().exemptsCondition()
                && entryBytes
                        <= Math.min(maxRequestBytes + MAX_CONDITION_BYTES, STORABLE_ENTRY_BYTES)
                && proposal.command() instanceof Command.Txn txn
                && txn.compares().size() == 1
                && txn.failure().isEmpty()
                && txn.success().size() == 1
                && txn.success().getFirst() instanceof Command.Put put
                && CommandCodec.encode(id, put, proposal.caller()).length <= maxRequestBytes;
    }

    /**
     * Reserves room in a window, and then posts a proposal unless it has waited too long. The wait
     * needs no timer, because the proposals in flight time out or fail when the member stops.
     */
    private CompletableFuture<Result> afterWaiting(
            MemoryPool window, long bytes, Supplier<CompletableFuture<Result>> post) {
        long deadline = nanoTime.getAsLong() + timeoutNanos;
        // Asynchronous, because the apply thread makes the room, and a rejection makes more.
        return window.acquire(bytes)
                .thenComposeAsync(
                        _ -> {
                            if (nanoTime.getAsLong() - deadline < 0) return post.get();
                            window.recordRejection();
                            return CompletableFuture.failedFuture(EtcdError.OVERLOADED.exception());
                        },
                        executor);
    }

    private static byte[] encode(long id, Proposal proposal, boolean nativeOnly) {
        Command command = proposal.command();
        if (MembershipChangeCodec.isMembershipChange(command)) {
            return ConfChangeCodec.encode(MembershipChangeCodec.toConfChange(id, command));
        }
        byte[] data = CommandCodec.encode(id, command, proposal.caller());
        return nativeOnly ? CommandCodec.withRequiredProtocol(data, ClusterProtocol.NATIVE) : data;
    }

    private CompletableFuture<Result> post(Proposal proposal, long id, byte[] data) {
        proposal.setEncoded(id, data, nanoTime.getAsLong() + timeoutNanos);
        recordLatencyOnCompletion(proposal);
        if (pendingProposals.add(proposal)) inbox.post(proposal);
        return proposal.future();
    }

    /** Records the request latency. As in etcd, membership changes are excluded. */
    private void recordLatencyOnCompletion(Proposal proposal) {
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

    /** Returns the number of proposals in flight. */
    public int pendingCount() {
        return pendingProposals.count();
    }

    /** Fails all pending and future proposals with STOPPED. */
    public void close() {
        pendingProposals.close();
    }

    /** Returns false for the commands that make up the bulk of the write load. */
    static boolean hasPriority(Command command) {
        return switch (command) {
            case Command.Put _ -> false;
            case Command.Txn txn -> txn.releasesLock();
            case Command.V2Write(V2Command change) ->
                    change instanceof V2Command.Delete || change instanceof V2Command.Expire;
            default -> true;
        };
    }
}
