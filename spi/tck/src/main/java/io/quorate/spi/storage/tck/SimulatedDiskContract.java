package io.quorate.spi.storage.tck;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.StorageProvider.Part;

import org.jspecify.annotations.Nullable;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/** Base class of the contracts that run a backend on a {@link SimulatedDisk}. */
abstract class SimulatedDiskContract {
    private static final Path DIRECTORY = Path.of("/simulated/data");
    static final long TIMEOUT_SECONDS = 60;

    /** Returns the provider under test. All its file access must go through {@link FileIo}. */
    protected abstract StorageProvider provider();

    /** Returns settings that keep the files of the Raft log small. */
    protected Map<String, String> smallLogSettings() {
        return Map.of();
    }

    /** Returns settings that keep the files of the state store small. */
    protected Map<String, String> smallStateSettings() {
        return Map.of();
    }

    static TestStorageEnv defaultEnv(SimulatedDisk disk) {
        return TestStorageEnv.forDirectory(DIRECTORY).withFileIo(disk);
    }

    final TestStorageEnv logEnv(SimulatedDisk disk) {
        return defaultEnv(disk).with(smallLogSettings());
    }

    final TestStorageEnv stateEnv(SimulatedDisk disk) {
        return defaultEnv(disk).with(smallStateSettings());
    }

    final RaftLog openLog(SimulatedDisk disk) {
        return openLog(logEnv(disk));
    }

    final StateStore openState(SimulatedDisk disk) {
        return openState(stateEnv(disk));
    }

    /** Opens the log, or skips the test if the provider has none. */
    final RaftLog openLog(TestStorageEnv env) {
        assumeTrue(provider().parts().contains(Part.LOG), "the provider has no Raft log");
        return provider().openLog(env);
    }

    /** Opens the state store, or skips the test if the provider has none. */
    final StateStore openState(TestStorageEnv env) {
        assumeTrue(provider().parts().contains(Part.STATE), "the provider has no state store");
        return provider().openState(env);
    }

    /** Waits until a future completes, normally or exceptionally. */
    static void awaitCompletion(CompletableFuture<Void> future) {
        future.handle((result, failure) -> null)
                .orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .join();
    }

    /** Closes a store and ignores storage failures, which are expected after a power loss. */
    static void closeIgnoringFailure(AutoCloseable store) {
        try {
            store.close();
        } catch (StorageException e) {
            // Only the result of the next open matters.
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    /**
     * Appends an entry with a hard state and waits for it. Returns the failure, or null if the
     * batch is durable.
     */
    static @Nullable StorageException tryAppend(RaftLog log, int bytes) {
        try {
            long nextIndex = log.lastIndex() + 1;
            List<LogEntry> entries = List.of(RaftLogContract.entry(nextIndex, 1, bytes));
            RaftLogContract.await(log.append(entries, new HardState(1, 0, nextIndex - 1)));
            return null;
        } catch (StorageException e) {
            return e;
        } catch (CompletionException e) {
            if (e.getCause() instanceof StorageException failure) return failure;
            throw e;
        }
    }

    /** Appends {@code count} entries and asserts that all succeed. */
    static void fillLog(RaftLog log, int count) {
        for (int i = 0; i < count; i++) {
            StorageException failure = tryAppend(log, 3000);
            if (failure != null) {
                throw new AssertionError("append failed on a healthy disk: " + failure, failure);
            }
        }
    }
}
