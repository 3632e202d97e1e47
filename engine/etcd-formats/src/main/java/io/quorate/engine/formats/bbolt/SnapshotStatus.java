package io.quorate.engine.formats.bbolt;

import io.quorate.engine.state.schema.KeyRecords;
import io.quorate.engine.state.schema.Keyspaces;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.zip.CRC32C;

/**
 * The summary of a snapshot file that {@code etcdutl snapshot status} prints.
 *
 * @param hash the CRC-32C of all bucket names, each followed by the bucket's keys and values
 * @param revision the main revision of the last key record, or the compact revision if that is
 *     higher; 0 if there is neither
 * @param totalKeys the number of live keys at that revision
 * @param totalRecords the number of records in all buckets, which etcd 3.5 reports as its keys
 * @param totalBytes the size of the allocated pages
 * @param version the storage version, such as {@code 3.7.0}, or empty if none is stored
 */
public record SnapshotStatus(
        int hash,
        long revision,
        long totalKeys,
        long totalRecords,
        long totalBytes,
        String version) {
    private static final byte[] STORAGE_VERSION_KEY = utf8("storageVersion");

    /**
     * Checks the structure of a file and computes its status. Reads the whole file twice, and more
     * often if it has too many keys to count them in a quarter of the heap.
     *
     * @throws io.quorate.spi.storage.StorageException.CorruptionException if the file is corrupt or
     *     was not written by etcd
     */
    public static SnapshotStatus of(BoltFile file) {
        LiveKeyCounter liveKeys = new LiveKeyCounter(Runtime.getRuntime().maxMemory() / 4);
        Scan scan = scan(file, (revisionKey, key) -> count(revisionKey, key, liveKeys));
        while (liveKeys.nextPass()) {
            try (BoltCursor cursor = file.cursor(utf8(Keyspaces.KEY.name()), null, null)) {
                while (cursor.next()) {
                    count(cursor.key(), KeyRecords.decode(cursor.value()).key(), liveKeys);
                }
            }
        }
        return new SnapshotStatus(
                scan.hash,
                scan.revision,
                liveKeys.count(),
                scan.records,
                file.sizeInBytes(),
                storageVersion(file));
    }

    /**
     * Checks a file as {@link #of} does, and returns its {@link #revision}. Reads the whole file
     * twice, however many keys it has.
     */
    public static long verify(BoltFile file) {
        return scan(file, (_, _) -> {}).revision;
    }

    private record Scan(int hash, long revision, long records) {}

    /** Checks all pages and records, and passes on the revision key and the key of each version. */
    private static Scan scan(BoltFile file, BiConsumer<byte[], byte[]> versions) {
        file.check();
        CRC32C crc = new CRC32C();
        long revision = 0;
        long records = 0;
        boolean hasMetaBucket = false;
        for (byte[] bucket : file.bucketNames()) {
            crc.update(bucket);
            boolean isKeyBucket = Arrays.equals(bucket, utf8(Keyspaces.KEY.name()));
            hasMetaBucket |= Arrays.equals(bucket, utf8(Keyspaces.META.name()));
            try (BoltCursor cursor = file.cursor(bucket, null, null)) {
                while (cursor.next()) {
                    byte[] record = cursor.value();
                    crc.update(cursor.key());
                    crc.update(record);
                    records++;
                    if (!isKeyBucket) continue;
                    revision = KeyRecords.revision(cursor.key());
                    versions.accept(cursor.key(), KeyRecords.decode(record).key());
                }
            }
        }
        if (!hasMetaBucket) {
            throw file.corruptFile(
                    "has no bucket \"meta\": it is a bbolt file, but not an etcd database");
        }
        return new Scan((int) crc.getValue(), Math.max(revision, compactRevision(file)), records);
    }

    private static void count(byte[] revisionKey, byte[] key, LiveKeyCounter liveKeys) {
        if (KeyRecords.isTombstone(revisionKey)) liveKeys.remove(key);
        else liveKeys.add(key);
    }

    /** A restore raises the revision without a key record. */
    private static long compactRevision(BoltFile file) {
        return readValue(
                        file,
                        Keyspaces.META.name(),
                        "scheduledCompactRev".getBytes(StandardCharsets.UTF_8))
                .map(KeyRecords::revision)
                .orElse(0L);
    }

    private static String storageVersion(BoltFile file) {
        return readValue(file, Keyspaces.META.name(), STORAGE_VERSION_KEY)
                .map(bytes -> new String(bytes, StandardCharsets.UTF_8))
                .filter(candidate -> candidate.matches("\\d+\\.\\d+\\.\\d+([-+].*)?"))
                .orElse("");
    }

    static Optional<byte[]> readValue(BoltFile file, String bucket, byte[] key) {
        try (BoltCursor cursor = file.cursor(utf8(bucket), key, null)) {
            boolean found = cursor.next() && Arrays.equals(cursor.key(), key);
            return found ? Optional.of(cursor.value()) : Optional.empty();
        }
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
