package io.quorate.backend.xodus;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.tck.SimulatedDisk;
import io.quorate.spi.storage.tck.SimulatedDisk.Operation;
import io.quorate.spi.storage.tck.TestStorageEnv;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** Tests the concurrent fsyncs of a log append, and recovery from a tentative checkpoint. */
class LogCommitTest {
    private static final Path DIRECTORY = Path.of("/log");
    private static final Path CHECKPOINT_FILE = DIRECTORY.resolve("00000001.mark");
    private static final int SECTOR_BYTES = 512;
    private static final int ENTRY_BYTES = 700;

    private final SimulatedDisk disk = new SimulatedDisk();

    /** No fsync may finish before the other has started, so a sequence of two would fail. */
    @Test
    void appendWaitsForOneRoundOfConcurrentFsyncs() {
        try (RaftLog log = open(disk)) {
            for (int i = 0; i < 10; i++) {
                AtomicInteger startedSyncs = new AtomicInteger();
                disk.injectFaults((operation, _) -> {
                    if (operation.isSync()) awaitSecondSync(startedSyncs);
                });
                append(log);
                assertEquals(2, startedSyncs.get());
            }
            disk.injectFaults((_, _) -> {});
        }
    }

    /** Called with the disk's monitor held, which waiting releases. */
    private void awaitSecondSync(AtomicInteger startedSyncs) throws IOException {
        startedSyncs.incrementAndGet();
        disk.notifyAll();
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
        try {
            while (startedSyncs.get() < 2) {
                long remainingNanos = deadline - System.nanoTime();
                if (remainingNanos <= 0) throw new IOException("no concurrent fsync was started");
                TimeUnit.NANOSECONDS.timedWait(disk, remainingNanos);
            }
        } catch (InterruptedException e) {
            throw new InterruptedIOException();
        }
    }

    @Test
    void acknowledgedAppendSurvivesLossOfAllUnsyncedWrites() {
        SimulatedDisk recovered = new SimulatedDisk();
        for (int index = 1; index <= 3; index++) {
            try (RaftLog log = open(recovered)) {
                append(log);
                recovered = loseUnsyncedWrites(recovered);
                assertRecovers(recovered.copy(), index);
            }
        }
    }

    /**
     * Loses power during the fsyncs of an append. Tries every subset of the unsynced sectors (the
     * data, the tentative checkpoint and the previous confirmation) with both lengths of the file.
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void powerLossKeepsAppendOnlyIfDataAndCheckpointPersisted(boolean startsNewFile)
            throws IOException {
        TreeMap<Path, byte[]> durable;
        TreeMap<Path, byte[]> written;
        long lastIndex;
        try (RaftLog log = open(disk)) {
            written = appendAndCaptureBeforeFsyncs(log);
            do {
                durable = written;
                written = appendAndCaptureBeforeFsyncs(log);
            } while (startsNewFile && written.size() == durable.size());
            lastIndex = log.lastIndex();
        }
        Path tail = lastDataFile(written);
        durable.putIfAbsent(tail, new byte[0]);
        int checkpointSector = (int) slots(diskOf(written)).latest().slotOffset() / SECTOR_BYTES;
        List<Integer> markSectors = changedSectors(durable, written, CHECKPOINT_FILE);
        List<Integer> dataSectors = changedSectors(durable, written, tail);
        assertEquals(2, markSectors.size());
        for (List<Integer> keptMarkSectors : subsets(markSectors)) {
            for (List<Integer> keptDataSectors : subsets(dataSectors)) {
                for (int length : List.of(durable.get(tail).length, written.get(tail).length)) {
                    TreeMap<Path, byte[]> image = new TreeMap<>(written);
                    image.put(
                            CHECKPOINT_FILE,
                            merge(durable, written, CHECKPOINT_FILE, keptMarkSectors));
                    image.put(
                            tail,
                            Arrays.copyOf(merge(durable, written, tail, keptDataSectors), length));
                    boolean complete =
                            keptMarkSectors.contains(checkpointSector)
                                    && Arrays.equals(image.get(tail), written.get(tail));
                    assertRecovers(diskOf(image), complete ? lastIndex : lastIndex - 1);
                }
            }
        }
    }

    /** The page cache still holds the data after a failed fsync, but the disk may never get it. */
    @ParameterizedTest
    @ValueSource(strings = {".xd", ".mark"})
    void failureOfEitherFsyncIsFatalAndDiscardsAppend(String failingFile) {
        try (RaftLog log = open(disk)) {
            append(log);
            disk.injectFaults((operation, path) -> {
                if (operation.isSync() && path.toString().endsWith(failingFile)) {
                    throw new IOException("Input/output error (simulated)");
                }
            });
            CompletionException failure =
                    assertThrows(CompletionException.class, () -> append(log));
            assertInstanceOf(StorageException.FatalException.class, failure.getCause());
            assertThrows(StorageException.FatalException.class, log::lastIndex);
        }
        assertRecovers(disk.afterKill(), 1);
    }

    @Test
    void appendRecoveredAfterKillSurvivesPowerLoss() throws IOException {
        TreeMap<Path, byte[]> durable;
        TreeMap<Path, byte[]> written;
        try (RaftLog log = open(disk)) {
            durable = appendAndCaptureBeforeFsyncs(log);
            written = appendAndCaptureBeforeFsyncs(log);
        }
        SimulatedDisk restarted = diskOf(durable);
        for (var file : written.entrySet()) {
            try (FileIo.Channel channel = restarted.open(file.getKey(), FileIo.Mode.READ_WRITE)) {
                channel.write(ByteBuffer.wrap(file.getValue()), 0);
            }
        }
        try (RaftLog log = open(restarted)) {
            assertEquals(2, log.durableIndex());
            assertRecovers(loseUnsyncedWrites(restarted), 2);
        }
    }

    @Test
    void corruptionOfLastAppendIsDetectedAfterKill() throws IOException {
        try (RaftLog log = open(disk)) {
            append(log);
            assertDetectsCorruption(disk.afterKill(), 1);
        }
    }

    @Test
    void corruptionOfLastAppendIsDetectedAfterCloseAndPowerLoss() throws IOException {
        try (RaftLog log = open(disk)) {
            append(log);
        }
        assertDetectsCorruption(loseUnsyncedWrites(disk), 1);
    }

    @Test
    void corruptionOfLastAppendIsDetectedOnceRecovered() throws IOException {
        SimulatedDisk restarted = loseLastConfirmation();
        try (RaftLog _ = open(restarted)) {
            assertDetectsCorruption(loseUnsyncedWrites(restarted), 1);
        }
    }

    @Test
    void corruptionBeforeTentativeAppendIsDetected() throws IOException {
        assertDetectsCorruption(loseLastConfirmation(), 2 * ENTRY_BYTES);
    }

    /** The fixture was written by a build that synced the data and the checkpoint in sequence. */
    @Test
    void logWithoutTentativeCheckpointsOpens() throws IOException {
        TreeMap<Path, byte[]> image = new TreeMap<>();
        try (var zip = new ZipInputStream(getClass().getResourceAsStream("/sequential-log.zip"))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                image.put(DIRECTORY.resolve(entry.getName()), zip.readAllBytes());
            }
        }
        assertRecovers(diskOf(image), 80);
        assertDetectsCorruption(diskOf(image), 1);
    }

    private static RaftLog open(SimulatedDisk disk) {
        return new XodusStorageProvider()
                .openLog(
                        TestStorageEnv.forDirectory(DIRECTORY)
                                .withFileIo(disk)
                                .with("file-bytes", "64KiB")
                                .with("page-bytes", "1KiB"));
    }

    private static byte[] payload(long index) {
        byte[] data = new byte[ENTRY_BYTES];
        Arrays.fill(data, (byte) index);
        return data;
    }

    private static void append(RaftLog log) {
        long index = log.lastIndex() + 1;
        log.append(List.of(new LogEntry(index, 1, 0, payload(index))), new HardState(1, index, 0))
                .join();
    }

    /** Asserts the recovered content, and that the next append survives another power loss. */
    private static void assertRecovers(SimulatedDisk disk, long lastIndex) {
        SimulatedDisk afterAppend;
        try (RaftLog log = open(disk)) {
            assertContent(log, lastIndex);
            append(log);
            afterAppend = loseUnsyncedWrites(disk);
        }
        try (RaftLog log = open(afterAppend)) {
            assertContent(log, lastIndex + 1);
        }
    }

    private static void assertContent(RaftLog log, long lastIndex) {
        assertEquals(lastIndex, log.lastIndex());
        assertEquals(lastIndex, log.hardState().vote());
        for (LogEntry entry : log.read(1, lastIndex + 1, Long.MAX_VALUE)) {
            assertArrayEquals(payload(entry.index()), entry.data());
        }
    }

    /** Flips a bit of the last data file, and asserts that every open fails. */
    private static void assertDetectsCorruption(SimulatedDisk disk, int bytesFromEnd)
            throws IOException {
        Path tail = lastDataFile(imageOf(disk));
        disk.flipBit(tail, disk.files().get(tail) - bytesFromEnd, 0);
        Checkpoint.Slots before = slots(disk);
        for (int attempt = 0; attempt < 2; attempt++) {
            assertThrows(StorageException.CorruptionException.class, () -> open(disk).close());
        }
        assertEquals(before, slots(disk));
    }

    /** Returns a disk with two acknowledged appends, of which the second is tentative. */
    private SimulatedDisk loseLastConfirmation() throws IOException {
        try (RaftLog log = open(disk)) {
            append(log);
            append(log);
            SimulatedDisk restarted = loseUnsyncedWrites(disk);
            assertFalse(slots(restarted).confirmed());
            return restarted;
        }
    }

    private static SimulatedDisk loseUnsyncedWrites(SimulatedDisk disk) {
        return disk.crashWithTornWrite(0);
    }

    /** Returns the files as they were when the checkpoint had been written, before the fsyncs. */
    private TreeMap<Path, byte[]> appendAndCaptureBeforeFsyncs(RaftLog log) throws IOException {
        SimulatedDisk[] captured = new SimulatedDisk[1];
        disk.injectFaults((operation, path) -> {
            if (operation == Operation.SYNC && path.equals(CHECKPOINT_FILE)) {
                captured[0] = disk.copy();
            }
        });
        append(log);
        return imageOf(captured[0]);
    }

    private static List<Integer> changedSectors(
            TreeMap<Path, byte[]> durable, TreeMap<Path, byte[]> written, Path path) {
        byte[] unchanged = merge(durable, written, path, List.of());
        List<Integer> sectors = new ArrayList<>();
        for (int sector = 0; sector * SECTOR_BYTES < unchanged.length; sector++) {
            if (!Arrays.equals(unchanged, merge(durable, written, path, List.of(sector)))) {
                sectors.add(sector);
            }
        }
        return sectors;
    }

    /** Returns the durable content of a file at its new length, with some written sectors. */
    private static byte[] merge(
            TreeMap<Path, byte[]> durable,
            TreeMap<Path, byte[]> written,
            Path path,
            List<Integer> sectors) {
        byte[] bytes = Arrays.copyOf(durable.get(path), written.get(path).length);
        for (int sector : sectors) {
            int offset = sector * SECTOR_BYTES;
            int count = Math.min(SECTOR_BYTES, bytes.length - offset);
            System.arraycopy(written.get(path), offset, bytes, offset, count);
        }
        return bytes;
    }

    private static List<List<Integer>> subsets(List<Integer> elements) {
        List<List<Integer>> subsets = new ArrayList<>();
        for (int mask = 0; mask < 1 << elements.size(); mask++) {
            List<Integer> subset = new ArrayList<>();
            for (int i = 0; i < elements.size(); i++) {
                if ((mask >> i & 1) != 0) subset.add(elements.get(i));
            }
            subsets.add(subset);
        }
        return subsets;
    }

    private static Path lastDataFile(TreeMap<Path, byte[]> image) {
        return image.keySet().stream()
                .filter(path -> path.toString().endsWith(".xd"))
                .toList()
                .getLast();
    }

    private static Checkpoint.Slots slots(SimulatedDisk disk) throws IOException {
        try (FileIo.Channel channel = disk.open(CHECKPOINT_FILE, FileIo.Mode.READ)) {
            return Checkpoint.read(channel, CHECKPOINT_FILE);
        }
    }

    private static TreeMap<Path, byte[]> imageOf(SimulatedDisk disk) throws IOException {
        TreeMap<Path, byte[]> image = new TreeMap<>();
        for (Path path : disk.list(DIRECTORY)) {
            try (FileIo.Channel channel = disk.open(path, FileIo.Mode.READ)) {
                ByteBuffer bytes = ByteBuffer.allocate((int) channel.size());
                channel.read(bytes, 0);
                image.put(path, bytes.array());
            }
        }
        return image;
    }

    private static SimulatedDisk diskOf(TreeMap<Path, byte[]> image) throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        for (var file : image.entrySet()) {
            try (FileIo.Channel channel = disk.open(file.getKey(), FileIo.Mode.CREATE_NEW)) {
                channel.write(ByteBuffer.wrap(file.getValue()), 0);
            }
        }
        return disk.copy();
    }
}
