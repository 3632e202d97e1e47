package io.quorate.engine.node.config;

import static io.quorate.engine.node.settings.MemberSettings.MAX_REQUEST_BYTES;

import io.quorate.api.common.memory.MemoryPool;
import io.quorate.engine.raft.protocol.Entry;

import java.util.List;

/**
 * Divides the Raft share of the memory budget among the stages of the write and read paths. Each
 * stage has its own limit, so that a backlog in one cannot starve another. The stages of a write
 * share the entry's array, so their limits overlap.
 *
 * @param logBuffer the entries that were received or proposed, and are not durable yet. It has room
 *     for the writes in flight on four members
 * @param controlMessages the other messages from peers that the Raft loop has not processed yet
 * @param inflightBytes the limit on unacknowledged entries per follower
 * @param applyBytes the limit on entries that are queued for the apply thread, and on changes that
 *     are not committed to the state store
 */
public record RaftMemory(
        MemoryPool logBuffer,
        MemoryPool controlMessages,
        long inflightBytes,
        long applyBytes) {

    /** The heap size of an entry without its data. */
    private static final int ENTRY_OVERHEAD_BYTES = 96;

    private static final long MIN_WINDOW_BYTES = 1 << 20;
    private static final long MAX_APPLY_BYTES = 16 << 20;

    /** Creates the pools of one member. */
    public static RaftMemory of(NodeConfig config) {
        MemoryPool share = config.memory().raft();
        long eighth = Math.max(1, share.capacityBytes() / 8);
        return new RaftMemory(
                share.partition(4 * Math.max(eighth, config.get(MAX_REQUEST_BYTES))),
                share.partition(Math.max(eighth, MIN_WINDOW_BYTES)),
                Math.max(eighth, MIN_WINDOW_BYTES),
                Math.clamp(eighth, MIN_WINDOW_BYTES, MAX_APPLY_BYTES));
    }

    /** Returns the approximate heap size of an entry in bytes. */
    public static long heapBytes(Entry entry) {
        return ENTRY_OVERHEAD_BYTES + (long) entry.data().length;
    }

    /** Returns the approximate heap size of entries in bytes. */
    public static long heapBytes(List<Entry> entries) {
        return Entry.dataBytes(entries) + (long) ENTRY_OVERHEAD_BYTES * entries.size();
    }
}
