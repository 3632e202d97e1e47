package io.quorate.engine.node;

import io.quorate.engine.raft.Entry;
import io.quorate.engine.raft.Message;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * Proposals that other members forwarded while the lead was moving, kept for the next leader. Raft
 * drops them without a word, and their senders cannot repeat them, for they do not know whether
 * they are in the log: each client would wait for its time-out. This member knows that they are
 * not. To the others a held proposal is a message that was slow.
 *
 * <p>Raft thread only.
 */
final class HeldProposals {
    /** A transfer takes an election time-out at most, which is so many ticks by default. */
    static final int TICKS_MAX = 10;

    static final long BYTES_MAX = 16 << 20;

    private record Held(Message proposal, long bytes, long untilTick) {}

    private final Deque<Held> held = new ArrayDeque<>();
    private long bytes;
    private long ticks;

    /** Keeps one that raft has dropped, unless too much is kept already. */
    void add(Message proposal) {
        long size = Entry.dataBytes(proposal.entries());
        if (bytes + size > BYTES_MAX) return;
        held.add(new Held(proposal, size, ticks + TICKS_MAX));
        bytes += size;
    }

    void tick() {
        ticks++;
        while (!held.isEmpty() && held.peek().untilTick <= ticks) bytes -= held.remove().bytes;
    }

    /** All, oldest first; none is given out twice. */
    List<Message> take() {
        List<Message> all = held.stream().map(Held::proposal).toList();
        held.clear();
        bytes = 0;
        return all;
    }
}
