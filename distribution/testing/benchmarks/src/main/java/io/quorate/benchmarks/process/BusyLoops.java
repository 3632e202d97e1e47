package io.quorate.benchmarks.process;

/**
 * Spinning threads that compete with the servers for CPU, like other programs on a member's host.
 */
public final class BusyLoops implements AutoCloseable {
    private volatile boolean closed;

    public BusyLoops(int count) {
        for (int i = 0; i < count; i++) {
            Thread.ofPlatform().daemon().name("busy-loop").start(this::spin);
        }
    }

    private void spin() {
        // No Thread.onSpinWait(): a hypervisor would react to it by descheduling the virtual CPU.
        while (!closed) {}
    }

    @Override
    public void close() {
        closed = true;
    }
}
