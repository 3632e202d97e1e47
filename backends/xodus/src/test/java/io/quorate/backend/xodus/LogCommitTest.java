package io.quorate.backend.xodus;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** Tests the fsync of a log append, and recovery from a tentative checkpoint. */
class LogCommitTest {
    private static final Path DIRECTORY = Path.of("/log");
    private static final Path CHECKPOINT_FILE = DIRECTORY.resolve("00000001.mark");
    private static final int SECTOR_BYTES = 512;
    private static final int FILE_SECTORS = 128;
    private static final int ENTRY_BYTES = 700;

    private final SimulatedDisk disk = new SimulatedDisk();
    private final TreeMap<Path, byte[]> contentAtLastFsync = new TreeMap<>();

    @Test
    void appendTakesOneFsyncAndExtendsNoFile() {
        try (RaftLog log = open(disk)) {
            append(log);
            for (int i = 0; i < 10; i++) {
                List<Operation> operations = new CopyOnWriteArrayList<>();
                disk.injectFaults((operation, _) -> {
                    if (operation.isSync() || operation.allocates()) operations.add(operation);
                });
                append(log);
                assertEquals(List.of(Operation.SYNC), operations);
            }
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
     * Loses power during the last fsync of an append, with every subset of the unsynced sectors:
     * the data, the tentative checkpoint and the previous confirmation, or the marker of a new
     * file.
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void powerLossKeepsAppendOnlyIfDataAndCheckpointPersisted(boolean startsNewFile)
            throws IOException {
        Images images;
        long lastIndex;
        try (RaftLog log = open(disk)) {
            for (int i = 0; i < 2; i++) appendAndCaptureBeforeFsync(log);
            int fileCount = disk.files().size();
            do {
                images = appendAndCaptureBeforeFsync(log);
            } while (startsNewFile && disk.files().size() == fileCount);
            lastIndex = log.lastIndex();
        }
        Path file = startsNewFile ? CHECKPOINT_FILE : lastDataFile(images.written);
        List<Integer> sectors = changedSectors(images.durable, images.written, file);
        // The trailer's previous confirmation is the only sector that the append does not need.
        List<Integer> needed =
                sectors.stream()
                        .filter(sector -> sector < FILE_SECTORS || sector % 2 == 0)
                        .toList();
        assertEquals(startsNewFile ? 2 : needed.size() + 1, sectors.size());
        for (List<Integer> kept : subsets(sectors)) {
            TreeMap<Path, byte[]> image = new TreeMap<>(images.durable);
            image.put(file, merge(images.durable, images.written, file, kept));
            boolean complete = startsNewFile ? !kept.isEmpty() : kept.containsAll(needed);
            assertRecovers(diskOf(image), complete ? lastIndex : lastIndex - 1);
        }
    }

    @Test
    void lossOfTheTrailerOrOfOneMarkerSlotDropsNoAppend() throws IOException {
        TreeMap<Path, byte[]> intact;
        try (RaftLog log = open(disk)) {
            for (int i = 0; i < 80; i++) append(log);
            intact = imageOf(disk.afterKill());
        }
        for (int slot = 0; slot < 2; slot++) {
            TreeMap<Path, byte[]> image = imageOf(diskOf(intact));
            Arrays.fill(image.get(CHECKPOINT_FILE), slot * 1024, (slot + 1) * 1024, (byte) 0);
            assertRecovers(diskOf(image), 80);
        }
        Path tail = lastDataFile(intact);
        byte[] truncated = Arrays.copyOf(intact.get(tail), FILE_SECTORS * SECTOR_BYTES);
        for (byte[] content :
                List.of(truncated, Arrays.copyOf(truncated, intact.get(tail).length))) {
            intact.put(tail, content);
            assertThrows(StorageException.CorruptionException.class, () -> open(diskOf(intact)));
        }
    }

    /** Builds that do not read trailers reject a marker that has one. */
    @Test
    void cleanCloseMovesTheCheckpointToTheMarkerFile() throws IOException {
        Checkpoint last;
        try (RaftLog log = open(disk)) {
            append(log);
            append(log);
            assertTrue(markers(disk).latest().hasTrailer());
            last = slots(disk).latest();
        }
        assertFalse(markers(disk).latest().hasTrailer());
        assertEquals(last.highAddress(), markers(disk).latest().highAddress());
    }

    /** The page cache still holds the data after a failed fsync, but the disk may never get it. */
    @Test
    void failedFsyncIsFatalAndDiscardsAppend() {
        try (RaftLog log = open(disk)) {
            append(log);
            disk.injectFaults((operation, path) -> {
                if (operation.isSync()) {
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
            appendAndCaptureBeforeFsync(log);
            Images images = appendAndCaptureBeforeFsync(log);
            durable = images.durable;
            written = images.written;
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
            append(log);
            assertDetectsCorruption(disk.afterKill(), 1);
        }
    }

    @Test
    void corruptionOfLastAppendIsDetectedAfterCloseAndPowerLoss() throws IOException {
        try (RaftLog log = open(disk)) {
            append(log);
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

    /** Builds without trailers wrote their tentative checkpoints to the marker file. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void tentativeMarkerOfAnEarlierBuildIsRecovered(boolean torn) throws IOException {
        TreeMap<Path, byte[]> image = readFixture();
        Checkpoint latest = markers(diskOf(image)).latest();
        image.get(CHECKPOINT_FILE)[(int) latest.slotOffset() + SECTOR_BYTES] = 0;
        if (torn) {
            image.compute(lastDataFile(image), (_, data) -> Arrays.copyOf(data, data.length - 1));
        }
        assertRecovers(diskOf(image), torn ? 79 : 80);
    }

    @Test
    void logWithoutTentativeCheckpointsOpens() throws IOException {
        assertRecovers(diskOf(readFixture()), 80);
        assertDetectsCorruption(diskOf(readFixture()), 1);
    }

    @Test
    void logWithTheLargerTreeNodesOfAnEarlierBuildGrowsAndShrinks() throws IOException {
        SimulatedDisk upgraded = diskOf(readFixture());
        for (int base = 7; base < 200; base += 30) {
            try (RaftLog log = open(upgraded)) {
                log.compact(base);
                for (int i = 0; i < 25; i++) append(log);
                for (LogEntry entry : log.read(base + 1, log.lastIndex() + 1, Long.MAX_VALUE)) {
                    assertArrayEquals(payload(entry.index()), entry.data());
                }
            }
        }
    }

    /** The fixture was written by a build that synced the data and the checkpoint in sequence. */
    private TreeMap<Path, byte[]> readFixture() throws IOException {
        TreeMap<Path, byte[]> image = new TreeMap<>();
        try (var zip = new ZipInputStream(getClass().getResourceAsStream("/sequential-log.zip"))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                image.put(DIRECTORY.resolve(entry.getName()), zip.readAllBytes());
            }
        }
        return image;
    }

    private static RaftLog open(SimulatedDisk disk) {
        return new XodusStorageProvider()
                .openLog(
                        TestStorageEnv.forDirectory(DIRECTORY)
                                .withFileIo(disk)
                                .with("unsafe-small-files", "true")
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
        Checkpoint.Slots before = slots(disk);
        int end = (int) (before.latest().highAddress() % before.latest().fileBytes());
        disk.flipBit(tail, end - bytesFromEnd, 0);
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

    private record Images(TreeMap<Path, byte[]> durable, TreeMap<Path, byte[]> written) {}

    /** Returns the files as they were before the last fsync of an append. */
    private Images appendAndCaptureBeforeFsync(RaftLog log) throws IOException {
        Images[] captured = new Images[1];
        disk.injectFaults((operation, path) -> {
            if (operation != Operation.SYNC) return;
            TreeMap<Path, byte[]> written = imageOf(disk.copy());
            TreeMap<Path, byte[]> durable = new TreeMap<>(written);
            durable.putAll(contentAtLastFsync);
            captured[0] = new Images(durable, written);
            contentAtLastFsync.put(path, written.get(path));
        });
        append(log);
        return captured[0];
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

    /** Returns the content of the area that takes the checkpoints. */
    private static Checkpoint.Slots slots(SimulatedDisk disk) throws IOException {
        Checkpoint marker = markers(disk).latest();
        if (!marker.hasTrailer()) return markers(disk);
        Path tail = lastDataFile(imageOf(disk));
        try (FileIo.Channel channel = disk.open(tail, FileIo.Mode.READ)) {
            return ChecksummedFile.trailer(channel, tail, marker.fileBytes(), marker.pageBytes())
                    .read();
        }
    }

    private static Checkpoint.Slots markers(SimulatedDisk disk) throws IOException {
        try (FileIo.Channel channel = disk.open(CHECKPOINT_FILE, FileIo.Mode.READ)) {
            return new Checkpoint.Area(channel, CHECKPOINT_FILE, 0).read();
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
