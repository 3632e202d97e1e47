package io.quorate.spi.storage.tck;

import static io.quorate.spi.storage.tck.DirectoryImages.capture;
import static io.quorate.spi.storage.tck.DirectoryImages.delete;
import static io.quorate.spi.storage.tck.RaftLogContract.await;
import static io.quorate.spi.storage.tck.StateStoreContract.KEYS;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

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

import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/**
 * Corruption and power-loss tests that work directly on a backend's files, so they also apply to
 * backends that do not use {@link io.quorate.spi.storage.FileIo}. They flip bits, and they fill a
 * real file system or shut it down without a flush.
 *
 * <p>Mounting that file system requires root on Linux. Elsewhere, those tests print {@code
 * DURABILITY WAS NOT CHECKED} and are skipped; {@code -Dstorage.requireMount=true} fails them
 * instead.
 */
public abstract class BlackBoxContract {
    private static final int BLOCK_BYTES = 4096;
    private static final int TRIALS = 100;

    @TempDir Path directory;

    /**
     * Returns the provider under test, which must be durable. Its class and no-argument constructor
     * must be public, because a child process instantiates it.
     */
    protected abstract StorageProvider provider();

    /** Returns settings that keep the files of the given part small. */
    protected Map<String, String> smallFileSettings(Part part) {
        return Map.of();
    }

    private RaftLog openLog(Path path) {
        return provider()
                .openLog(TestStorageEnv.forDirectory(path).with(smallFileSettings(Part.LOG)));
    }

    private StateStore openState(Path path) {
        return provider()
                .openState(TestStorageEnv.forDirectory(path).with(smallFileSettings(Part.STATE)));
    }

    private Path writeImage(Map<String, byte[]> image) throws IOException {
        return DirectoryImages.write(image, directory);
    }

    // ---- corruption ----

    private static TreeMap<String, byte[]> flipRandomBit(
            TreeMap<String, byte[]> image, Random random) {
        List<String> names = new ArrayList<>();
        image.forEach((name, bytes) -> {
            if (bytes.length > 0) names.add(name);
        });
        String name = names.get(random.nextInt(names.size()));
        byte[] bytes = Objects.requireNonNull(image.get(name)).clone();
        bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
        TreeMap<String, byte[]> corruptedImage = new TreeMap<>(image);
        corruptedImage.put(name, bytes);
        return corruptedImage;
    }

    @Test
    @Tag("T21")
    void stateNeverReturnsCorruptedData() throws IOException {
        Assumptions.assumeTrue(
                provider().parts().contains(Part.STATE), "the provider has no state store");
        Path storeDirectory = Files.createDirectory(directory.resolve("store"));
        StateStore store = openState(storeDirectory);
        Random workloadRandom = new Random(21);
        StateModel model = StateModel.of(store);
        for (int i = 0; i < 120; i++) model = model.randomStep(workloadRandom, store);
        byte[] value = RaftLogContract.entry(1, 1, 64).data();
        StateModel expected = model.withPut(KEYS, WriterProcess.key(1), value);
        WriteBatch batch = new WriteBatch();
        batch.put(KEYS, WriterProcess.key(1), value);
        store.commit(batch, expected.applied(), Durability.SYNC).join();
        store.close();
        TreeMap<String, byte[]> image = capture(storeDirectory);
        AtomicInteger detectedCount = new AtomicInteger();
        Seeds.forEachSeed(
                TRIALS,
                seed -> {
                    if (detects(flipRandomBit(image, new Random(seed)), expected)) {
                        detectedCount.incrementAndGet();
                    }
                });
        // Random flips may all miss the live data.
        for (byte[] file : image.values()) {
            for (int at : StoredValues.findBytes(file, value)) file[at] ^= 1;
        }
        assertTrue(
                detects(image, expected) || detectedCount.get() > 0, "no corruption was detected");
    }

    @Test
    @Tag("T21")
    void logNeverReturnsCorruptedData() throws IOException {
        Assumptions.assumeTrue(
                provider().parts().contains(Part.LOG), "the provider has no Raft log");
        Path storeDirectory = Files.createDirectory(directory.resolve("store"));
        RaftLog log = openLog(storeDirectory);
        for (int i = 1; i <= 100; i++) {
            RaftLogContract.await(
                    log.append(
                            List.of(RaftLogContract.entry(i, 1, 700)), new HardState(1, 1, i - 1)));
        }
        LogModel model = LogModel.of(log);
        log.close();
        TreeMap<String, byte[]> image = capture(storeDirectory);
        AtomicInteger lastBatchLostCount = new AtomicInteger();
        Seeds.forEachSeed(
                TRIALS,
                seed -> {
                    Path path = writeImage(flipRandomBit(image, new Random(seed)));
                    try {
                        try (RaftLog reopened = openLog(path)) {
                            // Corruption of the last synced batch is indistinguishable from a torn
                            // write.
                            if (reopened.lastIndex() == 99) lastBatchLostCount.incrementAndGet();
                            else assertEquals("", model.difference(reopened));
                        }
                    } catch (StorageException.CorruptionException e) {
                        // Expected: the corruption was detected.
                    }
                    delete(path);
                });
        assertTrue(
                lastBatchLostCount.get() <= Seeds.scaled(TRIALS) / 8,
                lastBatchLostCount + " trials lost the last batch");
    }

    /** Random flips can miss the data in large files, and are all found by a check at startup. */
    @Test
    @FullRunOnly
    void logDetectsCorruptionWhileOpen() throws IOException {
        assumePart(Part.LOG);
        LogModel model = Workload.SNAPSHOTS.logAfter(12, 0);
        try (RaftLog log = openLog(directory)) {
            log.initialize(Workload.IDENTITY);
            for (long n = 1; n <= 12; n++) await(Workload.SNAPSHOTS.append(log, n));
        }
        try (RaftLog log = openLog(directory)) {
            corrupt(model.entries().get(45).data());
            assertIntactOrDetected(() -> assertEquals("", model.difference(log), "corrupt read"));
        }
        assertIntactOrDetected(() -> {
            try (RaftLog log = openLog(directory)) {
                assertEquals("", model.difference(log), "corrupt read");
            }
        });
    }

    @Test
    @FullRunOnly
    void stateDetectsCorruptionInReadsAndVerify() throws IOException {
        assumePart(Part.STATE);
        byte[] key = WriterProcess.key(10);
        byte[] value;
        StateModel model = Workload.SNAPSHOTS.stateAfter(1);
        try (StateStore store = openState(directory)) {
            await(Workload.SNAPSHOTS.commit(store, 1, Durability.SYNC));
            store.defragment();
            try (ReadView view = store.view()) {
                value = Objects.requireNonNull(view.get(KEYS, key));
            }
        }
        try (StateStore store = openState(directory);
                ReadView view = store.view()) {
            corrupt(value);
            assertIntactOrDetected(
                    () -> assertArrayEquals(value, view.get(KEYS, key), "corrupt read"));
        }
        assertIntactOrDetected(() -> {
            try (StateStore store = openState(directory)) {
                assertEquals("", model.difference(store), "corrupt read");
            }
        });
        assertIntactOrDetected(() -> {
            try (StateStore store = openState(directory)) {
                store.verify();
                assertDoesNotThrow(() -> model.difference(store), "verify missed the corruption");
            }
        });
    }

    /** Random flips rarely hit a field of a few bytes. */
    @Test
    @FullRunOnly
    void logDetectsCorruptionOfEachField() throws IOException {
        assumePart(Part.LOG);
        LogIdentity identity = new LogIdentity(0x11_9d3c_62e5L, 0x12_4be7_a817L);
        LogPosition base = new LogPosition(0x13_c58a_3d70L, 0x14_27f1_9b4dL);
        byte[] payload = RaftLogContract.entry(1, 1, 32).data();
        LogEntry entry = new LogEntry(base.index() + 1, 0x15_e639_54abL, 0x5b, payload);
        HardState state = new HardState(0x16_7ad2_c193L, 0x17_b46e_0fd9L, entry.index());
        Path storeDirectory = Files.createDirectory(directory.resolve("store"));
        LogModel withoutLastBatch;
        LogModel complete;
        try (RaftLog log = openLog(storeDirectory)) {
            log.initialize(identity);
            log.reset(base.index(), base.term());
            await(log.append(List.of(entry), state));
            withoutLastBatch = LogModel.of(log);
            // Corruption of the last synced batch is indistinguishable from a torn write.
            await(
                    log.append(
                            List.of(RaftLogContract.entry(entry.index() + 1, entry.term(), 200)),
                            null));
            complete = LogModel.of(log);
        }
        corruptEachField(
                storeDirectory,
                List.of(
                        identity.clusterId(),
                        identity.memberId(),
                        base.index(),
                        base.term(),
                        entry.index(),
                        entry.term(),
                        state.term(),
                        state.vote()),
                file -> StoredValues.findByteNear(file, entry.type(), payload),
                path -> {
                    try (RaftLog log = openLog(path)) {
                        return (log.lastIndex() == entry.index() ? withoutLastBatch : complete)
                                .difference(log);
                    }
                });
    }

    @Test
    @FullRunOnly
    void stateDetectsCorruptionOfKeyAndPosition() throws IOException {
        assumePart(Part.STATE);
        LogPosition position = new LogPosition(0x13_c58a_3d70L, 0x14_27f1_9b4dL);
        byte[] key = RaftLogContract.entry(1, 1, 32).data();
        Path storeDirectory = Files.createDirectory(directory.resolve("store"));
        StateModel model;
        try (StateStore store = openState(storeDirectory)) {
            WriteBatch batch = new WriteBatch();
            batch.put(KEYS, key, new byte[1]);
            await(store.commit(batch, position, Durability.SYNC));
            model = StateModel.of(store);
        }
        corruptEachField(
                storeDirectory,
                List.of(position.index(), position.term()),
                file -> StoredValues.findBytes(file, key),
                path -> {
                    try (StateStore store = openState(path)) {
                        return model.difference(store);
                    }
                });
    }

    /**
     * Flips a bit in one stored field at a time. Skips the test if no field is found.
     *
     * @param numbers the values of the numeric fields
     * @param otherFields returns the offsets of other fields in a file
     * @param difference opens a directory, and describes how it differs from what was written
     */
    private void corruptEachField(
            Path storeDirectory,
            List<Long> numbers,
            Function<byte[], List<Integer>> otherFields,
            Function<Path, String> difference)
            throws IOException {
        Map<String, byte[]> image = capture(storeDirectory);
        boolean found = false;
        for (Map.Entry<String, byte[]> file : image.entrySet()) {
            byte[] bytes = file.getValue();
            Set<Integer> offsets = new TreeSet<>(otherFields.apply(bytes));
            for (long number : numbers) offsets.addAll(StoredValues.findNumber(bytes, number));
            for (int at : offsets) {
                bytes[at] ^= 1;
                Path path = writeImage(image);
                bytes[at] ^= 1;
                String message = "no checksum covers offset " + at + " of " + file.getKey();
                assertIntactOrDetected(() -> assertEquals("", difference.apply(path), message));
                delete(path);
                found = true;
            }
        }
        assumeTrue(found, "the backend does not store fields verbatim");
    }

    /** Returns true if the store reports corruption, and otherwise asserts that it is intact. */
    private boolean detects(Map<String, byte[]> image, StateModel expected) throws IOException {
        Path path = writeImage(image);
        try (StateStore store = openState(path)) {
            assertEquals("", expected.difference(store));
            store.verify();
            return false;
        } catch (StorageException.CorruptionException e) {
            return true;
        } finally {
            delete(path);
        }
    }

    private static void assertIntactOrDetected(Runnable assertIntact) {
        try {
            assertIntact.run();
        } catch (StorageException.CorruptionException e) {
            // Expected: the corruption was detected.
        }
    }

    /** Flips bits in each stored copy of a random value. Skips the test if there is none. */
    private void corrupt(byte[] value) throws IOException {
        boolean found = false;
        for (Map.Entry<String, byte[]> file : DirectoryImages.captureLive(directory).entrySet()) {
            for (int at : StoredValues.findBytes(file.getValue(), value)) {
                try (var out =
                        new RandomAccessFile(directory.resolve(file.getKey()).toFile(), "rw")) {
                    out.seek(at);
                    out.write(file.getValue()[at] ^ 1);
                }
                found = true;
            }
        }
        assumeTrue(found, "the backend does not store values verbatim");
    }

    // ---- faults of a real file system ----

    private void assumePart(Part part) {
        assumeTrue(provider().parts().contains(part), "the provider does not implement " + part);
    }

    private LoopDisk mount(Part part) throws IOException {
        assumePart(part);
        return LoopDisk.create(directory);
    }

    private WriterProcess start(String scenario, Part part, LoopDisk disk) throws IOException {
        // The heap must hold a model of everything that fits on the disk.
        return WriterProcess.start(
                provider(), scenario, disk.directory(), smallFileSettings(part), 1536);
    }

    @ParameterizedTest
    @EnumSource
    @FullRunOnly
    void acknowledgedLogWriteSurvivesPowerLoss(PowerCuts.LogCut cut) throws Exception {
        try (LoopDisk disk = mount(Part.LOG)) {
            start("log-cut:" + cut, Part.LOG, disk).awaitPowerCut(disk.directory());
            disk.restart();
            assertDoesNotThrow(
                    () -> {
                        try (RaftLog log = openLog(disk.directory())) {
                            assertEquals("", PowerCuts.expected(cut).difference(log));
                        }
                    },
                    "not durable after " + cut + "; check for a missing fsync");
        }
    }

    @ParameterizedTest
    @EnumSource
    @FullRunOnly
    void durableStateSurvivesPowerLoss(PowerCuts.StateCut cut) throws Exception {
        try (LoopDisk disk = mount(Part.STATE)) {
            long durable =
                    start("state-cut:" + cut, Part.STATE, disk).awaitPowerCut(disk.directory());
            disk.restart();
            assertDoesNotThrow(
                    () -> assertRecovered(disk.directory(), durable),
                    "not durable after " + cut + "; check for a missing fsync");
        }
    }

    /** A member acknowledges what it finds after a crash without writing it again. */
    @ParameterizedTest
    @EnumSource
    @FullRunOnly
    void recoveredDataSurvivesPowerLoss(Part part) throws Exception {
        assumeTrue(SyncTrap.supportsArchitecture(), "requires Linux on x86-64 or AArch64");
        try (LoopDisk disk = mount(part)) {
            Path data = disk.directory();
            long acknowledged = start("unsynced:" + part, part, disk).awaitSyncTrap();
            long recovered = start("recovery-cut:" + part, part, disk).awaitPowerCut(data);
            long durable = Math.max(acknowledged, recovered);
            disk.restart();
            assertDoesNotThrow(
                    () -> {
                        if (part == Part.STATE) {
                            assertRecovered(data, durable);
                            return;
                        }
                        try (RaftLog log = openLog(data)) {
                            Workload.SMALL_BATCHES.assertRecovered(log, durable);
                        }
                    },
                    "not durable after recovery; sync the data that a killed process left");
        }
    }

    private void assertRecovered(Path path, long durable) {
        try (StateStore store = openState(path)) {
            PowerCuts.WORKLOAD.assertRecovered(store, durable);
        }
    }

    @ParameterizedTest
    @EnumSource
    @FullRunOnly
    void ioErrorIsFatal(Part part) throws Exception {
        try (LoopDisk disk = mount(part)) {
            start("failed-disk:" + part, part, disk).awaitPowerCut(disk.directory());
        }
    }

    @Test
    void logSurvivesFullDisk() throws Exception {
        try (LoopDisk disk = mount(Part.LOG)) {
            start("log-full", Part.LOG, disk).awaitSuccess();
        }
    }

    @Test
    void stateSurvivesFullDisk() throws Exception {
        try (LoopDisk disk = mount(Part.STATE)) {
            start("state-full", Part.STATE, disk).awaitSuccess();
        }
    }

    /** Takes the length and each block of a file randomly from one of two versions. */
    private static byte[] mixBlocks(byte[] oldBytes, byte[] newBytes, Random random) {
        byte[] mixed =
                Arrays.copyOf(oldBytes, random.nextBoolean() ? newBytes.length : oldBytes.length);
        for (int offset = 0; offset < mixed.length; offset += BLOCK_BYTES) {
            int count = Math.min(BLOCK_BYTES, Math.min(mixed.length, newBytes.length) - offset);
            if (count > 0 && random.nextBoolean()) {
                System.arraycopy(newBytes, offset, mixed, offset, count);
            }
        }
        return mixed;
    }

    /**
     * Unsynced commits must survive a power loss completely or not at all. The kernel may write
     * back any subset of the dirty blocks, which are those that differ between the page cache and
     * the device.
     */
    @Test
    @Tag("T1")
    void unsyncedCommitsAreAtomicAfterPowerLoss() throws Exception {
        try (LoopDisk disk = mount(Part.STATE)) {
            Path data = disk.directory();
            long durable = start("lazy", Part.STATE, disk).awaitSuccess();
            Map<String, byte[]> cached = new HashMap<>();
            for (Map.Entry<String, byte[]> file : capture(data).entrySet()) {
                cached.put(fileIdentity(data, file.getKey()), file.getValue());
            }
            start("cut", Part.STATE, disk).awaitPowerCut(data);
            disk.restart();
            Map<String, byte[]> synced = capture(data);
            Seeds.forEachSeed(
                    TRIALS,
                    seed -> {
                        Random random = new Random(seed);
                        Map<String, byte[]> image = new TreeMap<>(synced);
                        for (Map.Entry<String, byte[]> file : image.entrySet()) {
                            byte[] dirty = cached.get(fileIdentity(data, file.getKey()));
                            if (dirty == null) continue;
                            file.setValue(mixBlocks(file.getValue(), dirty, random));
                        }
                        Path path = writeImage(image);
                        assertRecovered(path, durable);
                        delete(path);
                    });
        }
    }

    /** Distinguishes a file from another that was renamed over it. */
    private static String fileIdentity(Path parent, String name) throws IOException {
        return name + ":" + Files.getAttribute(parent.resolve(name), "unix:ino");
    }
}
