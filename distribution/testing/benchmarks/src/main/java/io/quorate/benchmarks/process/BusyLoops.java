package io.quorate.benchmarks.process;

/** Threads that want a core each, as other programs on a member's machine do. */
public final class BusyLoops implements AutoCloseable {
    private volatile boolean closed;

    public BusyLoops(int count) {
        for (int i = 0; i < count; i++) Thread.ofPlatform().daemon().name("busy").start(this::spin);
    }

    private void spin() {
        // Without onSpinWait, for which a hypervisor would give the core away.
        while (!closed) {}
    }

    @Override
    public void close() {
        closed = true;
    }
}
