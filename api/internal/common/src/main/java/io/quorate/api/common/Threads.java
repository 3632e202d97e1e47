package io.quorate.api.common;

/** Waits for threads. Thread-safe. */
public final class Threads {
    private Threads() {}

    /**
     * Waits until a thread has ended, even if the caller is interrupted. Keeps the interrupt
     * status.
     */
    public static void joinUninterruptibly(Thread thread) {
        boolean interrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) Thread.currentThread().interrupt();
    }
}
