package io.quorate.spi.storage.tck;

import static io.quorate.spi.storage.tck.RaftLogContract.await;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.storage.WriteBatch;

import org.junit.jupiter.api.function.Executable;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/**
 * Scenarios for a child process on a {@link LoopDisk}. Each cuts the power as soon as one kind of
 * write is acknowledged, because the fsync of a later write would hide a missing one.
 */
final class PowerCuts {
    static final Workload WORKLOAD = Workload.SNAPSHOTS;

    /** The number of batches before the last write. The next batch replaces a suffix of the log. */
    private static final long BATCHES = 31;

    private static final long LAST_INDEX = WORKLOAD.lastIndex(BATCHES);
    private static final long COMMIT_INDEX = WORKLOAD.hardState(BATCHES).commit();
    private static final HardState NEW_VOTE = new HardState(BATCHES, 7, COMMIT_INDEX);
    private static final HardState NEW_TERM = new HardState(BATCHES + 1, 0, COMMIT_INDEX);
    private static final HardState NEW_COMMIT =
            new HardState(BATCHES, WORKLOAD.hardState(BATCHES).vote(), COMMIT_INDEX + 1);

    private PowerCuts() {}

    /** The last operation on a log before the cut. */
    enum LogCut {
        INITIALIZE,
        GROUP_COMMIT,
        ENTRIES_ONLY,
        VOTE_ONLY,
        REPLACE_SUFFIX,
        DURABLE_INDEX,
        COMPACT,
        RESET,
        TERM_ONLY,
        COMMIT_ONLY,
        GROUP_ENDING_WITH_COMMIT,
        GROUP_STARTING_WITH_COMMIT
    }

    /** The last operation on a state store before the cut. */
    enum StateCut {
        SYNC,
        EMPTY_SYNC,
        DURABLE_APPLIED,
        INSTALL,
        DEFRAGMENT,
        REOPEN,
        SYNC_AT_SAME_POSITION,
        DEFRAGMENT_DURING_COMMITS
    }

    private static List<LogEntry> newEntries() {
        return RaftLogContract.entries(LAST_INDEX + 1, LAST_INDEX + 2, BATCHES);
    }

    /**
     * Takes so long to write that the cut precedes its fsync if the durable index does not drop.
     */
    private static List<LogEntry> largeReplacement() {
        return List.of(RaftLogContract.entry(LAST_INDEX, BATCHES + 1, 16 << 20));
    }

    static void run(LogCut cut, StorageProvider provider, StorageEnv env) throws IOException {
        Runnable powerOff = LoopDisk.powerSwitch(env.directory());
        RaftLog log = provider.openLog(env);
        log.initialize(Workload.IDENTITY);
        CompletableFuture<Void> last = CompletableFuture.completedFuture(null);
        if (cut != LogCut.INITIALIZE) {
            for (long n = 1; n <= BATCHES; n++) last = WORKLOAD.append(log, n);
        }
        if (cut != LogCut.GROUP_COMMIT) await(last);
        switch (cut) {
            case INITIALIZE, GROUP_COMMIT -> {}
            case ENTRIES_ONLY -> last = log.append(newEntries(), null);
            case VOTE_ONLY -> last = log.append(List.of(), NEW_VOTE);
            case REPLACE_SUFFIX -> last = WORKLOAD.append(log, BATCHES + 1);
            case DURABLE_INDEX -> {
                CompletableFuture<Void> pending = log.append(largeReplacement(), NEW_TERM);
                while (!pending.isDone() && log.durableIndex() < log.lastIndex()) {
                    Thread.onSpinWait();
                }
            }
            case COMPACT -> log.compact(COMMIT_INDEX);
            case RESET -> log.reset(LAST_INDEX + 9, BATCHES);
            case TERM_ONLY -> last = log.append(List.of(), NEW_TERM);
            case COMMIT_ONLY -> last = log.append(List.of(), NEW_COMMIT);
            case GROUP_ENDING_WITH_COMMIT -> last = appendGroup(log, newEntries(), List.of());
            case GROUP_STARTING_WITH_COMMIT -> last = appendGroup(log, List.of(), newEntries());
        }
        await(last.thenRun(powerOff));
    }

    /**
     * Appends two batches from a callback, which typically occupies the log's writer thread, so
     * that they share an fsync. A batch without entries advances the commit index.
     */
    private static CompletableFuture<Void> appendGroup(
            RaftLog log, List<LogEntry> first, List<LogEntry> second) {
        Function<Void, CompletableFuture<Void>> group =
                _ ->
                        CompletableFuture.allOf(
                                log.append(first, first.isEmpty() ? NEW_COMMIT : null),
                                log.append(second, second.isEmpty() ? NEW_COMMIT : null));
        // Repeating the last batch does not change the content.
        return WORKLOAD.append(log, BATCHES).thenCompose(group);
    }

    /** Ends the process while its last batch is only in the page cache. */
    static void crashBeforeSync(Part part, StorageProvider provider, StorageEnv env) {
        if (part == Part.LOG) {
            RaftLog log = provider.openLog(env);
            log.initialize(Workload.IDENTITY);
            // The first writes to a file, and large ones, may sync metadata before their data.
            for (long n = 1; n <= 5; n++) await(Workload.SMALL_BATCHES.append(log, n));
            WriterProcess.report(5);
            SyncTrap.killAtNextSync();
            await(Workload.SMALL_BATCHES.append(log, 6));
        } else {
            StateStore store = provider.openState(env);
            await(WORKLOAD.commit(store, 1, Durability.SYNC));
            WriterProcess.report(1);
            SyncTrap.killAtNextSync();
            await(WORKLOAD.commit(store, 2, Durability.SYNC));
        }
    }

    /** Reports the last batch that is durable according to recovery, and cuts the power. */
    static void recover(Part part, StorageProvider provider, StorageEnv env) throws IOException {
        Runnable powerOff = LoopDisk.powerSwitch(env.directory());
        WriterProcess.report(
                part == Part.LOG
                        ? provider.openLog(env).hardState().term()
                        : provider.openState(env).durableApplied().index());
        powerOff.run();
    }

    static LogModel expected(LogCut cut) {
        LogModel before = WORKLOAD.logAfter(BATCHES, 0);
        return switch (cut) {
            case INITIALIZE -> new LogModel(0, 0, 0, List.of(), HardState.EMPTY, Workload.IDENTITY);
            case GROUP_COMMIT -> before;
            case ENTRIES_ONLY -> before.append(newEntries(), null);
            case VOTE_ONLY -> before.append(List.of(), NEW_VOTE);
            case REPLACE_SUFFIX -> WORKLOAD.logAfter(BATCHES + 1, 0);
            case DURABLE_INDEX -> before.append(largeReplacement(), NEW_TERM);
            case COMPACT -> before.compact(COMMIT_INDEX);
            case RESET -> before.reset(LAST_INDEX + 9, BATCHES);
            case TERM_ONLY -> before.append(List.of(), NEW_TERM);
            case COMMIT_ONLY -> before.append(List.of(), NEW_COMMIT);
            case GROUP_ENDING_WITH_COMMIT, GROUP_STARTING_WITH_COMMIT ->
                    before.append(newEntries(), NEW_COMMIT);
        };
    }

    /** Reports the number of the last batch that must survive. */
    static void run(StateCut cut, StorageProvider provider, StorageEnv env) throws IOException {
        Runnable powerOff = LoopDisk.powerSwitch(env.directory());
        StateStore store = provider.openState(env);
        commitWithLazyTail(store);
        CompletableFuture<Void> last = CompletableFuture.completedFuture(null);
        switch (cut) {
            case SYNC -> {
                WriterProcess.report(BATCHES + 1);
                last = WORKLOAD.commit(store, BATCHES + 1, Durability.SYNC);
            }
            case EMPTY_SYNC -> {
                WriterProcess.report(BATCHES);
                last = store.commit(new WriteBatch(), store.applied(), Durability.SYNC);
            }
            case INSTALL -> {
                WriterProcess.report(2 * BATCHES);
                WORKLOAD.stateAfter(2 * BATCHES).installIn(store);
            }
            case SYNC_AT_SAME_POSITION -> {
                // The position alone is synced first, so only the records are not durable yet.
                LogPosition position = Workload.position(BATCHES + 1);
                await(store.commit(new WriteBatch(), position, Durability.SYNC));
                WriterProcess.report(BATCHES + 1);
                last = WORKLOAD.commit(store, BATCHES + 1, Durability.SYNC);
            }
            case DURABLE_APPLIED -> {}
            case DEFRAGMENT -> store.defragment();
            case DEFRAGMENT_DURING_COMMITS ->
                    WriterProcess.report(commitDuringDefragmentation(store));
            case REOPEN -> {
                store.close();
                store = provider.openState(env);
            }
        }
        if (last.isDone()) WriterProcess.report(store.durableApplied().index());
        await(last.thenRun(powerOff));
    }

    /**
     * Syncs a few batches of {@link #WORKLOAD} during a defragmentation, waits for its end, and
     * returns the number of the last batch.
     */
    static long commitDuringDefragmentation(StateStore store) {
        // These records make the defragmentation last. The workload does not use their keyspace.
        WriteBatch ballast = new WriteBatch();
        for (int i = 0; i < 128; i++) {
            byte[] value = RaftLogContract.entry(i, 1, 64 << 10).data();
            ballast.put(StateModel.keyspace(100), WriterProcess.key(i), value);
        }
        await(store.commit(ballast, store.applied(), Durability.SYNC));
        long n = store.applied().index();
        CompletableFuture<Void> defragmentation = Races.enter(store::defragment);
        // The fsync of a commit after the end could hide a missing one.
        for (int i = 0; i == 0 || (i < 8 && !defragmentation.isDone()); i++) {
            await(WORKLOAD.commit(store, ++n, Durability.SYNC));
        }
        await(defragmentation);
        return n;
    }

    static void commitWithLazyTail(StateStore store) {
        long synced = BATCHES - 3;
        for (long n = 1; n <= BATCHES; n++) {
            await(WORKLOAD.commit(store, n, n == synced ? Durability.SYNC : Durability.LAZY));
        }
        WriterProcess.report(synced);
    }

    /** Writes after the cut, when every write and fsync fails with an I/O error. */
    static void writeToFailedDisk(Part part, StorageProvider provider, StorageEnv env)
            throws IOException {
        Runnable powerOff = LoopDisk.powerSwitch(env.directory());
        if (part == Part.LOG) {
            RaftLog log = provider.openLog(env);
            await(WORKLOAD.append(log, 1));
            powerOff.run();
            assertFatal(() -> await(WORKLOAD.append(log, 2)), log::lastIndex);
        } else {
            StateStore store = provider.openState(env);
            await(WORKLOAD.commit(store, 1, Durability.SYNC));
            powerOff.run();
            assertFatal(() -> await(WORKLOAD.commit(store, 2, Durability.SYNC)), store::applied);
        }
    }

    private static void assertFatal(Executable write, Executable laterCall) {
        Throwable thrown = assertThrows(Throwable.class, write, "a failed write was acknowledged");
        Throwable failure = thrown instanceof CompletionException ? thrown.getCause() : thrown;
        // This is how the JVM reports SIGBUS on a mapped file.
        if (failure instanceof InternalError) return;
        if (failure instanceof StorageException.CorruptionException) return;
        assertInstanceOf(StorageException.FatalException.class, failure, "an I/O error is fatal");
        assertThrows(StorageException.class, laterCall, "usable after a FatalException");
    }
}
