package io.quorate.engine.node;

import io.quorate.engine.raft.Entry;
import io.quorate.engine.raft.Message;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Predicate;

/**
 * Proposals that other members forwarded while the lead was moving, kept until a member leads. Raft
 * drops them without a word, and their senders cannot repeat them, for they do not know whether
 * they are in the log: each client would wait for its time-out. This member knows that they are
 * not. To the others a held proposal is a message that was slow.
 *
 * <p>Raft thread only.
 */
final class HeldProposals {
    static final long BYTES_MAX = 16 << 20;

    private record Held(Message proposal, long bytes, long untilTick) {}

    private final Deque<Held> held = new ArrayDeque<>();
    private final int ticksMax;
    private long bytes;
    private long ticks;

    /** Keeps each for the election time-out that a transfer may take, and for one more. */
    HeldProposals(int electionTicks) {
        ticksMax = 2 * electionTicks;
    }

    /** Keeps one that raft has dropped, unless too much is kept already. */
    void add(Message proposal) {
        long size = Entry.dataBytes(proposal.entries());
        if (bytes + size > BYTES_MAX) return;
        held.add(new Held(proposal, size, ticks + ticksMax));
        bytes += size;
    }

    void tick() {
        ticks++;
        takeWhile(oldest -> oldest.untilTick <= ticks);
    }

    /**
     * Offers them again, oldest first, until one is dropped again.
     *
     * @param raft says whether it took a proposal, which is then never offered again
     */
    void offerTo(Predicate<Message> raft) {
        takeWhile(oldest -> raft.test(oldest.proposal));
    }

    private void takeWhile(Predicate<Held> done) {
        while (!held.isEmpty() && done.test(held.peek())) bytes -= held.remove().bytes;
    }
}
