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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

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

    /** Starts a round, and returns the flag that completes it. */
    private AtomicBoolean startRound() {
        var complete = new AtomicBoolean();
        pacer.startRound();
        pacer.track(complete::get);
        return complete;
    }

    private void completeRoundIn(long nanos) {
        AtomicBoolean complete = startRound();
        now += nanos;
        complete.set(true);
        pacer.update();
    }

    @ParameterizedTest
    @ValueSource(longs = {100_000, 2_000_000, 300_000_000})
    void proposalsNeverWaitForTheNetwork(long roundTripNanos) {
        Deque<AtomicBoolean> inFlight = new ArrayDeque<>();
        for (int round = 0; round < 100; round++) {
            if (inFlight.size() == 20) inFlight.remove().set(true);
            pacer.update();
            assertTrue(pacer.isDue(false));
            inFlight.add(startRound());
            now += roundTripNanos / 20;
        }
        assertTrue(timers.pending.isEmpty());
    }

    @Test
    void proposalsWaitWhileTheLogIsBusy() {
        startRound();
        assertFalse(pacer.isDue(true));
        assertTrue(pacer.isDue(false));
    }

    @Test
    void proposalsWaitForALateRound() {
        completeRoundIn(1_000);
        AtomicBoolean complete = startRound();
        now += 1_300;
        assertFalse(pacer.isDue(false));
        complete.set(true);
        pacer.update();
        assertTrue(pacer.isDue(false));
    }

    @Test
    void lostRoundDelaysOnlyOneBatch() {
        completeRoundIn(1_000);
        startRound();
        now += 2_000;
        assertFalse(pacer.isDue(false));
        timers.fireNext();
        assertTrue(pacer.isDue(false));
        completeRoundIn(1_000);
        assertTrue(pacer.isDue(false));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void longerPathBecomesTheNorm(boolean leaderChanged) {
        completeRoundIn(1_000);
        if (leaderChanged) pacer.onLeaderChanged();
        for (int tick = 0; !leaderChanged && tick < 2 * RoundTracker.WINDOW_TICKS; tick++) {
            completeRoundIn(5_000);
            pacer.tick();
        }
        startRound();
        now += 5_000;
        assertTrue(pacer.isDue(false));
    }

    @Test
    void fullBatchDoesNotWait() {
        pacer.startRound();
        pacer.addLocal(ProposalPacer.FULL_BATCH_BYTES - 100);
        assertFalse(pacer.isDue(true));
        pacer.addForwarded(proposal(100));
        assertTrue(pacer.isDue(true));
        pacer.startRound();
        assertFalse(pacer.isDue(true));
    }

    @Test
    void heldProposalsCannotFillSmallLogBuffer() {
        ProposalPacer smallPacer = pacer(80_000);
        smallPacer.startRound();
        smallPacer.addForwarded(proposal(10_000));
        assertTrue(smallPacer.isDue(true));
    }

    @Test
    void timerOfEarlierRoundIsFollowedByOneForCurrentDeadline() {
        pacer.startRound();
        assertFalse(pacer.isDue(true));
        now = 1_000;
        pacer.startRound();
        assertFalse(pacer.isDue(true));
        assertEquals(1, timers.pending.size());

        timers.fireNext();
        assertFalse(pacer.isDue(true));
        timers.fireNext();
        assertEquals(1_000 + ProposalPacer.MAX_INTERVAL_NANOS, now);
        assertEquals(2, wakeups);
        assertTrue(pacer.isDue(true));
    }

    @Test
    void forwardedProposalsAreChargedUntilTheirRoundStarts() {
        List<Message> proposals = List.of(proposal(1_000), proposal(2_000));
        proposals.forEach(pacer::addForwarded);
        assertTrue(pacer.forwardedBytes() >= 3_000);
        assertEquals(proposals, pacer.startRound());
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
