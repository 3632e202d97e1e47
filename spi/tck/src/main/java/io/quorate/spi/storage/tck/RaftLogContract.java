package io.quorate.spi.storage.tck;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Functional tests of the {@link RaftLog} contract, without crashes. Every provider of a Raft log
 * extends this class. The tests of overlapping calls and large writes also reopen a durable log.
 */
public abstract class RaftLogContract {
    private static final long TIMEOUT_SECONDS = 60;

    @TempDir Path directory;
    private TestStorageEnv env;
    private RaftLog log;

    /** Returns the provider under test. */
    protected abstract StorageProvider provider();

    /** Returns settings that keep files small, so that the tests span many files. */
    protected Map<String, String> smallFileSettings() {
        return Map.of();
    }

    @BeforeEach
    void openLog() {
        assumeTrue(
                provider().parts().contains(StorageProvider.Part.LOG),
                "the provider has no Raft log");
        open(TestStorageEnv.forDirectory(directory).with(smallFileSettings()));
    }

    private void open(TestStorageEnv newEnv) {
        if (log != null) log.close();
        env = newEnv;
        log = provider().openLog(env);
    }

    /** Reopens a durable log, and asserts that it matches a model. */
    private void assertSurvivesReopen(LogModel model, String operation) {
        if (provider().capabilities().durable()) open(env);
        assertEquals("", model.difference(log), "after " + operation + " and a reopen");
    }

    @AfterEach
    void closeLog() {
        if (log != null) log.close();
    }

    static LogEntry entry(long index, long term, int bytes) {
        byte[] data = new byte[bytes];
        new SplittableRandom(index * 31 + term).nextBytes(data);
        return new LogEntry(index, term, (int) (index % 3), data);
    }

    static List<LogEntry> entries(long firstIndex, long lastIndex, long term) {
        List<LogEntry> entries = new ArrayList<>();
        for (long i = firstIndex; i <= lastIndex; i++) {
            entries.add(entry(i, term, 40 + (int) (i % 200)));
        }
        return entries;
    }

    static void await(CompletableFuture<?> future) {
        future.orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
    }

    static void assertEntriesEqual(List<LogEntry> expected, List<LogEntry> actual) {
        assertEquals(expected.size(), actual.size());
        for (int i = 0; i < expected.size(); i++) {
            LogEntry expectedEntry = expected.get(i);
            LogEntry actualEntry = actual.get(i);
            assertEquals(expectedEntry.index(), actualEntry.index());
            assertEquals(expectedEntry.term(), actualEntry.term());
            assertEquals(expectedEntry.type(), actualEntry.type(), "entry type");
            assertArrayEquals(expectedEntry.data(), actualEntry.data());
        }
    }

    private List<LogEntry> readAll() {
        return log.read(log.baseIndex() + 1, log.lastIndex() + 1, Long.MAX_VALUE);
    }

    @Test
    void newLogIsEmpty() {
        assertNull(log.identity());
        assertEquals(0, log.baseIndex());
        assertEquals(0, log.baseTerm());
        assertEquals(0, log.lastIndex());
        assertEquals(0, log.durableIndex());
        assertEquals(0, log.term(0));
        assertEquals(HardState.EMPTY, log.hardState());
        assertEquals(List.of(), log.read(1, 1, 100));
    }

    @Test
    void identityIsWrittenOnce() {
        log.initialize(new LogIdentity(-5, 7));
        log.initialize(new LogIdentity(-5, 7));
        assertThrows(IllegalArgumentException.class, () -> log.initialize(new LogIdentity(1, 7)));
        assertThrows(IllegalArgumentException.class, () -> log.initialize(new LogIdentity(-5, 2)));
        assertEquals(new LogIdentity(-5, 7), log.identity());
    }

    @Test
    void appendedEntriesAreReadBack() {
        List<LogEntry> entries = entries(1, 300, 2);
        await(log.append(entries, new HardState(2, 9, 0)));
        assertEquals(300, log.lastIndex());
        assertEquals(300, log.durableIndex());
        assertEquals(new HardState(2, 9, 0), log.hardState());
        assertEquals(2, log.term(300));
        assertEntriesEqual(entries, readAll());
        assertEntriesEqual(entries.subList(99, 120), log.read(100, 121, Long.MAX_VALUE));
    }

    @Test
    void appendIsVisibleBeforeItIsDurable() {
        CompletableFuture<Void> future = log.append(entries(1, 5, 1), null);
        assertEquals(5, log.lastIndex());
        assertEquals(5, log.read(1, 6, Long.MAX_VALUE).size());
        assertTrue(log.durableIndex() <= log.lastIndex());
        await(future);
        assertEquals(5, log.durableIndex());
    }

    @Test
    void appendsHardStateWithoutEntries() {
        await(log.append(List.of(), new HardState(4, 2, 0)));
        assertEquals(new HardState(4, 2, 0), log.hardState());
        await(log.append(List.of(), null));
        assertEquals(new HardState(4, 2, 0), log.hardState());
    }

    @Test
    void appendRejectsGaps() {
        await(log.append(entries(1, 3, 1), null));
        assertThrows(IllegalArgumentException.class, () -> log.append(entries(5, 6, 1), null));
        List<LogEntry> entriesWithGap = List.of(entry(4, 1, 1), entry(6, 1, 1));
        assertThrows(
                IllegalArgumentException.class,
                () -> log.append(entriesWithGap, new HardState(2, 2, 0)));
        assertEquals(HardState.EMPTY, log.hardState());
        assertEquals(3, log.lastIndex());
    }

    @Test
    void uncommittedSuffixIsReplaced() {
        await(log.append(entries(1, 10, 1), new HardState(1, 1, 6)));
        List<LogEntry> replacementEntries = entries(7, 8, 2);
        CompletableFuture<Void> appendFuture =
                log.append(replacementEntries, new HardState(2, 1, 6));
        assertEquals(8, log.lastIndex());
        assertTrue(log.durableIndex() <= 8);
        await(appendFuture);
        assertEquals(8, log.durableIndex());
        assertEquals(2, log.term(7));
        assertEquals(1, log.term(6));
        assertEntriesEqual(replacementEntries, log.read(7, 9, Long.MAX_VALUE));
    }

    @Test
    void committedEntriesAreNotReplaced() {
        await(log.append(entries(1, 10, 1), new HardState(1, 1, 6)));
        assertThrows(IllegalArgumentException.class, () -> log.append(entries(6, 7, 2), null));
        assertEquals(10, log.lastIndex());
    }

    @Test
    void readHonorsByteLimitButReturnsAtLeastOneEntry() {
        List<LogEntry> entries = new ArrayList<>();
        for (int i = 1; i <= 10; i++) entries.add(entry(i, 1, 100));
        await(log.append(entries, null));
        assertEquals(3, log.read(1, 11, 300).size());
        assertEquals(2, log.read(1, 11, 299).size());
        assertEquals(1, log.read(1, 11, 1).size());
        assertEquals(1, log.read(4, 11, 0).size());
        await(log.append(List.of(entry(11, 1, 900), entry(12, 1, 1)), null));
        assertEquals(1, log.read(10, 13, 300).size());
    }

    @Test
    void readRejectsOutOfRangeIndexes() {
        await(log.append(entries(1, 10, 1), new HardState(1, 0, 10)));
        log.compact(4);
        assertThrows(IllegalArgumentException.class, () -> log.read(4, 6, 100));
        assertThrows(IllegalArgumentException.class, () -> log.read(9, 12, 100));
        assertThrows(IllegalArgumentException.class, () -> log.term(3));
        assertThrows(IllegalArgumentException.class, () -> log.term(11));
    }

    @Test
    void compactAdvancesBaseAndKeepsLaterEntries() {
        List<LogEntry> entries = entries(1, 100, 3);
        await(log.append(entries, new HardState(3, 0, 100)));
        assertThrows(IllegalArgumentException.class, () -> log.compact(101));
        log.compact(60);
        assertEquals(60, log.baseIndex());
        assertEquals(3, log.baseTerm());
        assertEquals(3, log.term(60));
        assertEntriesEqual(entries.subList(60, 100), readAll());
        log.compact(10);
        assertEquals(60, log.baseIndex());
        log.compact(100);
        assertEquals(100, log.lastIndex());
        await(log.append(entries(101, 102, 4), null));
        assertEquals(102, log.lastIndex());
    }

    @Test
    void resetDiscardsEntriesAndKeepsVote() {
        await(log.append(entries(1, 20, 1), new HardState(5, 3, 10)));
        log.reset(500, 4);
        assertEquals(500, log.baseIndex());
        assertEquals(4, log.baseTerm());
        assertEquals(500, log.lastIndex());
        assertEquals(500, log.durableIndex());
        assertEquals(new HardState(5, 3, 500), log.hardState());
        await(log.append(entries(501, 503, 5), null));
        assertEntriesEqual(entries(501, 503, 5), readAll());
        await(log.append(List.of(), new HardState(5, 3, 503)));
        log.reset(502, 5);
        assertEquals(502, log.lastIndex());
        assertEquals(new HardState(5, 3, 503), log.hardState());
    }

    @Test
    void futuresCompleteInOrder() {
        Queue<Integer> outOfOrderIndexes = new ConcurrentLinkedQueue<>();
        List<CompletableFuture<Void>> callbacks = new ArrayList<>();
        CompletableFuture<Void> appendFuture = CompletableFuture.completedFuture(null);
        for (int i = 1; i <= 500; i++) {
            int number = i;
            CompletableFuture<Void> previousFuture = appendFuture;
            appendFuture = log.append(List.of(entry(i, 1, 64)), null);
            callbacks.add(
                    appendFuture.thenRun(() -> {
                        if (!previousFuture.isDone()) outOfOrderIndexes.add(number);
                    }));
        }
        callbacks.forEach(RaftLogContract::await);
        assertEquals(
                List.of(),
                List.copyOf(outOfOrderIndexes),
                "these appends completed before their predecessor");
        assertEquals(500, log.durableIndex());
    }

    /**
     * Threads write in round-robin order while the others read. Each writer must see all earlier
     * writes.
     */
    @Test
    void acceptsSerializedWritesFromMultipleThreads() throws InterruptedException {
        int threadCount = 4;
        int stepCount = threadCount * Seeds.repetitions(50);
        Queue<CompletableFuture<Void>> appendFutures = new ConcurrentLinkedQueue<>();
        Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
        AtomicInteger step = new AtomicInteger();
        List<Thread> workers = new ArrayList<>();
        for (int i = 0; i < threadCount; i++) {
            int number = i;
            workers.add(
                    Thread.ofPlatform()
                            .start(() -> {
                                try {
                                    int currentStep;
                                    while ((currentStep = step.get()) < stepCount) {
                                        if (currentStep % threadCount == number) {
                                            writeStep(currentStep, appendFutures);
                                            step.set(currentStep + 1);
                                        } else {
                                            assertTrue(log.lastIndex() >= 3L * currentStep);
                                            assertTrue(log.durableIndex() <= log.lastIndex());
                                        }
                                    }
                                } catch (Throwable e) {
                                    failures.add(e);
                                    // Release the other threads.
                                    step.set(Integer.MAX_VALUE);
                                }
                            }));
        }
        for (Thread thread : workers) thread.join();
        assertEquals(List.of(), List.copyOf(failures));
        appendFutures.forEach(RaftLogContract::await);
        long lastIndex = 3L * stepCount;
        assertEquals(lastIndex, log.durableIndex());
        assertEquals(new HardState(1, 7, lastIndex - 3), log.hardState());
        List<LogEntry> expectedEntries = entries(lastIndex - 2, lastIndex, 1);
        assertEntriesEqual(expectedEntries, log.read(lastIndex - 2, lastIndex + 1, Long.MAX_VALUE));
    }

    @Test
    void acceptsEachWriteFromDifferentThread() {
        LogIdentity identity = new LogIdentity(8, 9);
        runInNewThread(() -> log.initialize(identity));
        runInNewThread(() -> await(log.append(entries(1, 9, 1), new HardState(1, 2, 9))));
        runInNewThread(() -> log.compact(4));
        runInNewThread(() -> log.reset(30, 2));
        runInNewThread(() -> await(log.append(entries(31, 33, 2), null)));
        assertEquals(identity, log.identity());
        assertEquals(new HardState(1, 2, 30), log.hardState());
        assertEntriesEqual(entries(31, 33, 2), readAll());
    }

    private static void runInNewThread(Runnable write) {
        await(Races.start(write));
    }

    /** Appends three entries. Some steps also compact the log or replace its uncommitted suffix. */
    private void writeStep(int step, Queue<CompletableFuture<Void>> appendFutures) {
        long firstIndex = 3L * step + 1;
        assertEquals(firstIndex - 1, log.lastIndex());
        if (step > 0) assertEquals(1, log.term(firstIndex - 1));
        long compactIndex = Math.min(firstIndex - 4, log.durableIndex());
        if (step % 20 == 19 && compactIndex > log.baseIndex()) log.compact(compactIndex);
        if (step % 7 == 6) {
            appendFutures.add(log.append(entries(firstIndex, firstIndex + 1, 1), null));
            assertEquals(firstIndex + 1, log.lastIndex());
        }
        HardState hardState = new HardState(1, 7, firstIndex - 1);
        appendFutures.add(log.append(entries(firstIndex, firstIndex + 2, 1), hardState));
        assertEquals(hardState, log.hardState());
    }

    @Test
    void emptyAppendCompletesAfterPreviousAppend() {
        for (int i = 1; i <= 200; i++) {
            CompletableFuture<Void> appendFuture = log.append(entries(i, i, 1), null);
            await(log.append(List.of(), null));
            assertTrue(appendFuture.isDone(), "append " + i);
            assertEquals(i, log.durableIndex());
        }
    }

    /**
     * The engine appends and compacts from a completion callback when it runs the Raft event loop
     * inline on the thread that completes an append.
     */
    @Test
    void allowsAppendFromCompletionCallback() {
        int batchCount = 200;
        CompletableFuture<Void> finished = new CompletableFuture<>();
        appendNext(1, batchCount, finished);
        await(finished);
        assertEquals(batchCount, log.lastIndex());
        assertEquals(batchCount, log.durableIndex());
        assertEntriesEqual(
                List.of(entry(batchCount, 1, 30)),
                log.read(batchCount, batchCount + 1, Long.MAX_VALUE));
    }

    private void appendNext(long index, int lastIndex, CompletableFuture<Void> finished) {
        try {
            if (index % 20 == 0) log.compact(index - 2);
            log.append(List.of(entry(index, 1, 30)), new HardState(1, 1, index - 1))
                    .whenComplete((done, thrown) -> {
                        if (thrown != null) finished.completeExceptionally(thrown);
                        else if (index == lastIndex) finished.complete(null);
                        else appendNext(index + 1, lastIndex, finished);
                    });
        } catch (RuntimeException | Error e) {
            finished.completeExceptionally(e);
        }
    }

    /** Uses the default settings. A quick check only appends the batch. */
    @ParameterizedTest
    @EnumSource
    void largeWritesMatchModel(LargeWrites.Append shape, @TempDir Path other) {
        open(TestStorageEnv.forDirectory(other));
        List<LogEntry> entries = LargeWrites.entries(shape, provider().capabilities());
        HardState state = new HardState(2, 7, 0);
        LogModel model = LogModel.of(log).append(entries, state);
        Races.readWhile(
                List.of(Races.polling(() -> assertAllOrNoneAreDurable(entries.size()))),
                () -> {
                    CompletableFuture<Void> durable = log.append(entries, state);
                    assertEquals("", model.difference(log), "after the append");
                    await(durable);
                });
        assertEquals(entries.size(), log.durableIndex());
        assertSurvivesReopen(model, "the append");
        if (Seeds.isQuickCheck()) return;

        for (long maxBytes : new long[] {1 << 20, 1L << 32}) assertReadsInPages(entries, maxBytes);

        int keptCount = entries.size() / 2;
        List<LogEntry> replacement = entries(keptCount + 1, keptCount + 2, 2);
        await(log.append(replacement, null));
        LogModel replaced = model.append(replacement, null);
        assertSurvivesReopen(replaced, "a replacement");

        log.compact(keptCount + 1);
        assertSurvivesReopen(replaced.compact(keptCount + 1), "a compaction");
    }

    private void assertAllOrNoneAreDurable(long count) {
        long durableIndex = log.durableIndex();
        assertTrue(durableIndex == 0 || durableIndex == count, "partial batch");
    }

    /** Asserts that each read returns the longest prefix that fits. */
    private void assertReadsInPages(List<LogEntry> entries, long maxBytes) {
        for (int from = 0, to; from < entries.size(); from = to) {
            long bytes = entries.get(from).data().length;
            for (to = from + 1; to < entries.size(); to++) {
                bytes += entries.get(to).data().length;
                if (bytes > maxBytes) break;
            }
            assertEntriesEqual(
                    entries.subList(from, to), log.read(from + 1, entries.size() + 1, maxBytes));
        }
    }

    /**
     * A member omits commit indexes that it can recover, and an offline tool writes the hard state
     * after the entries.
     */
    @Test
    void hardStateMayLagBehindEntries() {
        List<LogEntry> entries = entries(1, 20, 3);
        LogModel model = LogModel.of(log).append(entries, null);
        await(log.append(entries, null));
        assertSurvivesReopen(model, "an append without a hard state");
        for (HardState state : List.of(new HardState(3, 1, 10), new HardState(4, 2, 5))) {
            await(log.append(List.of(), state));
            model = model.append(List.of(), state);
            assertSurvivesReopen(model, "a change of the commit index");
        }
        log.compact(15);
        model.compact(15).assertMatches(log);
        assertSurvivesReopen(model.compact(15), "a compaction beyond the commit index");
    }

    @Test
    void acceptsVeryLargeEntries() {
        List<LogEntry> largeEntries =
                List.of(entry(1, 1, 8 << 20), entry(2, 1, 0), entry(3, 1, 3 << 20));
        await(log.append(largeEntries, null));
        await(log.append(entries(4, 5, 1), null));
        assertEntriesEqual(largeEntries, log.read(1, 4, Long.MAX_VALUE));
        assertEquals(5, log.durableIndex());
    }

    @Test
    void callsSucceedOnInterruptedThread() {
        Workload workload = Workload.SNAPSHOTS;
        Races.whileInterrupted(() -> log.initialize(Workload.IDENTITY));
        Races.whileInterrupted(() -> await(workload.append(log, 1)));
        Races.whileInterrupted(() -> log.compact(5));
        Races.whileInterrupted(() -> workload.logAfter(1, 5).assertMatches(log));
        Races.whileInterrupted(() -> log.reset(20, 1));
        CompletableFuture<Void> pending = workload.append(log, 2);
        Races.whileInterrupted(log::close);
        await(pending);
        if (provider().capabilities().durable()) {
            assertSurvivesReopen(workload.logAfter(2, 20), "interrupts");
        }
    }

    @Test
    void rejectsCallsAfterClose() {
        log.close();
        log.close();
        assertThrows(
                StorageException.ClosedException.class, () -> log.append(entries(1, 1, 1), null));
        assertThrows(StorageException.ClosedException.class, () -> log.read(1, 1, 1));
        List<Executable> calls =
                List.of(
                        log::identity,
                        log::baseIndex,
                        log::baseTerm,
                        log::lastIndex,
                        log::durableIndex,
                        log::hardState,
                        log::sizeOnDisk,
                        () -> log.term(0),
                        () -> log.compact(0),
                        () -> log.reset(1, 1),
                        () -> log.initialize(Workload.IDENTITY));
        for (Executable call : calls) assertThrows(StorageException.ClosedException.class, call);
    }

    /**
     * Compares the size with the appended bytes, because preallocation can hide its growth. The
     * limit of 2 GiB leaves room for the lag that {@link RaftLog#compact} allows. The log has the
     * default settings, because the rate of reclamation can depend on the file size.
     */
    @Test
    @FullRunOnly
    void diskUseStaysBoundedWhileAppendingAndCompacting(@TempDir Path other) {
        try (RaftLog defaultLog = provider().openLog(TestStorageEnv.forDirectory(other))) {
            long appendedBytes = 0;
            long diskBytes;
            do {
                for (int i = 0; i < 24; i++) appendedBytes += appendAndCompact(defaultLog);
                diskBytes = defaultLog.sizeOnDisk();
            } while (diskBytes > appendedBytes / 4 && appendedBytes < 2L << 30);
            assertTrue(
                    diskBytes <= appendedBytes / 4,
                    "%d bytes on disk exceed the bound of a quarter of the %d appended bytes"
                            .formatted(diskBytes, appendedBytes));
        }
    }

    /** Appends 50 entries, discards all but the last nine, and returns the appended bytes. */
    private static int appendAndCompact(RaftLog target) {
        int entryBytes = 4000;
        long firstIndex = target.lastIndex() + 1;
        List<LogEntry> entries = new ArrayList<>();
        for (long i = firstIndex; i < firstIndex + 50; i++) entries.add(entry(i, 1, entryBytes));
        await(target.append(entries, new HardState(1, 0, firstIndex + 49)));
        target.compact(firstIndex + 40);
        return entries.size() * entryBytes;
    }

    @Test
    void randomOperationsMatchModel() {
        Seeds.forEachSeed(
                8,
                seed -> {
                    Random random = new Random(seed);
                    log.reset(log.lastIndex() + 1, log.hardState().term() + 1);
                    LogModel model = LogModel.of(log);
                    for (int step = 0; step < 200; step++) {
                        model = model.randomStep(random, log);
                        model.assertMatches(log);
                    }
                });
    }

    @Test
    @FullRunOnly
    void rejectsUnknownSetting(@TempDir Path other) {
        StorageEnv env = TestStorageEnv.forDirectory(other).with("no-such-setting", "1");
        assertThrows(RuntimeException.class, () -> provider().openLog(env).close());
    }

    @Test
    @FullRunOnly
    void sizeOnDiskCoversEntries() {
        await(log.append(List.of(entry(1, 1, 200_000)), null));
        assertTrue(
                !provider().capabilities().durable() || log.sizeOnDisk() >= 100_000,
                "size on disk: " + log.sizeOnDisk());
    }

    /** A reentrant lock lets the callback itself append, but can deadlock with the engine's. */
    @Test
    @FullRunOnly
    void completesFuturesWithoutHoldingLock() {
        for (int i = 1; i <= Seeds.repetitions(20); i++) {
            await(
                    log.append(entries(i, i, 1), null)
                            .thenRun(() -> Races.assertNotLocked("the log", log::lastIndex)));
        }
    }

    @Test
    @FullRunOnly
    void pendingReplacementsAreVisibleAtOnce() {
        log.initialize(Workload.IDENTITY);
        for (long n = 1; n <= 30; n++) {
            CompletableFuture<Void> pending = Workload.SMALL_BATCHES.append(log, n);
            if (n % 10 == 0) await(pending);
            Workload.SMALL_BATCHES.logAfter(n, 0).assertMatches(log);
            assertTrue(log.durableIndex() <= log.lastIndex(), "durable index beyond the last");
        }
    }

    @ParameterizedTest
    @EnumSource
    void overlappingCallsMatchModel(LogRace.Overlap overlap) {
        Seeds.forEachSeed(
                3,
                seed -> {
                    LogRace race = new LogRace(log, new Random(seed));
                    race.run(overlap);
                    open(env);
                    if (provider().capabilities().durable()) race.assertRecovered(log);
                    assertEquals(List.of(), env.reportedFailures());
                });
    }
}
