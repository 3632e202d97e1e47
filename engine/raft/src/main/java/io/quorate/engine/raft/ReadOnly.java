package io.quorate.engine.raft;

import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.quorum.JointConfig;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Tracks the reads that are waiting for the leader to confirm its leadership (dissertation §6.4).
 *
 * <p>Reads are numbered from 1 in arrival order within a term. A heartbeat carries the number of
 * the latest read, and a response to it acknowledges that read and all earlier ones. A response to
 * an older heartbeat therefore never confirms a later read, whatever contexts the callers use, and
 * one round confirms all pending reads.
 */
final class ReadOnly {
    private static final VarHandle LONG =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    static final byte[] NO_CONTEXT = new byte[0];

    /**
     * A pending read.
     *
     * @param request the READ_INDEX message
     * @param index the read index when it arrived
     */
    record PendingRead(Message request, long index) {}

    private final ArrayDeque<PendingRead> pendingReads = new ArrayDeque<>();
    private final Map<Long, Long> acknowledgedByMember = new HashMap<>();
    private long confirmedCount;

    int size() {
        return pendingReads.size();
    }

    void add(Message request, long index) {
        pendingReads.add(new PendingRead(request, index));
    }

    /**
     * Returns the context for the next heartbeat: the number of the latest read, or empty if none
     * is pending.
     */
    byte[] heartbeatContext() {
        if (pendingReads.isEmpty()) return NO_CONTEXT;
        var context = new byte[Long.BYTES];
        LONG.set(context, 0, confirmedCount + pendingReads.size());
        return context;
    }

    /** Records a member's response to a heartbeat with the given context. */
    void acknowledge(long member, byte[] context) {
        if (context.length != Long.BYTES) return;
        // A response cannot acknowledge reads that were never requested.
        long readNumber =
                Math.min((long) LONG.get(context, 0), confirmedCount + pendingReads.size());
        acknowledgedByMember.merge(member, readNumber, Math::max);
    }

    /** Removes and returns the reads that a quorum of the voters has acknowledged. */
    List<PendingRead> takeConfirmed(JointConfig voters) {
        if (pendingReads.isEmpty()) return List.of();
        long upTo = voters.committedIndex(voter -> acknowledgedByMember.getOrDefault(voter, 0L));
        if (upTo <= confirmedCount) return List.of();
        var reads = new ArrayList<PendingRead>();
        while (confirmedCount < upTo && !pendingReads.isEmpty()) {
            reads.add(pendingReads.poll());
            confirmedCount++;
        }
        return reads;
    }
}
