package io.quorate.spi.storage.tck;

import static io.quorate.spi.storage.tck.RaftLogContract.await;
import static io.quorate.spi.storage.tck.RaftLogContract.entry;
import static io.quorate.spi.storage.tck.StateStoreContract.KEYS;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.WriteBatch;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Scenarios for a child process that fills a {@link LoopDisk} and then frees the space. */
final class FullDisks {
    private static final int VALUE_BYTES = 256 << 10;

    /** A backend may continue in space that it has preallocated, but no longer than this. */
    private static final long MAX_WRITES = LoopDisk.SIZE_BYTES / VALUE_BYTES;

    private static final int REJECTIONS = 3;
    private static final int QUEUE_TRIALS = 5;
    private static final int MAX_QUEUED_BATCHES = 200;

    private FullDisks() {}

    static void runLog(StorageProvider provider, TestStorageEnv env) throws IOException {
        LogModel[] model;
        try (RaftLog log = provider.openLog(env)) {
            log.initialize(Workload.IDENTITY);
            model = new LogModel[] {LogModel.of(log)};
            Runnable append =
                    () -> {
                        long index = model[0].lastIndex() + 1;
                        List<LogEntry> entries = List.of(entry(index, index, VALUE_BYTES));
                        HardState state = new HardState(index, 1, index - 1);
                        await(log.append(entries, state));
                        model[0] = model[0].append(entries, state);
                    };
            append.run();
            append.run();
            Path filler = LoopDisk.fill(env.directory());
            repeatUntilRejected(append);
            assertEquals("", model[0].difference(log), "a rejected append was not rolled back");
            assertEquals(log.lastIndex(), log.durableIndex());
            long last = log.lastIndex();
            List<LogEntry> suffix = List.of(entry(last, last + 1, 4 * VALUE_BYTES));
            HardState state = new HardState(last + 1, 2, last - 1);
            if (fits(() -> await(log.append(suffix, state)))) {
                model[0] = model[0].append(suffix, state);
            }
            assertEquals("", model[0].difference(log), "a replaced suffix was not restored");
            LoopDisk.shrink(filler, 4L * VALUE_BYTES);
            for (int i = 0; i < QUEUE_TRIALS; i++) model[0] = appendBehindLargeBatch(log, model[0]);
            LoopDisk.free(filler);
            repeatUntilAccepted(append);
        }
        try (RaftLog log = provider.openLog(env)) {
            assertEquals("", model[0].difference(log));
            Path filler = LoopDisk.fill(env.directory());
            long last = log.lastIndex();
            if (fits(() -> log.reset(last + 9, last))) model[0] = model[0].reset(last + 9, last);
            assertEquals("", model[0].difference(log), "a rejected reset had an effect");
            LoopDisk.free(filler);
        }
        assertEquals(List.of(), env.reportedFailures(), "a full disk must not be reported");
    }

    /** Queues batches that fit while the log writes one that does not. Returns the new content. */
    private static LogModel appendBehindLargeBatch(RaftLog log, LogModel before) {
        List<LogEntry> entries = new ArrayList<>();
        List<CompletableFuture<Void>> futures = new ArrayList<>();
        for (int i = 0; i < MAX_QUEUED_BATCHES && (i < 2 || !futures.getFirst().isDone()); i++) {
            int bytes = i == 0 ? 16 * VALUE_BYTES : 1;
            entries.add(entry(before.lastIndex() + 1 + i, before.hardState().term(), bytes));
            try {
                futures.add(log.append(List.of(entries.getLast()), null));
            } catch (StorageException.NoSpaceException | IllegalArgumentException e) {
                // After the rollback, the entry leaves a gap.
                break;
            }
            LockSupport.parkNanos(200_000);
        }
        int accepted = 0;
        for (int i = 0; i < futures.size(); i++) {
            CompletableFuture<Void> future = futures.get(i);
            if (!fits(() -> await(future))) continue;
            assertEquals(i, accepted, "a batch was acknowledged although an earlier one failed");
            accepted++;
        }
        LogModel after = before.append(entries.subList(0, accepted), null);
        assertEquals("", after.difference(log), "queued batches were not rolled back");
        return after;
    }

    static void runState(StorageProvider provider, TestStorageEnv env) throws IOException {
        StateModel[] model;
        try (StateStore store = provider.openState(env)) {
            model = new StateModel[] {StateModel.of(store)};
            Runnable commit =
                    () -> {
                        long index = model[0].applied().index() + 1;
                        byte[] value = entry(index, 1, VALUE_BYTES).data();
                        StateModel next = model[0].withPut(KEYS, WriterProcess.key(index), value);
                        WriteBatch batch = new WriteBatch();
                        batch.put(KEYS, WriterProcess.key(index), value);
                        CompletableFuture<Void> sync =
                                store.commit(batch, next.applied(), Durability.SYNC);
                        // The commit remains visible even if its future fails.
                        model[0] = next;
                        await(sync);
                    };
            commit.run();
            Path filler = LoopDisk.fill(env.directory());
            repeatUntilRejected(commit);
            assertEquals("", model[0].difference(store), "wrong content on a full disk");
            LoopDisk.free(filler);
            repeatUntilAccepted(commit);

            try (SnapshotInstaller installer = store.beginInstall(new LogPosition(1 << 20, 1))) {
                filler = LoopDisk.fill(env.directory());
                fits(() -> {
                    for (int i = 0; i < 16; i++) {
                        installer.put(KEYS, WriterProcess.key(i), entry(i, 2, VALUE_BYTES).data());
                    }
                    installer.prepare();
                });
            }
            assertEquals("", model[0].difference(store), "an abandoned install had an effect");
            LoopDisk.free(filler);
            repeatUntilAccepted(commit);
        }
        try (StateStore store = provider.openState(env)) {
            assertEquals("", model[0].difference(store));
            store.verify();
        }
        assertEquals(List.of(), env.reportedFailures(), "a full disk must not be reported");
    }

    private static void repeatUntilRejected(Runnable write) {
        int rejections = 0;
        for (long i = 0; i < MAX_WRITES && rejections < REJECTIONS; i++) {
            if (!fits(write)) rejections++;
        }
        assertEquals(REJECTIONS, rejections, "writes were acknowledged on a full disk");
    }

    /** Retries, because an engine may poll for free space. */
    private static void repeatUntilAccepted(Runnable write) {
        long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        while (!fits(write)) {
            assertTrue(System.nanoTime() < deadline, "writes did not resume after space was freed");
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(200));
        }
    }

    /** Returns true if the write succeeds, and false if it reports a full disk. */
    private static boolean fits(Runnable write) {
        try {
            write.run();
            return true;
        } catch (RuntimeException e) {
            Throwable failure = e instanceof CompletionException ? e.getCause() : e;
            if (failure instanceof StorageException.NoSpaceException) return false;
            throw new AssertionError("a full disk must cause NoSpaceException, not " + failure, e);
        }
    }
}
