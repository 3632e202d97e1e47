package io.quorate.engine.node.runtime;

import io.quorate.api.common.MemberScope;
import io.quorate.api.common.Threads;
import io.quorate.api.common.Watchdog;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;

/**
 * Runs an event loop on a dedicated thread. If the loop is idle and allows it, the thread that
 * submits work runs one iteration inline instead, which saves a thread wakeup under light load.
 * Work that arrives during that iteration is left to the dedicated thread, so the submitting thread
 * is not held indefinitely and batches still form.
 */
public final class EventLoopThread implements Workers.Worker {
    private final EventLoop loop;
    private final Thread thread;

    /** Whether an iteration is in progress. The dedicated thread runs the first. */
    private final AtomicBoolean running = new AtomicBoolean(true);

    private volatile boolean terminated;

    /** The thread that is running the current iteration. */
    private volatile @Nullable Thread runningThread;

    /** The watchdog's probe, which the dedicated thread runs between iterations. */
    private final AtomicReference<@Nullable Runnable> probe = new AtomicReference<>();

    private EventLoopThread(String name, EventLoop loop) {
        this.loop = loop;
        // A platform thread, because it does file I/O. It must not be interrupted.
        Runnable body = Watchdog.current().essential(name, this::runWatched);
        this.thread = MemberScope.platformThread().name(name).unstarted(body);
    }

    /** Starts the thread, which runs the first iteration. */
    public static EventLoopThread start(String name, EventLoop loop) {
        EventLoopThread worker = new EventLoopThread(name, loop);
        loop.setWakeup(worker::wake);
        worker.thread.start();
        return worker;
    }

    private void runWatched() {
        Runnable unwatch =
                loop.mayBlock()
                        ? () -> {}
                        : Watchdog.current().watchThread(thread.getName(), this::submitProbe);
        try {
            run();
        } finally {
            unwatch.run();
        }
    }

    private void submitProbe(Runnable task) {
        probe.set(task);
        LockSupport.unpark(thread);
    }

    private void run() {
        runOnce();
        while (!terminated) {
            Runnable task = probe.getAndSet(null);
            if (task != null) task.run();
            if (loop.hasWork() && running.compareAndSet(false, true)) {
                runOnce();
            } else {
                LockSupport.park(this);
                // Clear a stray interrupt, or park() would return immediately and the loop would
                // spin.
                Thread.interrupted();
            }
        }
    }

    /**
     * Runs one iteration. Work that arrives meanwhile triggers no wakeup, so the caller must check
     * for it afterwards.
     */
    private void runOnce() {
        runningThread = Thread.currentThread();
        boolean keepRunning = false;
        try {
            keepRunning = loop.runOnce();
        } finally {
            runningThread = null;
            if (keepRunning) {
                running.set(false);
            } else {
                terminated = true; // The running flag stays set, so no further iteration starts.
                LockSupport.unpark(thread);
            }
        }
    }

    private void wake() {
        if (!running.compareAndSet(false, true)) {
            return;
        }
        if (loop.canRunInline()) {
            runOnce();
        } else {
            running.set(false);
        }
        if (!terminated && loop.hasWork()) {
            LockSupport.unpark(thread);
        }
    }

    /** Returns whether an iteration is in progress. */
    boolean isRunning() {
        return running.get();
    }

    @Override
    public void join() {
        // Ignores interrupts: the storage must not be closed while the thread is using it.
        if (runningThread != Thread.currentThread()) Threads.joinUninterruptibly(thread);
    }
}
