package io.quorate.spi.storage.tck;

import static io.quorate.spi.storage.tck.RaftLogContract.entry;
import static io.quorate.spi.storage.tck.StateStoreContract.KEYS;
import static io.quorate.spi.storage.tck.StateStoreContract.LAST;
import static io.quorate.spi.storage.tck.WriterProcess.key;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.StorageProvider.Capabilities;
import io.quorate.spi.storage.WriteBatch;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Writes at the limits of the SPI. With {@code -Dstorage.scale=K}, the largest ones have up to K
 * times the required size, within the advertised limits and the available heap.
 */
final class LargeWrites {
    private static final int MIN_BATCH_LIMIT_BYTES = 64 << 20;

    private LargeWrites() {}

    /** The batches of a state store. */
    enum Batch {
        LARGEST_RECORD,
        MOST_BYTES,
        MOST_OPERATIONS,
        BOUNDARY_SIZES,
        ALL_KEYSPACES
    }

    /** The batches of a Raft log. */
    enum Append {
        LARGEST_ENTRY,
        MOST_BYTES,
        MOST_ENTRIES,
        BOUNDARY_SIZES
    }

    /** Adds operations to a batch, and leaves {@code reservedBytes} of the largest batch unused. */
    static void fill(WriteBatch batch, Batch shape, Capabilities limits, int reservedBytes) {
        int bytes = batchBytes(limits) - reservedBytes;
        switch (shape) {
            case LARGEST_RECORD -> {
                byte[] key = data(0, Math.min(limits.maxKeyBytes(), bytes / 2));
                batch.put(KEYS, key, data(1, Math.min(limits.maxValueBytes(), bytes - key.length)));
            }
            case MOST_BYTES -> {
                for (int i = 0; batch.bytes() + Long.BYTES < bytes; i++) {
                    long valueBytes = Math.min(1 << 20, bytes - batch.bytes() - Long.BYTES);
                    batch.put(i % 2 == 0 ? KEYS : LAST, key(i), data(i, (int) valueBytes));
                }
            }
            case MOST_OPERATIONS -> {
                int count = Seeds.isQuickCheck() ? 66_000 : 140_000;
                for (int i = 0; i < count; i++) batch.put(KEYS, key(i), data(i, i % 20));
                // These are far from the operations that they override.
                for (int i = 0; i < count; i += 100) {
                    batch.put(KEYS, key(i), data(-i, 20));
                    batch.delete(KEYS, key(i + 1));
                }
            }
            case BOUNDARY_SIZES -> {
                for (int size : boundarySizes(22)) batch.put(KEYS, key(size), data(size, size));
                for (int size : boundarySizes(15)) {
                    // Each key is a prefix of the longer ones.
                    if (size <= 32 << 10) batch.put(LAST, new byte[size], new byte[size]);
                }
            }
            case ALL_KEYSPACES -> {
                for (int id = 0; id < 256; id++) {
                    batch.put(StateModel.keyspace(id), key(0), data(id, 10));
                }
            }
        }
    }

    /** Returns a batch that deletes all records, and puts each into another keyspace. */
    static WriteBatch moveToOtherKeyspaces(StateModel model) {
        WriteBatch batch = new WriteBatch();
        model.keyspaces()
                .forEach((keyspace, records) ->
                        records.keySet().forEach(key -> batch.delete(keyspace, key)));
        model.keyspaces()
                .forEach((keyspace, records) -> {
                    Keyspace target = StateModel.keyspace((keyspace.id() + 128) % 256);
                    records.forEach((key, value) -> batch.put(target, key, value));
                });
        return batch;
    }

    /** Returns the entries of one append, in term 1 and from index 1 onward. */
    static List<LogEntry> entries(Append shape, Capabilities limits) {
        int bytes = batchBytes(limits);
        int[] sizes =
                switch (shape) {
                    case LARGEST_ENTRY -> new int[] {bytes};
                    case MOST_BYTES ->
                            IntStream.rangeClosed(0, bytes >> 20).map(_ -> 1 << 20).toArray();
                    // One Raft message can have 2^18 entries.
                    case MOST_ENTRIES ->
                            IntStream.range(0, Seeds.isQuickCheck() ? 66_000 : 270_000)
                                    .map(i -> i % 20)
                                    .toArray();
                    case BOUNDARY_SIZES -> boundarySizes(22);
                };
        List<LogEntry> entries = new ArrayList<>();
        for (int size : sizes) entries.add(entry(entries.size() + 1, 1, size));
        return entries;
    }

    private static int batchBytes(Capabilities limits) {
        assertTrue(
                limits.maxBatchBytes() >= MIN_BATCH_LIMIT_BYTES,
                "the maximum batch size is only " + limits.maxBatchBytes() + " bytes");
        long heapLimitBytes =
                Math.clamp(Runtime.getRuntime().maxMemory() / 16, MIN_BATCH_LIMIT_BYTES, 1 << 30);
        long scaledBytes = Math.min(heapLimitBytes, (long) MIN_BATCH_LIMIT_BYTES * Seeds.scaled(1));
        return (int) Math.min(limits.maxBatchBytes(), scaledBytes);
    }

    /**
     * Returns the powers of two and their neighbors, at which length fields and blocks overflow.
     */
    private static int[] boundarySizes(int maxExponent) {
        return IntStream.rangeClosed(0, maxExponent)
                .flatMap(
                        exponent -> IntStream.rangeClosed((1 << exponent) - 1, (1 << exponent) + 1))
                .distinct()
                .toArray();
    }

    private static byte[] data(long seed, int length) {
        return entry(seed, 0, length).data();
    }
}
