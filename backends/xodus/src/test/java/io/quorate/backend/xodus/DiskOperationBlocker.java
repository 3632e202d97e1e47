package io.quorate.backend.xodus;

import io.quorate.spi.storage.tck.SimulatedDisk;
import io.quorate.spi.storage.tck.SimulatedDisk.Operation;

import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.function.Predicate;

/** Some calls to a disk that are not answered until {@link #release()}; others go on. */
final class DiskOperationBlocker {
    private final SimulatedDisk disk;
    private final Predicate<Operation> shouldBlock;
    private final CountDownLatch firstBlocked = new CountDownLatch(1);
    private boolean released; // guarded by the disk

    DiskOperationBlocker(SimulatedDisk disk, Predicate<Operation> shouldBlock) {
        this.disk = disk;
        this.shouldBlock = shouldBlock;
        disk.injectFaults(this::block);
    }

    /** The disk calls this with its monitor, which is free while it waits. */
    private void block(Operation operation, Path path) throws InterruptedIOException {
        if (!shouldBlock.test(operation)) return;
        firstBlocked.countDown();
        try {
            while (!released) disk.wait();
        } catch (InterruptedException e) {
            throw new InterruptedIOException();
        }
    }

    /** Waits until there is one. */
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
