package io.quorate.backend.file.wal;

import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.List;

/**
 * Completes append futures in order. While the WAL writer has more work, a dedicated thread
 * completes them concurrently with the next fsync. Otherwise the writer completes them itself,
 * which saves a thread handoff under light load.
 */
final class AppendCompleter {
    private final Thread thread;
    // Guarded by this.
    private final ArrayDeque<Completion> pendingCompletions = new ArrayDeque<>();
    private boolean completing;
    private boolean closing;

    private record Completion(List<WalBatch> batches, @Nullable StorageException failure) {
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

    void start(Thread.UncaughtExceptionHandler onFailure) {
        thread.setUncaughtExceptionHandler(onFailure);
        thread.start();
    }

    /**
     * Completes the futures on the calling thread, or queues them if earlier ones are still being
     * completed.
     */
    void complete(List<WalBatch> batches, @Nullable StorageException failure) {
        synchronized (this) {
            if (completing) {
                completeAsync(batches, failure);
                return;
            }
        }
        new Completion(batches, failure).complete();
    }

    /** Queues the futures for the completer thread. */
    synchronized void completeAsync(List<WalBatch> batches, @Nullable StorageException failure) {
        pendingCompletions.add(new Completion(batches, failure));
        completing = true;
        notifyAll();
    }

    /** Waits for queued completions and stops the thread. */
    void close() {
        synchronized (this) {
            closing = true;
            notifyAll();
        }
        if (Thread.currentThread() != thread) FileRaftLog.joinUninterruptibly(thread);
    }

    private void run() {
        for (Completion completion = takeNext(); completion != null; completion = takeNext()) {
            completion.complete();
        }
    }

    /**
     * Returns the next completion, or null after close. Calling this method marks the previous
     * completion as done.
     */
    private synchronized Completion takeNext() {
        completing = !pendingCompletions.isEmpty();
        while (pendingCompletions.isEmpty() && !closing) {
            try {
                wait();
            } catch (InterruptedException e) {
                // A dependent stage may interrupt this thread by mistake. Ignore it.
                Thread.interrupted();
            }
        }
        return pendingCompletions.poll();
    }
}
