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

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/** What the groups share that open a backend on a {@link SimulatedDisk}. */
abstract class SimulatedDiskContract {
    private static final Path DIRECTORY = Path.of("/simulated/data");
    static final long TIMEOUT_SECONDS = 60;

    /** The provider under test, all of whose file access goes through {@link FileIo}. */
    protected abstract StorageProvider provider();

    /** Settings that make files of the log small. */
    protected Map<String, String> smallLogSettings() {
        return Map.of();
    }

    /** Settings that make files of the state small. */
    protected Map<String, String> smallStateSettings() {
        return Map.of();
    }

    final TestStorageEnv logEnv(SimulatedDisk disk) {
        return TestStorageEnv.forDirectory(DIRECTORY).withFileIo(disk).with(smallLogSettings());
    }

    final TestStorageEnv stateEnv(SimulatedDisk disk) {
        return TestStorageEnv.forDirectory(DIRECTORY).withFileIo(disk).with(smallStateSettings());
    }

    final RaftLog openLog(SimulatedDisk disk) {
        return openLog(logEnv(disk));
    }

    final StateStore openState(SimulatedDisk disk) {
        return openState(stateEnv(disk));
    }

    /** Opens the log; a test that wants one is skipped where the plugin holds none. */
    final RaftLog openLog(TestStorageEnv env) {
        assumeTrue(provider().parts().contains(Part.LOG), "holds no log");
        return provider().openLog(env);
    }

    /** Opens the state; a test that wants one is skipped where the plugin holds none. */
    final StateStore openState(TestStorageEnv env) {
        assumeTrue(provider().parts().contains(Part.STATE), "holds no state");
        return provider().openState(env);
    }

    /** Waits for the end of a future, whichever it is. */
    static void awaitCompletion(CompletableFuture<Void> future) {
        future.handle((done, failed) -> null).orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
    }

    /** A store on a disk without power may fail to close. */
    static void closeIgnoringFailure(AutoCloseable store) {
        try {
            store.close();
        } catch (StorageException e) {
            // The power is gone; what counts is what the next open finds.
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    /** Appends an entry and its hard state; the refusal, or null once they are durable. */
    static StorageException tryAppend(RaftLog log, int bytes) {
        try {
            long next = log.lastIndex() + 1;
            List<LogEntry> entry = List.of(RaftLogContract.entry(next, 1, bytes));
            RaftLogContract.await(log.append(entry, new HardState(1, 0, next - 1)));
            return null;
        } catch (StorageException e) {
            return e;
        } catch (CompletionException e) {
            if (e.getCause() instanceof StorageException failure) return failure;
            throw e;
        }
    }

    /** Appends entries to a log that has no reason to refuse one. */
    static void fillLog(RaftLog log, int count) {
        for (int i = 0; i < count; i++) {
            StorageException failure = tryAppend(log, 3000);
            if (failure != null) throw new AssertionError("a sound disk, but: " + failure, failure);
        }
    }
}
