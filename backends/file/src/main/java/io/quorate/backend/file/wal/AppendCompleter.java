package io.quorate.backend.file.wal;

import io.quorate.spi.storage.StorageException;

import java.util.ArrayDeque;
import java.util.List;

/**
 * Completes the futures of units, in order. While the writer has more to write that is done in a
 * thread of its own beside the next force; else the writer does it, which spares a lone append the
 * hand-over.
 */
final class AppendCompleter {
    private final Thread thread;
    // Guarded by this.
    private final ArrayDeque<Completion> queue = new ArrayDeque<>();
    private boolean completing;
    private boolean closing;

    private record Completion(List<WalBatch> batches, StorageException failure) {
        void complete() {
            for (WalBatch batch : batches) {
                if (failure == null) batch.future.complete(null);
                else batch.future.completeExceptionally(failure);
            }
        }
    }

    AppendCompleter() {
        thread = Thread.ofPlatform().daemon().name("quorate-log-completer").unstarted(this::run);
    }

    void start() {
        thread.start();
    }

    /** Completes units, before this returns unless others are still being completed. */
    void complete(List<WalBatch> batches, StorageException failure) {
        synchronized (this) {
            if (completing) {
                completeAsync(batches, failure);
                return;
            }
        }
        new Completion(batches, failure).complete();
    }

    /** Has units completed by the other thread. */
    synchronized void completeAsync(List<WalBatch> batches, StorageException failure) {
        queue.add(new Completion(batches, failure));
        completing = true;
        notifyAll();
    }

    /** Waits for what was handed over and ends the thread. */
    void close() {
        synchronized (this) {
            closing = true;
            notifyAll();
        }
        if (Thread.currentThread() != thread) FileRaftLog.joinUninterruptibly(thread);
    }

    private void run() {
        for (Completion completion = next(); completion != null; completion = next()) {
            completion.complete();
        }
    }

    /** The next batch, or null at the end. What next() gave before counts as completed. */
    private synchronized Completion next() {
        completing = !queue.isEmpty();
        while (queue.isEmpty() && !closing) {
            try {
                wait();
            } catch (InterruptedException e) {
                // Code that hangs on a future may interrupt this thread by mistake; the thread goes
                // on.
                Thread.interrupted();
            }
        }
        return queue.poll();
    }
}
