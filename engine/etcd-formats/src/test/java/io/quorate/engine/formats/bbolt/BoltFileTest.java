package io.quorate.engine.formats.bbolt;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.Sha256;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/** Writes and reads back bbolt files of many shapes, both intact and corrupted. */
class BoltFileTest {
    @TempDir Path directory;

    @Test
    void randomContentRoundTrips() throws IOException {
        long seed = Long.getLong("seed", new Random().nextLong());
        Random random = new Random(seed);
        for (int round = 0; round < 40; round++) {
            var content = randomContent(random);
            Path file = writeBoltFile(content);
            try (BoltFile boltFile = BoltFile.open(file)) {
                boltFile.check();
                assertEquals(
                        summarize(content),
                        summarize(readContent(boltFile)),
                        "replay with -Dseed=" + seed);
                assertEquals(Files.size(file), boltFile.sizeInBytes());
                assertFalse(boltFile.storedDigest().isPresent());
            }
        }
    }

    /**
     * User and role names are stored as bbolt keys, and an existing store may hold names as long as
     * the maximum request size.
     */
    @Test
    void keysAboveBboltLimitRoundTrip() throws IOException {
        TreeMap<byte[], byte[]> keys = newSortedMap();
        for (int i = 0; i < 12; i++) {
            keys.put(Arrays.copyOf(intBytes(i), i == 5 ? 1_500_000 : 32_769 + i), bytes("v" + i));
        }
        TreeMap<byte[], TreeMap<byte[], byte[]>> content = newSortedMap();
        content.put(bytes("authRoles"), keys);
        try (BoltFile boltFile = BoltFile.open(writeBoltFile(content))) {
            boltFile.check();
            assertEquals(summarize(content), summarize(readContent(boltFile)));
        }
    }

    @Test
    void largeValuesNeedLittlePadding() throws IOException {
        TreeMap<byte[], byte[]> keys = newSortedMap();
        long valueBytes = 0;
        for (int i = 0; i < 1000; i++) {
            byte[] value = new byte[i % 5 == 0 ? 10 : 2048 + i * 131 % 4096];
            Arrays.fill(value, (byte) i);
            keys.put(intBytes(i), value);
            valueBytes += value.length;
        }
        TreeMap<byte[], TreeMap<byte[], byte[]>> content = newSortedMap();
        content.put(bytes("key"), keys);
        try (BoltFile boltFile = BoltFile.open(writeBoltFile(content))) {
            boltFile.check();
            assertEquals(summarize(content), summarize(readContent(boltFile)));
            assertTrue(
                    boltFile.sizeInBytes() < 1.1 * valueBytes, boltFile.sizeInBytes() + " bytes");
        }
    }

    /** The lengths cover inline buckets, single pages and leaves with overflow pages. */
    @Test
    void planFromLengthsMatchesPlanFromValues() throws IOException {
        for (int length = 0; length < 100_000; length = length * 5 / 4 + 1) {
            byte[] value = new byte[length];
            BoltWriter fromValues =
                    BoltWriter.plan(sink -> {
                        for (int bucket = 1; bucket < 20; bucket++) {
                            sink.beginBucket(intBytes(bucket));
                            for (int i = 0; i < bucket; i++) sink.put(intBytes(i), value);
                        }
                    });
            BoltWriter fromLengths =
                    BoltWriter.plan(sink -> {
                        for (int bucket = 1; bucket < 20; bucket++) {
                            sink.beginBucket(intBytes(bucket));
                            for (int i = 0; i < bucket; i++) {
                                sink.put(new LengthOnlyCursor(intBytes(i), value.length));
                            }
                        }
                    });
            assertEquals(fromValues.sizeInBytes(), fromLengths.sizeInBytes(), "length " + length);
        }
    }

    /** A cursor on one entry whose value must not be read. */
    private static final class LengthOnlyCursor implements Cursor {
        private final byte[] key;
        private final int valueLength;

        LengthOnlyCursor(byte[] key, int valueLength) {
            this.key = key;
            this.valueLength = valueLength;
        }

        @Override
        public boolean next() {
            return false;
        }

        @Override
        public byte[] key() {
            return key;
        }

        @Override
        public byte[] value() {
            throw new AssertionError("the value was read");
        }

        @Override
        public int readValuePrefixAndSuffix(byte[] prefix, byte[] suffix) {
            return valueLength;
        }

        @Override
        public void close() {}
    }

    @Test
    void fileWithoutBucketsIsValid() throws IOException {
        try (BoltFile boltFile = BoltFile.open(writeBoltFile(new TreeMap<>()))) {
            boltFile.check();
            assertTrue(boltFile.bucketNames().isEmpty());
            assertFalse(boltFile.cursor(bytes("none"), null, null).next());
        }
    }

    @Test
    void cursorRespectsBounds() throws IOException {
        TreeMap<byte[], byte[]> keys = newSortedMap();
        for (int i = 0; i < 20_000; i += 2) keys.put(intBytes(i), bytes("v" + i));
        TreeMap<byte[], TreeMap<byte[], byte[]>> content = new TreeMap<>(Arrays::compareUnsigned);
        content.put(bytes("a"), keys);
        content.put(bytes("b"), newSortedMap());
        try (BoltFile boltFile = BoltFile.open(writeBoltFile(content))) {
            for (int from : new int[] {0, 1, 2, 3, 217, 218, 9_999, 19_998, 19_999}) {
                try (BoltCursor cursor =
                        boltFile.cursor(bytes("a"), intBytes(from), intBytes(from + 9))) {
                    for (int i = from + from % 2; i < Math.min(from + 9, 20_000); i += 2) {
                        assertTrue(cursor.next());
                        assertArrayEquals(intBytes(i), cursor.key());
                        assertArrayEquals(bytes("v" + i), cursor.value());
                    }
                    assertFalse(cursor.next());
                    assertFalse(cursor.next());
                }
            }
        }
    }

    @Test
    void appendedDigestMatchesComputedDigest() throws IOException {
        Path file = writeBoltFile(sampleContent());
        byte[] bytes = Files.readAllBytes(file);
        byte[] digest = Sha256.newDigest().digest(bytes);
        Files.write(file, digest, StandardOpenOption.APPEND);
        try (BoltFile boltFile = BoltFile.open(file)) {
            boltFile.check();
            assertArrayEquals(digest, boltFile.storedDigest().orElseThrow());
            assertArrayEquals(digest, boltFile.computeDigest());
        }
    }

    @Test
    void writerRejectsEmptyOrUnorderedKeys() {
        assertThrows(
                IllegalArgumentException.class,
                () ->
                        BoltWriter.plan(sink -> {
                            sink.beginBucket(bytes("a"));
                            sink.put(bytes("k2"), bytes(""));
                            sink.put(bytes("k1"), bytes(""));
                        }));
        assertThrows(
                IllegalArgumentException.class,
                () ->
                        BoltWriter.plan(sink -> {
                            sink.beginBucket(bytes("a"));
                            sink.put(bytes(""), bytes(""));
                        }));
        assertThrows(
                IllegalArgumentException.class,
                () ->
                        BoltWriter.plan(sink -> {
                            sink.beginBucket(bytes("b"));
                            sink.beginBucket(bytes("a"));
                            sink.beginBucket(bytes("c"));
                        }));
    }

    @Test
    void writerRejectsContentThatChangesBetweenPasses() throws IOException {
        int[] passes = {0};
        BoltWriter writer =
                BoltWriter.plan(sink -> {
                    sink.beginBucket(bytes("a"));
                    for (int i = 0; i < 5_000 * ++passes[0]; i++) {
                        sink.put(intBytes(i), intBytes(i));
                    }
                });
        assertThrows(
                IllegalStateException.class, () -> writer.writeTo(new ByteArrayOutputStream()));
    }

    @Test
    void openRejectsNonBoltFile() throws IOException {
        Path file = directory.resolve("notes.txt");
        Files.write(file, new byte[100_000]);
        assertOpenFails(
                StorageException.IncompatibleFormatException.class, file, "is not a bbolt file");
        Files.writeString(file, "too short");
        assertOpenFails(
                StorageException.IncompatibleFormatException.class, file, "is not a bbolt file");
        Files.write(file, new byte[0]);
        assertOpenFails(
                StorageException.IncompatibleFormatException.class, file, "is not a bbolt file");
    }

    @Test
    void openRejectsTruncatedFile() throws IOException {
        byte[] originalBytes = Files.readAllBytes(writeBoltFile(sampleContent()));
        Path file = directory.resolve("truncated.db");
        for (int pages = 2; pages < originalBytes.length / 4096; pages++) {
            Files.write(file, Arrays.copyOf(originalBytes, pages * 4096));
            assertOpenFails(StorageException.CorruptionException.class, file, "is truncated");
        }
    }

    @Test
    void openToleratesOneCorruptMetaPageButNotTwo() throws IOException {
        Path file = writeBoltFile(sampleContent());
        byte[] bytes = Files.readAllBytes(file);
        bytes[16 + 20] ^= 1;
        Files.write(file, bytes);
        try (BoltFile boltFile = BoltFile.open(file)) {
            boltFile.check();
        }
        bytes[4096 + 16 + 20] ^= 1;
        Files.write(file, bytes);
        assertOpenFails(StorageException.CorruptionException.class, file, "no valid meta page");
    }

    /** The format has no checksums for values, so only structural corruption can be detected. */
    @Test
    @Tag("ci")
    void bitFlipsCauseOnlyCorruptionExceptions() throws IOException {
        long seed = Long.getLong("seed", new Random().nextLong());
        Random random = new Random(seed);
        byte[] originalBytes = Files.readAllBytes(writeBoltFile(sampleContent()));
        Path file = directory.resolve("flipped.db");
        int detectedCount = 0;
        for (int trial = 0; trial < 600; trial++) {
            byte[] bytes = originalBytes.clone();
            int page = 2 + random.nextInt(bytes.length / 4096 - 2);
            bytes[page * 4096 + random.nextInt(200)] ^= (byte) (1 << random.nextInt(8));
            Files.write(file, bytes);
            try (BoltFile boltFile = BoltFile.open(file)) {
                boltFile.check();
                readContent(boltFile);
            } catch (StorageException.CorruptionException e) {
                assertTrue(e.getMessage().contains("flipped.db"), e.getMessage());
                detectedCount++;
            } catch (RuntimeException e) {
                throw new AssertionError("replay with -Dseed=" + seed, e);
            }
        }
        assertTrue(detectedCount > 200, "only " + detectedCount + " bit flips were detected");
    }

    private void assertOpenFails(
            Class<? extends Exception> type, Path file, String expectedMessage) {
        Exception e = assertThrows(type, () -> BoltFile.open(file).close());
        assertTrue(e.getMessage().contains(file.toString()), e.getMessage());
        assertTrue(e.getMessage().contains(expectedMessage), e.getMessage());
    }

    private static TreeMap<byte[], TreeMap<byte[], byte[]>> sampleContent() {
        TreeMap<byte[], TreeMap<byte[], byte[]>> content = newSortedMap();
        content.put(bytes("big"), newSortedMap());
        for (int i = 0; i < 3_000; i++) content.get(bytes("big")).put(intBytes(i), new byte[50]);
        content.put(bytes("small"), newSortedMap());
        content.get(bytes("small")).put(bytes("k"), bytes("v"));
        content.put(bytes("wide"), newSortedMap());
        content.get(bytes("wide")).put(bytes("k"), new byte[50_000]);
        return content;
    }

    private static TreeMap<byte[], TreeMap<byte[], byte[]>> randomContent(Random random) {
        TreeMap<byte[], TreeMap<byte[], byte[]>> content = newSortedMap();
        int bucketCount = random.nextInt(random.nextInt(10) == 0 ? 300 : 12);
        for (int b = 0; b < bucketCount; b++) {
            TreeMap<byte[], byte[]> keys = newSortedMap();
            int count = random.nextInt(1 << random.nextInt(bucketCount > 20 ? 6 : 13));
            int maxKeyBytes = random.nextInt(20) == 0 ? 32768 : 1 + random.nextInt(40);
            int maxValueBytes = random.nextInt(1 << random.nextInt(12));
            for (int i = 0; i < Math.min(count, 40_000_000 / (maxKeyBytes + maxValueBytes)); i++) {
                byte[] key = new byte[1 + random.nextInt(maxKeyBytes)];
                random.nextBytes(key);
                byte[] value = new byte[random.nextInt(maxValueBytes + 1)];
                random.nextBytes(value);
                keys.put(key, value);
            }
            content.put(bytes("bucket" + random.nextInt(1000)), keys);
        }
        return content;
    }

    private Path writeBoltFile(Map<byte[], TreeMap<byte[], byte[]>> content) throws IOException {
        BoltWriter writer =
                BoltWriter.plan(sink -> {
                    for (var bucket : content.entrySet()) {
                        sink.beginBucket(bucket.getKey());
                        for (var entry : bucket.getValue().entrySet()) {
                            sink.put(entry.getKey(), entry.getValue());
                        }
                    }
                });
        Path file = directory.resolve("some.db");
        try (var out = Files.newOutputStream(file)) {
            writer.writeTo(out);
        }
        assertEquals(writer.sizeInBytes(), Files.size(file));
        return file;
    }

    private static TreeMap<byte[], TreeMap<byte[], byte[]>> readContent(BoltFile file) {
        TreeMap<byte[], TreeMap<byte[], byte[]>> content = newSortedMap();
        for (byte[] bucket : file.bucketNames()) {
            TreeMap<byte[], byte[]> keys = newSortedMap();
            try (BoltCursor cursor = file.cursor(bucket, null, null)) {
                while (cursor.next()) keys.put(cursor.key(), cursor.value());
            }
            content.put(bucket, keys);
        }
        return content;
    }

    /** Returns a digest of each bucket, for comparing content. */
    private static String summarize(Map<byte[], TreeMap<byte[], byte[]>> content) {
        StringBuilder text = new StringBuilder();
        for (var bucket : content.entrySet()) {
            MessageDigest sha = Sha256.newDigest();
            for (var entry : bucket.getValue().entrySet()) {
                sha.update(intBytes(entry.getKey().length));
                sha.update(entry.getKey());
                sha.update(intBytes(entry.getValue().length));
                sha.update(entry.getValue());
            }
            text.append(new String(bucket.getKey(), StandardCharsets.UTF_8))
                    .append(' ')
                    .append(bucket.getValue().size())
                    .append(' ')
                    .append(Arrays.hashCode(sha.digest()))
                    .append('\n');
        }
        return text.toString();
    }

    private static <V> TreeMap<byte[], V> newSortedMap() {
        return new TreeMap<>(Arrays::compareUnsigned);
    }

    private static byte[] intBytes(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
