package io.quorate.backend.xodus;

import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;

import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * Records the first permanent failure of a store. The store and all its environments share one
 * instance, so every operation fails afterwards. Thread-safe.
 */
final class FailureLatch {
    private final StorageEnv env;
    private final Consumer<StorageException> reporter;
    private final AtomicReference<StorageException> firstFailure = new AtomicReference<>();

    FailureLatch(StorageEnv env) {
        this(env, env::reportFailure);
    }

    /** Creates a latch that passes the first failure to a reporter other than the environment. */
    FailureLatch(StorageEnv env, Consumer<StorageException> reporter) {
        this.env = env;
        this.reporter = reporter;
    }

    /** Returns the store's environment. */
    StorageEnv env() {
        return env;
    }

    /** Records and reports a failure if it is the first. Returns the first failure. */
    StorageException markFailed(StorageException failure) {
        if (firstFailure.compareAndSet(null, failure)) reporter.accept(failure);
        return Objects.requireNonNull(firstFailure.get());
    }

    /** Runs background work, whose exceptions would reach no caller. A full disk is no failure. */
    void runInBackground(Runnable work) {
        try {
            work.run();
        } catch (StorageException.NoSpaceException | StorageException.ClosedException e) {
            // The work is repeated if the store stays open.
        } catch (StorageException e) {
            markFailed(e);
        } catch (RuntimeException | Error e) {
            markUnexpected(e);
        }
    }

    /** Like {@link #markFailed}, for an exception that says nothing about the data. */
    StorageException markUnexpected(Throwable e) {
        return markFailed(
                new StorageException.FatalException(
                        "Xodus failed: " + e + "; restart this member", e));
    }

    boolean hasFailed() {
        return firstFailure.get() != null;
    }

    /** Throws the recorded failure, if there is one. */
    void throwIfFailed() {
        StorageException failure = firstFailure.get();
        if (failure != null) throw failure;
    }
}
