package io.quorate.engine.node.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.MemberScope;
import io.quorate.api.common.Watchdog;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;

@Timeout(60)
class EventLoopThreadTest {
    private static final Runnable STOP = () -> {};

    private final TaskLoop loop = new TaskLoop();
    private EventLoopThread worker;

    @AfterEach
    void stop() {
        if (worker != null) {
            loop.mailbox.post(STOP);
            worker.join();
        }
    }

    @Test
    void idleLoopRunsInlineOnSubmittingThread() {
        start(true);
        assertSame(Thread.currentThread(), runTaskAndGetThread());
        assertSame(Thread.currentThread(), runTaskAndGetThread(), "again");
    }

    @Test
    void loopNeverRunsInlineUnlessAllowed() throws InterruptedException {
        start(false);
        BlockingQueue<Thread> executingThreads = new LinkedBlockingQueue<>();
        loop.mailbox.post(() -> executingThreads.add(Thread.currentThread()));
        assertNotSame(Thread.currentThread(), executingThreads.take());
    }

    @Test
    void workSubmittedDuringIterationRunsOnLoopThread() throws InterruptedException {
        start(true);
        BlockingQueue<Thread> executingThreads = new LinkedBlockingQueue<>();
        loop.mailbox.post(
                () -> loop.mailbox.post(() -> executingThreads.add(Thread.currentThread())));
        assertNotSame(Thread.currentThread(), executingThreads.take());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void iterationsNeverOverlapAndNoTaskIsLost(boolean inline) throws InterruptedException {
        start(inline);
        int writerCount = 4;
        int tasksPerWriter = 30_000;
        AtomicInteger activeTasks = new AtomicInteger();
        int[] completedTasks = new int[1]; // accessed only by the loop
        CountDownLatch allCompleted = new CountDownLatch(writerCount * tasksPerWriter);
        List<Thread> threads = new ArrayList<>();
        for (int writer = 0; writer < writerCount; writer++) {
            threads.add(
                    Thread.ofVirtual()
                            .start(() -> {
                                for (int i = 0; i < tasksPerWriter; i++) {
                                    loop.mailbox.post(() -> {
                                        assertEquals(1, activeTasks.incrementAndGet());
                                        completedTasks[0]++;
                                        activeTasks.decrementAndGet();
                                        allCompleted.countDown();
                                    });
                                }
                            }));
        }
        allCompleted.await();
        assertEquals(writerCount * tasksPerWriter, completedTasks[0]);
        assertTrue(loop.failures.isEmpty(), loop.failures.toString());
        for (Thread thread : threads) {
            thread.join();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void joinFromInsideIterationReturnsImmediately(boolean inline) throws InterruptedException {
        start(inline);
        CountDownLatch joinReturned = new CountDownLatch(1);
        loop.mailbox.post(() -> {
            worker.join();
            joinReturned.countDown();
        });
        joinReturned.await();
    }

    @Test
    void strayInterruptDoesNotStopLoop() throws InterruptedException {
        start(false);
        BlockingQueue<Thread> executingThreads = new LinkedBlockingQueue<>();
        loop.mailbox.post(() -> executingThreads.add(Thread.currentThread()));
        executingThreads.take().interrupt();
        loop.mailbox.post(() -> executingThreads.add(Thread.currentThread()));
        assertTrue(executingThreads.take().isAlive());
    }

    private void start(boolean inline) {
        loop.inline = inline;
        worker = EventLoopThread.start("loop", loop);
        loop.awaitFirstIteration(worker);
    }

    /** Submits a task that must run inline, and returns the thread that ran it. */
    @Test
    void blockedLoopIsStalledUntilItResumes() {
        try (var scope = MemberScope.ofProcess()) {
            Watchdog watchdog = scope.watchdog();
            var watched = new TaskLoop();
            EventLoopThread worker = scope.start(() -> EventLoopThread.start("watched", watched));
            watched.awaitFirstIteration(worker);
            var release = new CompletableFuture<Void>();
            try {
                watched.mailbox.post(release::join);
                Wait.until(() -> {
                    watchdog.check(3, _ -> 0);
                    return watchdog.failure().isPresent();
                });
                assertEquals(
                        "the background thread watched is stalled",
                        watchdog.failure().orElseThrow());

                release.complete(null);
                Wait.until(() -> {
                    watchdog.check(3, _ -> 0);
                    return watchdog.failure().isEmpty();
                });
            } finally {
                release.complete(null);
                watched.mailbox.post(STOP);
                worker.join();
            }
        }
    }

    private Thread runTaskAndGetThread() {
        BlockingQueue<Thread> executingThreads = new LinkedBlockingQueue<>();
        loop.mailbox.post(() -> executingThreads.add(Thread.currentThread()));
        Thread thread = executingThreads.poll();
        assertFalse(thread == null, "the task did not run inline");
        return thread;
    }

    /** A loop that runs the posted tasks. */
    private static final class TaskLoop implements EventLoop {
        private final Mailbox<Runnable> mailbox = new Mailbox<>();
        private final Deque<Runnable> tasks = new ArrayDeque<>();
        private final List<Throwable> failures = new ArrayList<>();
        private boolean inline;

        @Override
        public boolean runOnce() {
            mailbox.drainTo(tasks);
            boolean keepRunning = true;
            for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
                keepRunning &= task != STOP;
                try {
                    task.run();
                } catch (Throwable t) {
                    failures.add(t);
                }
            }
            return keepRunning;
        }

        @Override
        public boolean hasWork() {
            return !mailbox.isEmpty();
        }

        @Override
        public boolean canRunInline() {
            return inline;
        }

        @Override
        public void setWakeup(Runnable wakeup) {
            mailbox.setWakeup(wakeup);
        }

        private void awaitFirstIteration(EventLoopThread worker) {
            Wait.until(() -> !worker.isRunning());
        }
    }
}
