package io.quorate.backend.xodus;

import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;

import java.util.concurrent.atomic.AtomicReference;

/**
 * The first failure of a store that is final: nothing succeeds after it, neither in the store nor
 * in any of its environments, which all share this. Safe for any thread.
 */
final class FailureLatch {
    private final StorageEnv env;
    private final AtomicReference<StorageException> firstFailure = new AtomicReference<>();

    FailureLatch(StorageEnv env) {
        this.env = env;
    }

    /** Reports a final failure, unless there was one; returns the first. */
    StorageException markFailed(StorageException failure) {
        if (firstFailure.compareAndSet(null, failure)) env.reportFailure(failure);
        return firstFailure.get();
    }

    boolean hasFailed() {
        return firstFailure.get() != null;
    }

    /** Throws the failure, if there was one. */
    void throwIfFailed() {
        StorageException failure = firstFailure.get();
        if (failure != null) throw failure;
    }
}
