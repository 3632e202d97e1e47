package io.quorate.engine.node;

import static io.quorate.engine.node.testing.TestMember.await;
import static io.quorate.engine.settings.FeatureSettings.COMPACTION_BATCH_LIMIT;
import static io.quorate.engine.settings.FeatureSettings.COMPACTION_SLEEP_INTERVAL;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.GoDurations;
import io.quorate.engine.node.runtime.EventLoop;
import io.quorate.engine.node.runtime.Workers;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.mvcc.RevisionPins.Pin;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Tests the pauses between compaction batches. The test decides when each pause ends. */
class CompactionPauseTest {
    private static final Duration PAUSE = Duration.ofMillis(10);
    private static final int BATCH_LIMIT = 10;
    private static final int VERSION_COUNT = 5 * BATCH_LIMIT;

    private final BlockingQueue<Pause> pauses = new LinkedBlockingQueue<>();
    private TestMember member;

    @AfterEach
    void stop() {
        member.close();
    }

    @Test
    @Tag("SE-12")
    @Tag("FL-94")
    void commandsAreAppliedWhileACompactionPauses() throws InterruptedException {
        start(PAUSE);
        CompletableFuture<Result> compaction = compactWhileWriting();
        int pauseCount = 0;
        while (!compaction.isDone()) {
            Pause pause = pauses.poll(10, TimeUnit.MILLISECONDS);
            if (pause == null) {
                continue;
            }
            pauseCount++;
            await(member.put("other", "v"));
            assertFalse(compaction.isDone(), "compaction continued before its pause ended");
            assertNull(pauses.peek());
            assertEquals(PAUSE.toNanos(), pause.nanos);
            pause.resume.run();
        }
        assertTrue(pauseCount >= VERSION_COUNT / BATCH_LIMIT, pauseCount + " pauses");
        assertNotNull(member.get("k"));
    }

    @Test
    @Tag("FL-94")
    void zeroPauseRunsCompactionWithoutDelay() throws InterruptedException {
        start(Duration.ZERO);
        await(compactWhileWriting());
        assertEquals(0, pauses.size());
    }

    @Test
    void idleMemberCompactsWithoutPauses() {
        start(PAUSE);
        await(writeVersionsAndCompact());
        assertEquals(0, pauses.size());
    }

    @Test
    void backloggedCompactionDoesNotPause() throws InterruptedException {
        start(PAUSE);
        CompletableFuture<Result> compaction = compactWhileWriting();
        assertEquals(PAUSE.toNanos(), pauses.take().nanos);
        long revision = await(member.put("k", "later")).revision();
        await(member.node.kv().propose(new Command.Compact(revision, false)));
        await(compaction);
    }

    private void start(Duration pause) {
        member =
                new TestMember(
                                TestMember.CONFIG
                                        .with(COMPACTION_BATCH_LIMIT, BATCH_LIMIT)
                                        .with(
                                                COMPACTION_SLEEP_INTERVAL,
                                                pause.isZero() ? "-1s" : GoDurations.format(pause)),
                                new SimulatedLog(),
                                new SimulatedStore(),
                                new PauseCapturingWorkers(Workers.threads()))
                        .awaitReady();
    }

    /** Holds a compaction back with a pin until a write has made the member busy. */
    private CompletableFuture<Result> compactWhileWriting() throws InterruptedException {
        CompletableFuture<Result> compaction;
        Pause blocked;
        try (Pin _ = member.node.state().kv().pins().pin(1)) {
            compaction = writeVersionsAndCompact();
            blocked = pauses.take();
            await(member.put("other", "v"));
        }
        blocked.resume.run();
        return compaction;
    }

    private CompletableFuture<Result> writeVersionsAndCompact() {
        for (int version = 1; version <= VERSION_COUNT; version++) {
            await(member.put("k", "v" + version));
        }
        long revision = member.node.state().revision();
        return member.node.kv().propose(new Command.Compact(revision, true));
    }

    private record Pause(long nanos, Runnable resume) {}

    private final class PauseCapturingWorkers implements Workers {
        private final Workers delegate;

        PauseCapturingWorkers(Workers delegate) {
            this.delegate = delegate;
        }

        @Override
        public Worker start(String name, EventLoop loop) {
            return delegate.start(name, loop);
        }

        @Override
        public void execute(String name, Runnable task) {
            delegate.execute(name, task);
        }

        @Override
        public void executeAfter(long nanos, String name, Runnable task) {
            pauses.add(new Pause(nanos, task));
        }
    }
}
