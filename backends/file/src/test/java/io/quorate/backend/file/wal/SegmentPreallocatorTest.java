package io.quorate.backend.file.wal;

import static io.quorate.backend.file.FaultyBackends.decorateChannels;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.backend.file.FileStorageProvider;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.tck.TestStorageEnv;
import io.quorate.spi.toolkit.NioFileIo;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/** Tests the growth and recycling of WAL segments, including across restarts. */
class SegmentPreallocatorTest {
    private static final Map<String, String> SETTINGS =
            Map.of("segment-bytes", "64KiB", "cache-bytes", "0");

    @TempDir private Path directory;

    @Test
    void newLogStartsWithSmallSegments() throws IOException {
        try (RaftLog log = open(Map.of())) {
            log.append(List.of(entry(1, 100)), null).join();
        }
        assertEquals(List.of(1L << 20, 4L << 20), segmentSizes());
    }

    /** The last reader of a compacted segment releases it, and can outlast the log. */
    @Test
    void segmentThatIsReleasedAfterTheCloseIsLeftForTheNextOpen() throws IOException {
        var preallocator =
                new SegmentPreallocator(new NioFileIo(), directory, 64 << 10, 0, 1, _ -> {});
        WalSegment segment = preallocator.take(0);
        preallocator.close();
        preallocator.release(segment);
        assertTrue(Files.exists(segment.path));
        assertThrows(IOException.class, segment::sync);
    }

    @Test
    void segmentsAreZeroFilledOnlyWhileGroupsAreSmall() {
        List<String> allocations = new CopyOnWriteArrayList<>();
        FileIo io = decorateChannels(new NioFileIo(), file -> recordAllocations(file, allocations));
        StorageEnv env =
                TestStorageEnv.forDirectory(directory)
                        .withFileIo(io)
                        .with(Map.of("segment-bytes", "256KiB"));
        try (RaftLog log = new FileStorageProvider().openLog(env)) {
            appendUpToIndex(log, 50, 16 << 10);
            assertEquals("reserve", allocations.getLast());
            appendUpToIndex(log, 150, 10 << 10);
            assertEquals("preallocate", allocations.getLast());
        }
    }

    private static FileIo.Channel recordAllocations(FileIo.Channel file, List<String> methods) {
        return (FileIo.Channel)
                Proxy.newProxyInstance(
                        FileIo.class.getClassLoader(),
                        new Class<?>[] {FileIo.Channel.class},
                        (_, method, arguments) -> {
                            String name = method.getName();
                            if (name.matches("reserve|preallocate")) methods.add(name);
                            return method.invoke(file, arguments);
                        });
    }

    @Test
    @Timeout(60)
    void allocationErrorPropagatesToWaitingThread() throws IOException {
        FileIo failingIo =
                (FileIo)
                        Proxy.newProxyInstance(
                                FileIo.class.getClassLoader(),
                                new Class<?>[] {FileIo.class},
                                (proxy, method, arguments) -> {
                                    if (method.getName().equals("exists")) return false;
                                    throw new OutOfMemoryError(method.getName());
                                });
        List<StorageException> reportedFailures = new CopyOnWriteArrayList<>();
        SegmentPreallocator preallocator =
                new SegmentPreallocator(failingIo, directory, 1024, 0, 1, reportedFailures::add);
        StorageException.FatalException thrown =
                assertThrows(StorageException.FatalException.class, () -> preallocator.take(100));
        assertInstanceOf(OutOfMemoryError.class, thrown.getCause());
        preallocator.close();
        assertEquals(List.of(thrown), reportedFailures);
    }

    @Test
    @Timeout(60)
    void interruptedThreadBlocksUntilPreparationEnds() throws Exception {
        CompletableFuture<Void> diskResponds = new CompletableFuture<>();
        FileIo slowIo =
                (FileIo)
                        Proxy.newProxyInstance(
                                FileIo.class.getClassLoader(),
                                new Class<?>[] {FileIo.class},
                                (proxy, method, arguments) -> {
                                    diskResponds.join();
                                    throw new IOException("injected failure");
                                });
        SegmentPreallocator preallocator =
                new SegmentPreallocator(slowIo, directory, 1024, 0, 1, failure -> {});
        FutureTask<Boolean> take =
                new FutureTask<>(() -> {
                    Thread.currentThread().interrupt();
                    assertThrows(StorageException.class, () -> preallocator.take(100));
                    return Thread.interrupted();
                });
        AtomicInteger interruptCount = new AtomicInteger();
        Thread taker =
                new Thread(take) {
                    @Override
                    public void interrupt() {
                        interruptCount.incrementAndGet();
                        super.interrupt();
                    }
                };
        taker.start();
        // A thread that spins restores its interrupt status in every iteration.
        Wait.until(() ->
                interruptCount.get() >= 3
                        || (taker.getState() == Thread.State.WAITING && !taker.isInterrupted()));
        diskResponds.complete(null);

        assertTrue(take.get(), "the interrupt status is preserved");
        assertEquals(2, interruptCount.get(), "set once by the test, and restored once");
        preallocator.close();
    }

    @Test
    void segmentsGrowUpToConfiguredSize() throws IOException {
        try (RaftLog log = open(SETTINGS)) {
            appendUpToIndex(log, 400, 500);
        }
        assertEquals(
                List.of(1L << 10, 4L << 10, 16L << 10, 64L << 10), segmentSizes().subList(0, 4));
        assertEquals(64L << 10, new TreeSet<>(segmentSizes()).last());
    }

    @Test
    void segmentGrowthContinuesAcrossRestarts() throws IOException {
        for (int lastIndex = 1; lastIndex <= 120; lastIndex += 7) {
            try (RaftLog log = open(SETTINGS)) {
                appendUpToIndex(log, lastIndex, 600);
            }
            try (RaftLog log = open(SETTINGS)) {
                List<LogEntry> entries = log.read(1, log.lastIndex() + 1, Long.MAX_VALUE);
                assertEquals(log.lastIndex(), entries.size());
                for (LogEntry entry : entries) {
                    assertArrayEquals(payload(entry.index(), 600), entry.data());
                }
            }
        }
        assertEquals(64L << 10, new TreeSet<>(segmentSizes()).last());
    }

    @Test
    void oversizedBatchGetsLargerSegment() throws IOException {
        try (RaftLog log = open(SETTINGS)) {
            log.append(List.of(entry(1, 10_000)), null).join();
            log.append(List.of(entry(2, 200_000)), null).join();
            log.append(List.of(entry(3, 10)), null).join();
        }
        try (RaftLog log = open(SETTINGS)) {
            assertEquals(3, log.lastIndex());
            assertArrayEquals(
                    payload(2, 200_000), log.read(2, 3, Long.MAX_VALUE).getFirst().data());
        }
    }

    @Test
    void deletesSmallSegmentsAndRecyclesFullSizeOnes() throws IOException {
        try (RaftLog log = open(SETTINGS)) {
            for (int lastIndex = 100; lastIndex <= 1000; lastIndex += 100) {
                appendUpToIndex(log, lastIndex, 1000);
                log.append(List.of(), new HardState(1, 0, lastIndex)).join();
                log.compact(lastIndex - 10);
            }
            log.append(List.of(entry(1001, 10)), null).join();
        }
        try (RaftLog log = open(SETTINGS)) {
            assertEquals(1001, log.lastIndex());
        }
        assertTrue(
                segmentSizes().stream().allMatch(size -> size == 64L << 10),
                segmentSizes()::toString);
        assertTrue(segmentSizes().size() <= 6, segmentSizes()::toString);
    }

    private RaftLog open(Map<String, String> settings) {
        return new FileStorageProvider()
                .openLog(TestStorageEnv.forDirectory(directory).with(settings));
    }

    private void appendUpToIndex(RaftLog log, int lastIndex, int bytes) {
        for (long i = log.lastIndex() + 1; i <= lastIndex; i++) {
            log.append(List.of(entry(i, bytes)), null).join();
        }
    }

    private static LogEntry entry(long index, int bytes) {
        return new LogEntry(index, 1, 0, payload(index, bytes));
    }

    private static byte[] payload(long index, int bytes) {
        byte[] data = new byte[bytes];
        new Random(index).nextBytes(data);
        return data;
    }

    /** Returns the segment sizes in ID order. */
    private List<Long> segmentSizes() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> WalSegment.parseId(file) > 0)
                    .sorted()
                    .map(SegmentPreallocatorTest::size)
                    .toList();
        }
    }

    private static long size(Path file) {
        try {
            return Files.size(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
