package io.quorate.e2e.framework;

import java.util.List;
import java.util.concurrent.locks.LockSupport;

/** How tests end the processes that they started. */
public final class Processes {
    private Processes() {}

    /**
     * Kills a process and what it has started at once (SIGKILL), and waits until they are gone.
     *
     * <p>Not by {@code onExit()}: for a process that is gone by then it waits for the process that
     * has got its number since, and threads have numbers too.
     */
    public static void kill(Process process) {
        List<ProcessHandle> children = process.descendants().toList();
        process.destroyForcibly();
        children.forEach(ProcessHandle::destroyForcibly);
        try {
            process.waitFor();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
        for (ProcessHandle child : children) {
            while (child.isAlive()) LockSupport.parkNanos(1_000_000);
        }
    }
}
