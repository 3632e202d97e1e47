package io.quorate.engine.node.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.node.runtime.EventLoop;
import io.quorate.engine.node.runtime.Workers;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageFactory;

import org.junit.jupiter.api.Test;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

class ProposalPacerTest {
    private final Timers timers = new Timers();
    private long now;
    private int wakeups;
    private final ProposalPacer pacer = pacer(64 << 20);

    private ProposalPacer pacer(long logBufferBytes) {
        return new ProposalPacer(logBufferBytes, () -> now, timers, () -> wakeups++);
    }

    private static Message proposal(int bytes) {
        return MessageFactory.propose(
                1, 2, List.of(new Entry(0, 0, EntryType.NORMAL, new byte[bytes])));
    }

    @Test
    void sequentialProposalsNeverWait() {
        for (long index = 5; index < 10; index++) {
            pacer.addLocal(100);
            assertTrue(pacer.isDue(index, index));
            pacer.startRound(index);
        }
        assertTrue(timers.pending.isEmpty());
    }

    @Test
    void proposalsWaitUntilWholeRoundIsCommitted() {
        pacer.startRound(5);
        assertFalse(pacer.isDue(5, 5), "a follower has not received its forwarded entries yet");
        assertFalse(pacer.isDue(7, 8));
        assertTrue(pacer.isDue(8, 8));
    }

    @Test
    void fullBatchDoesNotWait() {
        pacer.startRound(5);
        pacer.addLocal(ProposalPacer.FULL_BATCH_BYTES - 100);
        assertFalse(pacer.isDue(5, 6));
        pacer.addForwarded(proposal(100));
        assertTrue(pacer.isDue(5, 6));
        pacer.startRound(6);
        assertFalse(pacer.isDue(5, 8));
    }

    @Test
    void heldProposalsCannotFillSmallLogBuffer() {
        ProposalPacer smallPacer = pacer(80_000);
        smallPacer.startRound(5);
        smallPacer.addForwarded(proposal(10_000));
        assertTrue(smallPacer.isDue(5, 6));
    }

    @Test
    void timerOfEarlierRoundIsFollowedByOneForCurrentDeadline() {
        pacer.startRound(5);
        assertFalse(pacer.isDue(5, 6));
        now = 1_000;
        pacer.startRound(6);
        assertFalse(pacer.isDue(6, 7));
        assertEquals(1, timers.pending.size());

        timers.fireNext();
        assertFalse(pacer.isDue(6, 7));
        timers.fireNext();
        assertEquals(1_000 + ProposalPacer.MAX_INTERVAL_NANOS, now);
        assertEquals(2, wakeups);
        assertTrue(pacer.isDue(6, 7));
    }

    @Test
    void forwardedProposalsAreChargedUntilTheirRoundStarts() {
        List<Message> proposals = List.of(proposal(1_000), proposal(2_000));
        proposals.forEach(pacer::addForwarded);
        assertTrue(pacer.forwardedBytes() >= 3_000);
        assertEquals(proposals, pacer.startRound(5));
        assertEquals(0, pacer.forwardedBytes());
        assertFalse(pacer.hasForwarded());
    }

    private record Timer(long due, Runnable task) {}

    private final class Timers implements Workers {
        private final Deque<Timer> pending = new ArrayDeque<>();

        void fireNext() {
            Timer timer = pending.remove();
            now = timer.due;
            timer.task.run();
        }

        @Override
        public void executeAfter(long nanos, String name, Runnable task) {
            pending.add(new Timer(now + nanos, task));
        }

        @Override
        public Worker start(String name, EventLoop loop) {
            throw new AssertionError();
        }

        @Override
        public void execute(String name, Runnable task) {
            throw new AssertionError();
        }
    }
}
