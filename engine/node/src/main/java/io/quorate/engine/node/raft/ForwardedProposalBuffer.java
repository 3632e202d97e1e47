package io.quorate.engine.node.raft;

import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.Message;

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
public final class ForwardedProposalBuffer {
    public static final long MAX_BYTES = 16 << 20;

    private record Buffered(Message proposal, long bytes, long expiryTick) {}

    private final Deque<Buffered> buffered = new ArrayDeque<>();
    private final int maxTicks;
    private long bytes;
    private long ticks;

    /** Keeps each for the election time-out that a transfer may take, and for one more. */
    public ForwardedProposalBuffer(int electionTicks) {
        maxTicks = 2 * electionTicks;
    }

    /** Keeps one that raft has dropped, unless too much is kept already. */
    public void add(Message proposal) {
        long size = Entry.dataBytes(proposal.entries());
        if (bytes + size > MAX_BYTES) return;
        buffered.add(new Buffered(proposal, size, ticks + maxTicks));
        bytes += size;
    }

    public void tick() {
        ticks++;
        removeWhile(oldest -> oldest.expiryTick <= ticks);
    }

    /**
     * Offers them again, oldest first, until one is dropped again.
     *
     * @param raft says whether it took a proposal, which is then never offered again
     */
    public void retry(Predicate<Message> raft) {
        removeWhile(oldest -> raft.test(oldest.proposal));
    }

    private void removeWhile(Predicate<Buffered> condition) {
        while (!buffered.isEmpty() && condition.test(buffered.peek())) {
            bytes -= buffered.remove().bytes;
        }
    }
}
