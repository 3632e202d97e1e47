package io.quorate.api.common.memory;

import io.quorate.api.common.MemberScope;

import java.util.List;
import java.util.function.LongSupplier;

/**
 * Divides a member's heap into shares. The shares add up to about three quarters of the heap; the
 * rest is headroom for the garbage collector. Thread-safe.
 *
 * <p>To avoid deadlock, a request acquires from the pools in this order: connections, requests,
 * raft, responses.
 */
public final class MemoryBudget {

    private static final int STATE_PERCENT = 30;
    private static final int STORAGE_PERCENT = 10;
    private static final int CONNECTIONS_PERCENT = 22;
    private static final int REQUESTS_PERCENT = 5;
    private static final int RAFT_PERCENT = 6;
    private static final int RESPONSES_PERCENT = 4;
    private static final int SNAPSHOT_PERCENT = 20;

    /** The heap of an idle member: classes, constants and the tables of libraries. */
    private static final long IDLE_MEMBER_BYTES = 20 << 20;

    private final long heapBytes;

    /** The amount of which the shares are percentages. */
    private final long sharedBytes;

    private final MemoryPool connections;
    private final MemoryPool requests;
    private final MemoryPool raft;
    private final MemoryPool responses;
    private volatile LongSupplier usedStateBytes = this::stateBytes;

    private MemoryBudget(long heapBytes, long sharedBytes) {
        this.heapBytes = heapBytes;
        this.sharedBytes = sharedBytes;
        connections = new MemoryPool("connections", share(CONNECTIONS_PERCENT));
        requests = new MemoryPool("requests", share(REQUESTS_PERCENT));
        raft = new MemoryPool("raft", share(RAFT_PERCENT));
        responses = new MemoryPool("responses", share(RESPONSES_PERCENT));
    }

    /**
     * Returns a new budget with empty pools.
     *
     * @param heapBytes the heap that the member may use; at least 100
     */
    public static MemoryBudget ofHeap(long heapBytes) {
        return new MemoryBudget(heapBytes, heapBytes);
    }

    /**
     * Returns a new budget for the heap of a member's process. It equals {@link #ofHeap} from 320
     * MiB upward. In a smaller heap the shares shrink, by at most half, so that the 20 MiB that an
     * idle member uses do not consume the garbage collector's headroom.
     *
     * @param heapBytes the maximum heap; at least 200
     */
    public static MemoryBudget ofMemberHeap(long heapBytes) {
        long sharedBytes = (heapBytes - IDLE_MEMBER_BYTES) / 15 * 16;
        return new MemoryBudget(heapBytes, Math.clamp(sharedBytes, heapBytes / 2, heapBytes));
    }

    /** Returns a new budget for the heap of the current {@link MemberScope}. */
    public static MemoryBudget ofMaxHeap() {
        return ofHeap(MemberScope.current().heapBytes());
    }

    public long heapBytes() {
        return heapBytes;
    }

    /**
     * Returns the share of the replicated state: the key index, leases, users and the v2 store. It
     * is not a pool, because a committed entry must be applied regardless of this member's memory.
     */
    public long stateBytes() {
        return share(STATE_PERCENT);
    }

    /**
     * Sets the source of the state's current size. Until then, the state share counts as full.
     *
     * @param usedBytes called on any thread; must not block
     */
    public void trackState(LongSupplier usedBytes) {
        usedStateBytes = usedBytes;
    }

    /**
     * Returns how much of the state share connections may borrow at this moment. A third of the
     * share is never lent, so that the state can grow while the borrowers are being closed.
     */
    public long lendableStateBytes() {
        return Math.max(0, stateBytes() / 3 * 2 - usedStateBytes.getAsLong());
    }

    /**
     * Returns the heap that a snapshot transfer may occupy at this moment: the unused part of the
     * state share, and most of the headroom.
     */
    public long snapshotBytes() {
        return Math.max(0, stateBytes() - usedStateBytes.getAsLong() + share(SNAPSHOT_PERCENT));
    }

    /** Returns the share of the storage plugins, for the Raft log and the state store together. */
    public long storageBytes() {
        return share(STORAGE_PERCENT);
    }

    /**
     * Returns the limit for each of the small structures outside the shares: the auth tokens, the
     * bearer tokens of external users and the audit queue.
     */
    public long auxiliaryBytes() {
        return heapBytes / 64;
    }

    /** Returns the pool for connections, streams and watcher registrations. */
    public MemoryPool connections() {
        return connections;
    }

    /**
     * Returns the pool for request bodies, from their first byte until the response is complete.
     */
    public MemoryPool requests() {
        return requests;
    }

    /** Returns the pool for pending proposals, unapplied entries and messages to peers. */
    public MemoryPool raft() {
        return raft;
    }

    /** Returns the pool for response chunks, sort buffers and undelivered watch events. */
    public MemoryPool responses() {
        return responses;
    }

    /** Returns all pools, in acquisition order. */
    public List<MemoryPool> pools() {
        return List.of(connections, requests, raft, responses);
    }

    private long share(int percent) {
        return sharedBytes / 100 * percent;
    }
}
