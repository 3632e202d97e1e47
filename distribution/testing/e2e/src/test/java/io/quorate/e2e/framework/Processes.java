package io.quorate.e2e.framework;

import java.util.List;
import java.util.concurrent.locks.LockSupport;

/** Terminates processes that tests have started. */
public final class Processes {
    private Processes() {}

    /**
     * Sends SIGKILL to a process and its descendants, and waits until they have exited.
     *
     * <p>It does not use {@code onExit()}, which can wait for an unrelated process or thread that
     * has reused the PID.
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
