package io.quorate.backend.xodus;

import io.quorate.spi.storage.tck.SimulatedDisk;
import io.quorate.spi.storage.tck.SimulatedDisk.Operation;

import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.function.Predicate;

/** Blocks matching operations on a simulated disk until {@link #release()} is called. */
final class DiskOperationBlocker {
    private final SimulatedDisk disk;
    private final Predicate<Operation> shouldBlock;
    private final CountDownLatch firstBlocked = new CountDownLatch(1);
    private boolean released; // guarded by the disk

    DiskOperationBlocker(SimulatedDisk disk, Predicate<Operation> shouldBlock) {
        this.disk = disk;
        this.shouldBlock = shouldBlock;
        disk.injectFaults(this::blockIfMatching);
    }

    /**
     * Called with the disk's monitor held. Waiting releases the monitor, so other operations
     * proceed.
     */
    private void blockIfMatching(Operation operation, Path path) throws InterruptedIOException {
        if (!shouldBlock.test(operation)) return;
        firstBlocked.countDown();
        try {
            while (!released) disk.wait();
        } catch (InterruptedException e) {
            throw new InterruptedIOException();
        }
    }

    /** Waits until an operation is blocked. */
    void awaitBlocked() throws InterruptedException {
        firstBlocked.await();
    }

    void release() {
        synchronized (disk) {
            released = true;
            disk.notifyAll();
        }
    }
}
