package io.quorate.engine.state.mvcc;

import io.quorate.spi.storage.StorageException;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * A sequence lock that isolates reads from snapshot installs. A read accesses the index and the
 * store without locking, and validates afterwards that both belonged to the same state.
 */
public final class StateSeqLock {
    /** Odd while the state is being replaced, and a new even number afterwards. */
    private volatile long sequence;

    private volatile CompletableFuture<Void> writeDone = CompletableFuture.completedFuture(null);

    /** Runs an action that replaces the state. Must be called on the apply thread. */
    public void write(Runnable replacement) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        writeDone = done;
        sequence++;
        try {
            replacement.run();
        } finally {
            sequence++;
            done.complete(null);
        }
    }

    /**
     * Runs a read, and retries it until no replacement has overlapped it. Blocks while a
     * replacement is in progress.
     *
     * @param reader may throw a spurious corruption error if it sees two different states, which
     *     also causes a retry
     */
    public <T> T read(Supplier<T> reader) {
        while (true) {
            writeDone.join();
            long startSequence = sequence;
            try {
                T result = reader.get();
                if (validate(startSequence)) return result;
            } catch (StorageException.CorruptionException e) {
                if (validate(startSequence)) throw e;
            }
        }
    }

    /**
     * Returns whether no replacement has been in progress since {@code startSequence} was obtained.
     */
    public boolean validate(long startSequence) {
        return startSequence % 2 == 0 && startSequence == sequence;
    }
}
