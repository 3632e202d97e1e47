package io.quorate.engine.node.runtime;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/**
 * Takes the turns of a loop in a thread of its own and, if the loop may turn anywhere, also in the
 * thread that brings work while the loop is idle: with little to do a call wakes one thread less.
 * Such a thread takes one turn; what came up meanwhile is done by the loop's own, so that nobody
 * works for the others without end, and that there are batches.
 */
public final class EventLoopThread implements Workers.Worker {
    private final EventLoop loop;
    private final Thread thread;

    /** Whether somebody takes a turn now; the own thread does first. */
    private final AtomicBoolean running = new AtomicBoolean(true);

    private volatile boolean terminated;

    /** The thread that takes the turn. */
    private volatile Thread runningThread;

    private EventLoopThread(String name, EventLoop loop) {
        this.loop = loop;
        // A platform thread: it does file I/O, and nobody may interrupt it.
        this.thread = Thread.ofPlatform().name(name).unstarted(this::run);
    }

    /** Begins to take the turns, the first one in the new thread. */
    public static EventLoopThread start(String name, EventLoop loop) {
        EventLoopThread worker = new EventLoopThread(name, loop);
        loop.setWakeup(worker::wake);
        worker.thread.start();
        return worker;
    }

    private void run() {
        runOnce();
        while (!terminated) {
            if (loop.hasWork() && running.compareAndSet(false, true)) {
                runOnce();
            } else {
                LockSupport.park(this);
                // Nobody may interrupt this thread; a stray interrupt must not make the loop spin.
                Thread.interrupted();
            }
        }
    }

    /**
     * Work that comes during a turn wakes nobody: the thread that takes the turn looks again after
     * it.
     */
    private void runOnce() {
        runningThread = Thread.currentThread();
        boolean more = loop.runOnce();
        runningThread = null;
        if (more) {
            running.set(false);
        } else {
            terminated = true; // and taken for ever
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
        if (terminated || loop.hasWork()) {
            LockSupport.unpark(thread);
        }
    }

    /** Whether somebody takes a turn at this moment. */
    boolean isRunning() {
        return running.get();
    }

    @Override
    public void join() {
        boolean interrupted = false;
        while (runningThread != Thread.currentThread() && thread.isAlive()) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                // The storage must not be closed under a thread that uses it.
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
