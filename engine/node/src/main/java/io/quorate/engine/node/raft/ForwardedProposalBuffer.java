package io.quorate.engine.node.raft;

import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.Message;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Predicate;

/**
 * Buffers forwarded proposals that Raft dropped during a leadership change, until a leader is
 * known.
 *
 * <p>Raft drops them silently. Their senders cannot retry, because they do not know whether the
 * proposals reached the log, so each client would wait for its timeout. This member knows that the
 * proposals were not appended, so it can safely resubmit them. To the other members a buffered
 * proposal looks like a delayed message. Raft ignores one that carries an earlier term; its sender
 * resubmits it instead ({@link Proposal}).
 *
 * <p>Confined to the Raft thread.
 */
public final class ForwardedProposalBuffer {

    /** What a smaller entry is charged, which covers the objects of the entry and its message. */
    private static final int MIN_ENTRY_BYTES = 256;

    private record BufferedProposal(Message message, long bytes, long expiryTick) {}

    private final Deque<BufferedProposal> proposals = new ArrayDeque<>();
    private final int maxAgeTicks;
    private final long maxBytes;
    private long bytes;
    private long ticks;

    /**
     * Creates a buffer that keeps proposals for two election timeouts, because a leadership
     * transfer can take a full election timeout.
     */
    public ForwardedProposalBuffer(int electionTicks, long maxBytes) {
        this.maxBytes = maxBytes;
        maxAgeTicks = 2 * electionTicks;
    }

    /** Buffers a dropped proposal, or discards it if the buffer is full. */
    public void add(Message proposal) {
        long size = 0;
        for (Entry entry : proposal.entries()) {
            size += Math.max(entry.data().length, MIN_ENTRY_BYTES);
        }
        if (bytes + size > maxBytes) return;
        proposals.add(new BufferedProposal(proposal, size, ticks + maxAgeTicks));
        bytes += size;
    }

    public void tick() {
        ticks++;
        removeWhile(oldest -> oldest.expiryTick <= ticks);
    }

    /**
     * Resubmits the proposals, oldest first, until one is dropped again.
     *
     * @param submitter returns whether it accepted the proposal, which is then removed from the
     *     buffer
     */
    public void retry(Predicate<Message> submitter) {
        removeWhile(oldest -> submitter.test(oldest.message));
    }

    private void removeWhile(Predicate<BufferedProposal> condition) {
        while (!proposals.isEmpty() && condition.test(proposals.peek())) {
            bytes -= proposals.remove().bytes;
        }
    }
}
