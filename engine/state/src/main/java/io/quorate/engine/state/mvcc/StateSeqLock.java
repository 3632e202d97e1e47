package io.quorate.engine.state.mvcc;

import io.quorate.spi.storage.StorageException;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Keeps reads apart from the moment in which another state takes the place of this one. A read
 * takes no lock: it looks at the heap and at the store one after the other, and finds out
 * afterwards whether both were of one state.
 */
public final class StateSeqLock {
    /** Odd while the state is being replaced; each state has an even number of its own. */
    private volatile long sequence;

    private volatile CompletableFuture<Void> writeDone = CompletableFuture.completedFuture(null);

    /** Replaces the state. For the apply thread. */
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
     * The answer of a read that saw one state; it is read again until there is one. Waits while the
     * state is being replaced.
     *
     * @param reader may find data corrupt that belong to two states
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

    /** The number of the state, for {@link #validate}. */
    public long sequence() {
        return sequence;
    }

    /** Whether what was read since then is of one state. */
    public boolean validate(long startSequence) {
        return startSequence % 2 == 0 && startSequence == sequence;
    }
}
