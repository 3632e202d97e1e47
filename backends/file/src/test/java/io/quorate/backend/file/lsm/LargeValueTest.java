package io.quorate.backend.file.lsm;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.quorate.backend.file.FileStorageProvider;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.FormatMarker;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.TestStorageEnv;
import io.quorate.spi.toolkit.NioFileIo;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * Tests the storage of large values in overflow blocks, which lets a starting member scan its keys
 * without reading the values.
 */
class LargeValueTest {
    private static final Keyspace KEYS = new Keyspace(0, "key");
    private static final int RECORD_COUNT = 3000;
    private static final int VALUE_BYTES = 4000;

    @TempDir Path directory;
    private final AtomicLong bytesRead = new AtomicLong();
    private final AtomicLong readCount = new AtomicLong();
    private final AtomicBoolean failReads = new AtomicBoolean();

    private static byte[] key(int number) {
        return "%08d".formatted(number).getBytes();
    }

    private static byte[] value(int number) {
        byte[] value = new byte[VALUE_BYTES];
        new Random(number).nextBytes(value);
        return value;
    }

    private StateStore open() {
        return open("0B");
    }

    private StateStore open(String cacheBytes) {
        return new FileStorageProvider()
                .openState(
                        TestStorageEnv.forDirectory(directory)
                                .with("cache-bytes", cacheBytes)
                                .withFileIo(
                                        new CountingFileIo(
                                                new NioFileIo(), bytesRead, readCount, failReads)));
    }

    private void installSnapshot(StateStore store) {
        try (SnapshotInstaller installer = store.beginInstall(new LogPosition(1, 1))) {
            for (int number = 0; number < RECORD_COUNT; number++) {
                installer.put(KEYS, key(number), value(number));
            }
            installer.commit();
        }
    }

    @Test
    void prefixScanSkipsOverflowBlocks() {
        try (StateStore store = open()) {
            installSnapshot(store);
            try (ReadView view = store.view();
                    Cursor cursor = view.cursor(KEYS, null, null, false)) {
                bytesRead.set(0);
                int count = 0;
                while (cursor.next()) {
                    assertEquals(
                            VALUE_BYTES,
                            cursor.readValuePrefixAndSuffix(new byte[128], new byte[16]));
                    count++;
                }
                assertEquals(RECORD_COUNT, count);
                long maxBytesRead = (long) RECORD_COUNT * VALUE_BYTES / 15;
                assertTrue(bytesRead.get() < maxBytesRead, bytesRead + " bytes read");
            }
        }
    }

    @Test
    void largeValueNeedsOneExtraSmallRead() {
        try (StateStore store = open()) {
            installSnapshot(store);
            try (ReadView view = store.view()) {
                bytesRead.set(0);
                assertArrayEquals(value(1234), view.get(KEYS, key(1234)));
                assertTrue(bytesRead.get() < 28 << 10, bytesRead + " bytes read");
            }
        }
    }

    @Test
    void scanReadsAhead() {
        try (StateStore store = open()) {
            installSnapshot(store);
            try (ReadView view = store.view();
                    Cursor cursor = view.cursor(KEYS, null, null, false)) {
                readCount.set(0);
                bytesRead.set(0);
                for (int number = 0; cursor.next(); number++) {
                    assertArrayEquals(value(number), cursor.value());
                }
                assertTrue(readCount.get() < RECORD_COUNT / 8, readCount + " reads");
                assertTrue(
                        bytesRead.get() < 1.2 * RECORD_COUNT * VALUE_BYTES, bytesRead + " bytes");
            }
        }
    }

    @Test
    void randomReadsDoNotEvictDataBlocks() {
        try (StateStore store = open("1MiB")) {
            installSnapshot(store);
            try (ReadView view = store.view()) {
                for (int pass = 0; pass < 2; pass++) {
                    readCount.set(0);
                    bytesRead.set(0);
                    for (int i = 0; i < RECORD_COUNT; i++) {
                        int number = i * 1237 % RECORD_COUNT;
                        assertArrayEquals(value(number), view.get(KEYS, key(number)));
                    }
                }
                assertEquals(RECORD_COUNT, readCount.get());
                assertTrue(bytesRead.get() < RECORD_COUNT * VALUE_BYTES, bytesRead + " bytes");
            }
        }
    }

    /** Covers shared blocks, blocks of one value, and blocks too large for the read-ahead. */
    @ParameterizedTest
    @ValueSource(ints = {600, 4000, 40_000})
    void corruptValueIsNeverReturned(int valueBytes) throws IOException {
        byte[][] values = new byte[40][valueBytes];
        try (StateStore store = open();
                SnapshotInstaller installer = store.beginInstall(new LogPosition(1, 1))) {
            for (int number = 0; number < values.length; number++) {
                new Random(number).nextBytes(values[number]);
                installer.put(KEYS, key(number), values[number]);
            }
            installer.commit();
        }
        try (Stream<Path> files = Files.list(directory)) {
            Path table = files.filter(path -> SsTable.parseId(path) != 0).findAny().orElseThrow();
            byte[] bytes = Files.readAllBytes(table);
            String middle = new String(values[20], 300, 16, ISO_8859_1);
            bytes[new String(bytes, ISO_8859_1).indexOf(middle)] ^= 1;
            Files.write(table, bytes);
        }
        try (StateStore store = open();
                ReadView view = store.view()) {
            assertThrows(StorageException.CorruptionException.class, () -> view.get(KEYS, key(20)));
        }
        try (StateStore store = open();
                ReadView view = store.view();
                Cursor cursor = view.cursor(KEYS, null, null, false)) {
            assertThrows(
                    StorageException.CorruptionException.class,
                    () -> {
                        for (int number = 0; cursor.next(); number++) {
                            assertArrayEquals(values[number], cursor.value());
                        }
                    });
        }
    }

    @Test
    void overflowReadErrorFailsStore() {
        try (StateStore store = open()) {
            installSnapshot(store);
            try (ReadView view = store.view();
                    Cursor cursor = view.cursor(KEYS, null, null, false)) {
                assertTrue(cursor.next());
                failReads.set(true);
                assertThrows(StorageException.FatalException.class, cursor::value);
                failReads.set(false);
                assertThrows(StorageException.FatalException.class, store::view);
            }
        }
    }

    @Test
    void rejectsSsTableFormatOne() {
        new FormatMarker(FileStorageProvider.NAME, StorageProvider.Part.STATE, 1)
                .verifyOrCreate(new NioFileIo(), directory);
        StorageException exception =
                assertThrows(StorageException.IncompatibleFormatException.class, this::open);
        assertTrue(exception.getMessage().contains("written in format 1"), exception.getMessage());
    }

    /** A file system that counts the bytes read, and fails reads on demand. */
    private record CountingFileIo(
            FileIo io, AtomicLong bytesRead, AtomicLong readCount, AtomicBoolean failReads)
            implements FileIo {
        @Override
        public Channel open(Path path, Mode mode) throws IOException {
            return new CountingChannel(io.open(path, mode), bytesRead, readCount, failReads);
        }

        @Override
        public void rename(Path from, Path to) throws IOException {
            io.rename(from, to);
        }

        @Override
        public void delete(Path path) throws IOException {
            io.delete(path);
        }

        @Override
        public void createDirectory(Path path) throws IOException {
            io.createDirectory(path);
        }

        @Override
        public void syncDirectory(Path path) throws IOException {
            io.syncDirectory(path);
        }

        @Override
        public List<Path> list(Path path) throws IOException {
            return io.list(path);
        }

        @Override
        public boolean exists(Path path) throws IOException {
            return io.exists(path);
        }

        @Override
        public AutoCloseable lock(Path path) throws IOException {
            return io.lock(path);
        }
    }

    private record CountingChannel(
            FileIo.Channel file,
            AtomicLong bytesRead,
            AtomicLong readCount,
            AtomicBoolean failReads)
            implements FileIo.Channel {
        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            if (failReads.get()) throw new IOException("Input/output error (simulated)");
            int count = file.read(target, position);
            readCount.incrementAndGet();
            bytesRead.addAndGet(Math.max(0, count));
            return count;
        }

        @Override
        public void write(ByteBuffer source, long position) throws IOException {
            file.write(source, position);
        }

        @Override
        public void sync(boolean metadata) throws IOException {
            file.sync(metadata);
        }

        @Override
        public void preallocate(long bytes) throws IOException {
            file.preallocate(bytes);
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public void truncate(long size) throws IOException {
            file.truncate(size);
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
