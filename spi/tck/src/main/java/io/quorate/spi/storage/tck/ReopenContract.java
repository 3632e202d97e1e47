package io.quorate.spi.storage.tck;

import static io.quorate.spi.storage.tck.RaftLogContract.await;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.spi.storage.FormatMarker;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.spi.toolkit.NioFileIo;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.ObjLongConsumer;

/**
 * Recovery tests for durable backends: reopening after a clean close, after SIGKILL, and after
 * files were truncated or deleted.
 */
public abstract class ReopenContract {
    private static final int KILL_COUNT = 3;
    private static final int REOPEN_COUNT = 100;

    /**
     * Allowance for metadata that a storage engine writes on each open, in files that it later
     * replaces.
     */
    private static final int METADATA_SLACK_BYTES = 200_000;

    /**
     * The numbers of writes after which file loss is tested. They cover a single file, the same
     * file after one more fsync, and several files.
     */
    private static final List<Long> WRITES_BEFORE_LOSS = List.of(1L, 2L, 40L);

    private static final int VALUE_BYTES = 4000;
    private static final int COMPACT_INDEX = 5;

    @TempDir Path directory;

    /**
     * Returns the provider under test. Its class and no-argument constructor must be public,
     * because a child process instantiates it by name.
     */
    protected abstract StorageProvider provider();

    /** Returns settings that keep the files of the Raft log small. */
    protected Map<String, String> smallLogSettings() {
        return Map.of();
    }

    /** Returns settings that keep the files of the state store small. */
    protected Map<String, String> smallStateSettings() {
        return Map.of();
    }

    /**
     * Returns the providers of earlier releases whose data this release must open. The default is
     * none. {@link io.quorate.spi.plugin.tck.PackagedPlugin} loads one from its jars.
     */
    protected List<StorageProvider> earlierReleases() {
        return List.of();
    }

    private RaftLog openLog() {
        return openLog(directory);
    }

    private RaftLog openLog(Path path) {
        assumePart(Part.LOG);
        return provider().openLog(TestStorageEnv.forDirectory(path).with(smallLogSettings()));
    }

    private StateStore openState() {
        return openState(directory);
    }

    private StateStore openState(Path path) {
        assumePart(Part.STATE);
        return provider().openState(TestStorageEnv.forDirectory(path).with(smallStateSettings()));
    }

    /** Skips the test if the provider does not implement the part. */
    private void assumePart(Part part) {
        assumeTrue(
                provider().parts().contains(part), () -> "the provider does not implement " + part);
    }

    @Test
    void logSurvivesReopenAfterRandomOperations() {
        assumePart(Part.LOG);
        Seeds.forEachSeed(
                3,
                seed -> {
                    Random random = new Random(seed);
                    LogModel model = null;
                    for (int incarnation = 0; incarnation < 12; incarnation++) {
                        RaftLog log = openLog();
                        try {
                            if (model == null) model = LogModel.of(log);
                            assertEquals("", model.difference(log));
                            assertEquals(log.lastIndex(), log.durableIndex());
                            model = LogModel.of(log);
                            int steps = random.nextInt(30);
                            for (int i = 0; i < steps; i++) model = model.randomStep(random, log);
                        } finally {
                            log.close();
                        }
                    }
                });
    }

    @Test
    void identityHardStateAndBaseSurviveWithoutEntries() {
        RaftLog log = openLog();
        log.initialize(new LogIdentity(17, -18));
        log.append(List.of(), new HardState(3, 2, 0)).join();
        log.reset(44, 3);
        log.close();
        log = openLog();
        assertEquals(new LogIdentity(17, -18), log.identity());
        assertEquals(new HardState(3, 2, 44), log.hardState());
        assertEquals(44, log.baseIndex());
        assertEquals(3, log.baseTerm());
        assertEquals(44, log.lastIndex());
        log.close();
    }

    @Test
    void closeWaitsForPendingAppends() {
        RaftLog log = openLog();
        for (int i = 1; i <= 200; i++) {
            log.append(List.of(RaftLogContract.entry(i, 1, 500)), null);
        }
        log.close();
        log = openLog();
        assertEquals(200, log.lastIndex());
        log.close();
    }

    @Test
    void reopeningDoesNotGrowLogFiles() throws IOException {
        RaftLog log = openLog();
        log.append(RaftLogContract.entries(1, 50, 1), new HardState(1, 0, 50)).join();
        log.close();
        openLog().close();
        long initialBytes = diskBytes();
        for (int i = 0; i < reopenCount(); i++) openLog().close();
        assertTrue(
                diskBytes() <= initialBytes + METADATA_SLACK_BYTES,
                diskBytes() + " bytes after " + initialBytes);
    }

    @Test
    void reopeningDoesNotGrowStateFiles() throws IOException {
        StateStore store = openState();
        store.commit(singlePut("a"), new LogPosition(1, 1), Durability.SYNC).join();
        store.close();
        openState().close();
        long initialBytes = diskBytes();
        for (int i = 0; i < reopenCount(); i++) openState().close();
        assertTrue(
                diskBytes() <= initialBytes + METADATA_SLACK_BYTES,
                diskBytes() + " bytes after " + initialBytes);
    }

    private static int reopenCount() {
        return Seeds.repetitions(Seeds.scaled(REOPEN_COUNT));
    }

    private long diskBytes() throws IOException {
        long sum = 0;
        try (var files = Files.walk(directory)) {
            for (Path path : files.filter(Files::isRegularFile).toList()) sum += Files.size(path);
        }
        return sum;
    }

    @Test
    void syncedStateSurvivesReopen() {
        Seeds.forEachSeed(
                2,
                seed -> {
                    Random random = new Random(seed);
                    StateModel syncedModel = null;
                    for (int incarnation = 0; incarnation < 6; incarnation++) {
                        StateStore store = openState();
                        try {
                            if (syncedModel != null) {
                                assertEquals("", syncedModel.difference(store));
                                store.verify();
                            }
                            StateModel model = StateModel.of(store);
                            for (int i = 0; i < 60; i++) model = model.randomStep(random, store);
                            LogPosition position =
                                    new LogPosition(
                                            model.applied().index() + 1, model.applied().term());
                            store.commit(new WriteBatch(), position, Durability.SYNC).join();
                            syncedModel = new StateModel(position, model.keyspaces());
                        } finally {
                            store.close();
                        }
                    }
                });
    }

    @Test
    void abandonedInstallIsCleanedUp() throws IOException {
        StateStore store = openState();
        store.commit(singlePut("a"), new LogPosition(1, 1), Durability.SYNC).join();
        long initialBytes = diskBytes();
        // Deliberately left open, as it would be after a crash.
        var installer = store.beginInstall(new LogPosition(50, 2));
        byte[] value = new byte[100_000];
        for (int i = 0; i < 40; i++) {
            installer.put(
                    StateStoreContract.KEYS, StateStoreContract.bytes("%03d".formatted(i)), value);
        }
        store.close();
        store = openState();
        assertEquals(new LogPosition(1, 1), store.applied());
        // The installer received 4 MB, which must be gone.
        assertTrue(
                diskBytes() <= initialBytes + METADATA_SLACK_BYTES,
                diskBytes() + " bytes after " + initialBytes);
        store.close();
    }

    private static WriteBatch singlePut(String key) {
        WriteBatch batch = new WriteBatch();
        byte[] bytes = StateStoreContract.bytes(key);
        batch.put(StateStoreContract.KEYS, bytes, bytes);
        return batch;
    }

    @Test
    void secondOpenOfLogIsRejected() {
        RaftLog log = openLog();
        assertThrows(StorageException.LockedException.class, this::openLog);
        log.close();
        openLog().close();
    }

    @Test
    void secondOpenOfStateIsRejected() {
        StateStore store = openState();
        assertThrows(StorageException.LockedException.class, this::openState);
        store.close();
        openState().close();
    }

    @Test
    @Tag("T32")
    void openStateRejectsLogDirectory() {
        assumePart(Part.STATE);
        openLog().close();
        assertThrows(StorageException.IncompatibleFormatException.class, this::openState);
    }

    private AutoCloseable open(Part part, Path path) {
        return part == Part.LOG ? openLog(path) : openState(path);
    }

    @ParameterizedTest
    @EnumSource
    @FullRunOnly
    void rejectsDirectoryOfAnotherPlugin(Part part) throws IOException {
        assumePart(part);
        new FormatMarker("another", part, 1).verifyOrCreate(new NioFileIo(), directory);
        assertThrows(
                StorageException.IncompatibleFormatException.class,
                () -> open(part, directory).close());
    }

    @ParameterizedTest
    @EnumSource
    void refusesNewerFormatAndLeavesItUnchanged(Part part) throws Exception {
        assumePart(part);
        FormatChanges.assertRefusesNewerFormat(provider(), part, directory);
    }

    @ParameterizedTest
    @EnumSource
    void upgradeKeepsDataAndEarlierReleaseReadsOrRefusesIt(Part part) throws Exception {
        assumePart(part);
        List<StorageProvider> releases =
                earlierReleases().stream().filter(each -> each.parts().contains(part)).toList();
        assumeTrue(!releases.isEmpty(), "earlierReleases() has no provider of " + part);
        for (StorageProvider earlier : releases) {
            Path store = Files.createTempDirectory(directory, "store");
            FormatChanges.assertUpgrades(earlier, provider(), part, store);
        }
    }

    @ParameterizedTest
    @EnumSource
    @FullRunOnly
    void leavesForeignSubdirectoriesAlone(Part part) throws Exception {
        Path foreign = Files.createDirectory(directory.resolve("lost+found")).resolve("file");
        Files.createFile(foreign);
        open(part, directory).close();
        open(part, directory).close();
        assertTrue(Files.exists(foreign), "a foreign file was deleted");
    }

    @Test
    @FullRunOnly
    void logKeepsFullRangeOfFieldsAndItsChecksAfterReopen() {
        long big = 1L << 40;
        List<LogEntry> entries =
                List.of(
                        new LogEntry(big, big, 255, new byte[0]),
                        new LogEntry(big + 1, big + 1, 128, new byte[1]));
        HardState state = new HardState(big + 1, Long.MIN_VALUE + 5, big);
        LogIdentity identity = new LogIdentity(Long.MIN_VALUE, Long.MAX_VALUE);
        try (RaftLog log = openLog()) {
            log.initialize(identity);
            log.reset(big - 1, big);
            await(log.append(entries, state));
        }
        try (RaftLog log = openLog()) {
            assertThrows(IllegalArgumentException.class, () -> log.append(entries, null));
            assertThrows(IllegalArgumentException.class, () -> log.initialize(Workload.IDENTITY));
            new LogModel(big - 1, big, big - 1, entries, state, identity).assertMatches(log);
        }
    }

    @Test
    @FullRunOnly
    void resetInsideLogDiscardsLaterEntriesPermanently() {
        LogModel model;
        try (RaftLog log = openLog()) {
            await(log.append(RaftLogContract.entries(1, 20, 1), new HardState(2, 3, 5)));
            model = LogModel.of(log).reset(10, 2);
            log.reset(10, 2);
            model.assertMatches(log);
            assertEquals(10, log.durableIndex());
        }
        try (RaftLog log = openLog()) {
            model.assertMatches(log);
        }
    }

    @Test
    @FullRunOnly
    void resetTakesEffectAfterPendingAppends() {
        Workload workload = Workload.SNAPSHOTS;
        long index = workload.lastIndex(20) - 1;
        LogModel model = workload.logAfter(20, 0).reset(index, 20);
        try (RaftLog log = openLog()) {
            log.initialize(Workload.IDENTITY);
            List<CompletableFuture<Void>> pending = new ArrayList<>();
            for (long n = 1; n <= 20; n++) pending.add(workload.append(log, n));
            log.reset(index, 20);
            pending.forEach(RaftLogContract::await);
            model.assertMatches(log);
            assertEquals(index, log.durableIndex());
        }
        try (RaftLog log = openLog()) {
            model.assertMatches(log);
        }
    }

    @Test
    @FullRunOnly
    void positionAndSizeInUseSurviveInstallAndReopen() {
        StateModel model = Workload.LARGE_BATCHES.stateAfter(1L << 40);
        try (StateStore store = openState()) {
            model.installIn(store);
            assertTrue(store.sizeInUse() > 550_000, "size in use: " + store.sizeInUse());
        }
        try (StateStore store = openState()) {
            assertEquals(model.applied(), store.applied());
            assertEquals(model.applied(), store.durableApplied());
            assertTrue(store.sizeInUse() > 550_000, "size in use: " + store.sizeInUse());
        }
    }

    // ---- kill -9 of a child process ----

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"HUGE_BATCHES", "DEFRAGMENTATIONS"})
    @FullRunOnly
    void logWritesAreAtomicAtAnyCrashPoint(Workload workload) throws IOException {
        assumePart(Part.LOG);
        Map<String, String> settings = settingsFor(workload, smallLogSettings());
        forEachCrashImage(
                "log",
                workload,
                settings,
                (path, acknowledged) -> {
                    TestStorageEnv env = TestStorageEnv.forDirectory(path).with(settings);
                    try (RaftLog log = provider().openLog(env)) {
                        workload.assertRecovered(log, acknowledged);
                    }
                });
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "HUGE_BATCHES")
    @FullRunOnly
    void stateWritesAreAtomicAtAnyCrashPoint(Workload workload) throws IOException {
        assumePart(Part.STATE);
        Map<String, String> settings = settingsFor(workload, smallStateSettings());
        forEachCrashImage(
                "state",
                workload,
                settings,
                (path, acknowledged) -> {
                    TestStorageEnv env = TestStorageEnv.forDirectory(path).with(settings);
                    try (StateStore store = provider().openState(env)) {
                        workload.assertRecovered(store, acknowledged);
                    }
                });
    }

    @ParameterizedTest
    @EnumSource
    @FullRunOnly
    @Tag("nightly")
    void hugeBatchesAreAtomicAtAnyCrashPoint(Part part) throws IOException {
        if (part == Part.LOG) logWritesAreAtomicAtAnyCrashPoint(Workload.HUGE_BATCHES);
        else stateWritesAreAtomicAtAnyCrashPoint(Workload.HUGE_BATCHES);
    }

    /** A huge batch would fill hundreds of small files, so it gets the default settings. */
    private static Map<String, String> settingsFor(Workload workload, Map<String, String> small) {
        return workload == Workload.HUGE_BATCHES ? Map.of() : small;
    }

    /** Verifies copies of a suspended writer's files, which is much cheaper than a JVM per kill. */
    private void forEachCrashImage(
            String part,
            Workload workload,
            Map<String, String> settings,
            ObjLongConsumer<Path> verifier)
            throws IOException {
        assumeTrue(Files.exists(Path.of("/proc/self/task")), "suspending a process requires Linux");
        Path data = Files.createDirectory(directory.resolve("store"));
        try (WriterProcess child =
                WriterProcess.start(provider(), part + "-workload:" + workload, data, settings)) {
            int images =
                    switch (workload) {
                        case SMALL_BATCHES -> 60;
                        case LARGE_BATCHES -> 10;
                        case SNAPSHOTS, DEFRAGMENTATIONS -> 30;
                        case HUGE_BATCHES -> 8;
                    };
            Seeds.forEachSeed(
                    images,
                    seed -> {
                        child.resume();
                        long acknowledged = child.suspend(new Random(seed));
                        Path copy = DirectoryImages.write(DirectoryImages.capture(data), directory);
                        verifier.accept(copy, acknowledged);
                        DirectoryImages.delete(copy);
                    });
        }
    }

    @Test
    @Tag("T2")
    void acknowledgedEntriesSurviveKill() throws Exception {
        assumePart(Part.LOG);
        Random random = new Random();
        long acknowledgedIndex = 0;
        for (int i = 0; i < Seeds.repetitions(Seeds.scaled(KILL_COUNT)); i++) {
            Path logDirectory = directory;
            try (WriterProcess child =
                    WriterProcess.start(provider(), "log", logDirectory, smallLogSettings())) {
                assertThrows(StorageException.LockedException.class, this::openLog);
                acknowledgedIndex =
                        Math.max(acknowledgedIndex, child.killAfter(1 + random.nextInt(400)));
            }
            RaftLog log = openLog();
            assertContainsAcknowledged(log, acknowledgedIndex);
            log.close();
        }
    }

    @Test
    @Tag("T1")
    void syncedCommitsSurviveKill() throws Exception {
        assumePart(Part.STATE);
        Random random = new Random();
        long acknowledgedIndex = 0;
        for (int i = 0; i < Seeds.repetitions(Seeds.scaled(KILL_COUNT)); i++) {
            try (WriterProcess child =
                    WriterProcess.start(provider(), "state", directory, smallStateSettings())) {
                assertThrows(StorageException.LockedException.class, this::openState);
                acknowledgedIndex =
                        Math.max(acknowledgedIndex, child.killAfter(1 + random.nextInt(60)));
            }
            StateStore store = openState();
            assertContainsAcknowledged(store, acknowledgedIndex);
            store.close();
        }
    }

    /** Verifies a log that a killed {@link WriterProcess} wrote. */
    private static void assertContainsAcknowledged(RaftLog log, long acknowledgedIndex) {
        assertTrue(
                log.lastIndex() >= acknowledgedIndex,
                "recovered "
                        + log.lastIndex()
                        + " of "
                        + acknowledgedIndex
                        + " acknowledged entries");
        assertTrue(acknowledgedIndex > 0);
        long from = log.baseIndex() + 1;
        for (LogEntry entry : log.read(from, log.lastIndex() + 1, Long.MAX_VALUE)) {
            assertArrayEquals(WriterProcess.data(entry.index()), entry.data());
        }
        // Each batch is an entry plus a hard state whose vote equals the entry's index, so this
        // checks that batches are atomic.
        assertEquals(log.lastIndex(), log.hardState().vote());
    }

    /** Verifies a state store that a killed {@link WriterProcess} wrote. */
    private static void assertContainsAcknowledged(StateStore store, long acknowledgedIndex) {
        long appliedIndex = store.applied().index();
        assertTrue(
                appliedIndex >= acknowledgedIndex,
                "recovered " + appliedIndex + " of " + acknowledgedIndex + " acknowledged commits");
        store.verify();
        try (ReadView view = store.view()) {
            for (long n = 1; n <= appliedIndex; n++) {
                byte[] key = WriterProcess.key(n);
                assertArrayEquals(WriterProcess.data(n), view.get(StateStoreContract.KEYS, key));
            }
            assertEquals(
                    null, view.get(StateStoreContract.KEYS, WriterProcess.key(appliedIndex + 1)));
        }
    }

    // ---- truncated and missing files ----

    /**
     * The marker is required because the server treats a directory without one as never used or
     * lost.
     */
    @Test
    void firstOpenWritesFormatMarker() throws IOException {
        for (Part part : provider().parts()) {
            Path storeDirectory = Files.createTempDirectory(directory, "store");
            if (part == Part.LOG) openLog(storeDirectory).close();
            else openState(storeDirectory).close();
            assertEquals(
                    Optional.of(part),
                    FormatMarker.find(new NioFileIo(), storeDirectory).map(FormatMarker::part));
        }
    }

    @Test
    void closedLogWithTruncatedOrMissingFilesIsRejectedOrComplete() throws IOException {
        Path storeDirectory = Files.createDirectory(directory.resolve("store"));
        FileLossInjector injector = new FileLossInjector(directory);
        for (long writeCount : WRITES_BEFORE_LOSS) {
            LogModel model;
            try (RaftLog log = openLog(storeDirectory)) {
                if (writeCount == 1) log.initialize(new LogIdentity(17, 18));
                for (long i = log.lastIndex() + 1; i <= writeCount; i++) {
                    if (i == COMPACT_INDEX + 1) log.compact(COMPACT_INDEX);
                    if (i >= writeCount - 1) injector.recordWriteBoundaries(storeDirectory);
                    LogEntry entry = RaftLogContract.entry(i, 1, VALUE_BYTES);
                    log.append(List.of(entry), new HardState(1, i, i)).join();
                }
                injector.recordWriteBoundaries(storeDirectory);
                model = LogModel.of(log);
            }
            injector.verifyAllLosses(
                    storeDirectory,
                    path -> {
                        try (RaftLog log = openLog(path)) {
                            assertEquals(writeCount, log.lastIndex(), "last index");
                            assertEquals(model.hardState(), log.hardState());
                            assertEquals(model.identity(), log.identity());
                            assertTrue(log.baseIndex() <= model.base(), "base index");
                            RaftLogContract.assertEntriesEqual(
                                    model.entries(),
                                    log.read(model.base() + 1, writeCount + 1, Long.MAX_VALUE));
                        }
                    });
        }
    }

    @Test
    void closedStateWithTruncatedOrMissingFilesIsRejectedOrComplete() throws IOException {
        Path storeDirectory = Files.createDirectory(directory.resolve("store"));
        FileLossInjector injector = new FileLossInjector(directory);
        for (long writeCount : WRITES_BEFORE_LOSS) {
            StateModel model;
            try (StateStore store = openState(storeDirectory)) {
                for (long i = store.applied().index() + 1; i <= writeCount; i++) {
                    // The first commit has no records, but its position must not be lost either.
                    WriteBatch batch = new WriteBatch();
                    byte[] value = RaftLogContract.entry(i, 1, VALUE_BYTES).data();
                    if (i > 1) batch.put(StateStoreContract.KEYS, WriterProcess.key(i), value);
                    boolean sync = i >= writeCount - 1;
                    if (sync) injector.recordWriteBoundaries(storeDirectory);
                    Durability durability = sync ? Durability.SYNC : Durability.LAZY;
                    store.commit(batch, new LogPosition(i, 1), durability).join();
                }
                injector.recordWriteBoundaries(storeDirectory);
                model = StateModel.of(store);
            }
            injector.verifyAllLosses(
                    storeDirectory,
                    path -> {
                        try (StateStore store = openState(path)) {
                            assertEquals("", model.difference(store));
                        }
                    });
        }
    }

    @Test
    void killedLogWithTruncatedOrMissingFilesIsRejectedOrComplete() throws Exception {
        assumePart(Part.LOG);
        Path storeDirectory = Files.createDirectory(directory.resolve("store"));
        long acknowledgedIndex =
                WriterProcess.start(provider(), "log", storeDirectory, smallLogSettings())
                        .killAfter(1);
        new FileLossInjector(directory)
                .verifyAllLosses(
                        storeDirectory,
                        path -> {
                            try (RaftLog log = openLog(path)) {
                                assertContainsAcknowledged(log, acknowledgedIndex);
                            }
                        });
    }

    @Test
    void killedStateWithTruncatedOrMissingFilesIsRejectedOrComplete() throws Exception {
        assumePart(Part.STATE);
        Path storeDirectory = Files.createDirectory(directory.resolve("store"));
        long acknowledgedIndex =
                WriterProcess.start(provider(), "state", storeDirectory, smallStateSettings())
                        .killAfter(3);
        new FileLossInjector(directory)
                .verifyAllLosses(
                        storeDirectory,
                        path -> {
                            try (StateStore store = openState(path)) {
                                assertContainsAcknowledged(store, acknowledgedIndex);
                            }
                        });
    }
}
