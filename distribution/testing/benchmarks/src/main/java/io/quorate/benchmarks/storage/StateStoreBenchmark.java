package io.quorate.benchmarks.storage;

import io.quorate.benchmarks.config.StorageOptions;
import io.quorate.benchmarks.process.ServerProcess;
import io.quorate.benchmarks.report.StorageResults;
import io.quorate.benchmarks.timing.Histogram;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.WriteBatch;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.SplittableRandom;

/**
 * Benchmarks a state store in isolation with an MVCC access pattern: monotonically increasing
 * 17-byte revision keys, incompressible values, large batches, and an fsync on every tenth commit.
 * A compaction then deletes 90% of the records during concurrent reads and writes.
 */
public final class StateStoreBenchmark {
    private static final Keyspace KEYSPACE = new Keyspace(0, "key");
    private static final int COMMITS_PER_SYNC = 10;
    private static final int RANGE_RECORDS = 1_000;
    private static final long READ_DURATION_NANOS = 10_000_000_000L;
    private static final int RETAIN_ONE_IN = 10; // one in this many records survives the compaction

    private final StorageOptions options;
    private final StorageResults results = new StorageResults();
    private final SplittableRandom random = new SplittableRandom(7);
    private final byte[] valueTemplate;
    private long appliedIndex;
    private int commits;

    private StateStoreBenchmark(StorageOptions options) {
        this.options = options;
        valueTemplate = new byte[options.valueBytes() + 8];
        new Random(7).nextBytes(valueTemplate);
    }

    public static StorageResults run(StorageOptions options) throws IOException {
        Path directory = Files.createTempDirectory(options.directory(), "state-");
        try {
            return new StateStoreBenchmark(options).measure(directory);
        } finally {
            ServerProcess.deleteRecursively(directory);
        }
    }

    private StorageResults measure(Path directory) {
        try (var storage =
                BenchmarkStorageEnv.forPlugin(options.backend(), options.settings(), directory)) {
            measure(storage, directory);
        }
        return results;
    }

    private void measure(BenchmarkStorageEnv storage, Path directory) {
        StateStore store = storage.openState();
        populate(store);
        results.addMebibytes("disk after put MiB", BenchmarkStorageEnv.directorySize(directory));
        results.addMebibytes("heap MiB", usedHeapBytes());
        measureGets(store, "random get");
        measureRanges(store);
        store.close();

        long start = System.nanoTime();
        store = storage.openState();
        results.addElapsedMillis("open ms", start);
        start = System.nanoTime();
        long records = scan(store, true);
        results.addRate("full scan records/s", records, start);
        start = System.nanoTime();
        results.addRate("keys-only scan records/s", scan(store, false), start);

        measureCompaction(store);
        results.addMebibytes(
                "disk after compaction MiB", BenchmarkStorageEnv.directorySize(directory));
        start = System.nanoTime();
        store.defragment();
        results.addElapsedMillis("defragment ms", start);
        results.addMebibytes(
                "disk after defragment MiB", BenchmarkStorageEnv.directorySize(directory));
        results.addMebibytes("in use MiB", store.sizeInUse());
        store.close();
        start = System.nanoTime();
        store = storage.openState();
        results.addElapsedMillis("open after defragment ms", start);
        store.close();
    }

    private void populate(StateStore store) {
        long start = System.nanoTime();
        Histogram latencies = new Histogram();
        for (int key = 0; key < options.keys(); key += options.batchSize()) {
            WriteBatch batch = new WriteBatch();
            int end = Math.min(options.keys(), key + options.batchSize());
            for (int i = key; i < end; i++) batch.put(KEYSPACE, key(i), value(i));
            long sentNanos = System.nanoTime();
            commit(store, batch);
            latencies.record(System.nanoTime() - sentNanos);
        }
        store.commit(new WriteBatch(), new LogPosition(appliedIndex, 1), Durability.SYNC).join();
        results.addRate("put records/s", options.keys(), start);
        results.addLatencies("put commit", latencies);
    }

    private void commit(StateStore store, WriteBatch batch) {
        boolean sync = ++commits % COMMITS_PER_SYNC == 0;
        var committed =
                store.commit(
                        batch,
                        new LogPosition(++appliedIndex, 1),
                        sync ? Durability.SYNC : Durability.LAZY);
        if (sync) committed.join();
    }

    private void measureGets(StateStore store, String name) {
        Histogram latencies = new Histogram();
        long start = System.nanoTime();
        try (ReadView view = store.view()) {
            while (System.nanoTime() - start < READ_DURATION_NANOS) {
                int i = random.nextInt(options.keys());
                long sentNanos = System.nanoTime();
                verifyValue(i, view.get(KEYSPACE, key(i)));
                latencies.record(System.nanoTime() - sentNanos);
            }
        }
        results.addRate(name + "/s", latencies.count(), start);
        results.addLatencies(name, latencies);
    }

    private void verifyValue(int i, byte @Nullable [] actual) {
        if (actual == null || ByteBuffer.wrap(actual).getLong() != i) {
            throw new AssertionError("record " + i + " has the wrong value");
        }
    }

    private void measureRanges(StateStore store) {
        long start = System.nanoTime();
        long records = 0;
        try (ReadView view = store.view()) {
            while (System.nanoTime() - start < READ_DURATION_NANOS / 2) {
                int from = random.nextInt(Math.max(1, options.keys() - RANGE_RECORDS));
                try (Cursor cursor =
                        view.cursor(KEYSPACE, key(from), key(from + RANGE_RECORDS), false)) {
                    for (int i = from; cursor.next(); i++, records++) {
                        verifyValue(i, cursor.value());
                    }
                }
            }
        }
        results.addRate("range records/s", records, start);
    }

    private static long scan(StateStore store, boolean readValues) {
        long records = 0;
        long bytes = 0;
        try (ReadView view = store.view();
                Cursor cursor = view.cursor(KEYSPACE, null, null, false)) {
            while (cursor.next()) {
                records++;
                bytes += cursor.key().length + (readValues ? cursor.value().length : 0);
            }
        }
        if (bytes < records) throw new AssertionError("the scan returned records with empty keys");
        return records;
    }

    /**
     * Deletes 90% of the records in batches that also add new ones, while another thread reads the
     * survivors.
     */
    private void measureCompaction(StateStore store) {
        BackgroundReader reader = new BackgroundReader(store);
        Thread thread = Thread.ofPlatform().start(reader);
        Histogram latencies = new Histogram();
        long start = System.nanoTime();
        long deletedCount = 0;
        int nextNewKey = options.keys();
        for (int key = 0; key < options.keys(); ) {
            WriteBatch batch = new WriteBatch();
            for (int n = 0; n < options.batchSize() && key < options.keys(); key++) {
                if (key % RETAIN_ONE_IN == 0) continue;
                batch.delete(KEYSPACE, key(key));
                deletedCount++;
                n++;
            }
            for (int n = 0; n < 10; n++, nextNewKey++) {
                batch.put(KEYSPACE, key(nextNewKey), value(nextNewKey));
            }
            long sentNanos = System.nanoTime();
            commit(store, batch);
            latencies.record(System.nanoTime() - sentNanos);
        }
        store.commit(new WriteBatch(), new LogPosition(appliedIndex, 1), Durability.SYNC).join();
        results.addRate("compaction records/s", deletedCount, start);
        results.addLatencies("commit during compaction", latencies);
        reader.stopRequested = true;
        join(thread);
        results.addRate("get during compaction/s", reader.latencies.count(), start);
        results.addLatencies("get during compaction", reader.latencies);
    }

    private static void join(Thread thread) {
        try {
            thread.join();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private final class BackgroundReader implements Runnable {
        private final StateStore store;
        private final Histogram latencies = new Histogram();
        private final SplittableRandom random = new SplittableRandom(8);
        private volatile boolean stopRequested;

        BackgroundReader(StateStore store) {
            this.store = store;
        }

        @Override
        public void run() {
            while (!stopRequested) {
                int i = random.nextInt(options.keys() / RETAIN_ONE_IN) * RETAIN_ONE_IN;
                long sentNanos = System.nanoTime();
                try (ReadView view = store.view()) {
                    verifyValue(i, view.get(KEYSPACE, key(i)));
                }
                latencies.record(System.nanoTime() - sentNanos);
            }
        }
    }

    private static byte[] key(int i) {
        return ByteBuffer.allocate(17).putLong(i).put((byte) '_').putLong(0).array();
    }

    private byte[] value(int i) {
        byte[] record = new byte[options.valueBytes()];
        System.arraycopy(valueTemplate, i % 8, record, 0, record.length);
        // Unique content per record prevents compression across records.
        SplittableRandom valueRandom = new SplittableRandom(i);
        for (int offset = 8; offset + 8 <= record.length; offset += 8) {
            ByteBuffer.wrap(record).putLong(offset, valueRandom.nextLong());
        }
        return ByteBuffer.wrap(record).putLong(0, i).array();
    }

    private static long usedHeapBytes() {
        System.gc();
        System.gc();
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }
}
