package io.quorate.jmh;

import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.index.RecordCache;

import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/** Measures the in-memory key index, which every read and write goes through. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(1)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
public class KeyIndexBenchmark {
    /** Number of updates between two snapshots of the index, as under load. */
    private static final int BATCH_SIZE = 64;

    private static final int RANGE_SIZE = 1_000;

    @Param({"10000", "1000000"})
    public int keys;

    private final KeyIndex index = new KeyIndex(new RecordCache(0));
    private final SplittableRandom random = new SplittableRandom(7);
    private byte[][] allKeys;
    private KeyIndex.Node frozenRoot;
    private long revision = 1;

    @Setup
    public void fill() {
        allKeys = new byte[keys][];
        for (int i = 0; i < keys; i++) {
            allKeys[i] = String.format("%016d", i).getBytes(StandardCharsets.US_ASCII);
            put(allKeys[i]);
        }
        frozenRoot = index.freeze();
    }

    private void put(byte[] key) {
        long mainRevision = ++revision;
        index.put(
                key, newest -> IndexEntry.put(key, mainRevision, 0, mainRevision, 1, 0, 140, null));
        // Compact now and then, or the heap would grow without bound.
        if (random.nextInt(16) == 0) index.removeBefore(key, mainRevision, 0);
    }

    @Benchmark
    public Object get() {
        return KeyIndex.get(frozenRoot, allKeys[random.nextInt(keys)]);
    }

    @Benchmark
    public Object overwrite() {
        put(allKeys[random.nextInt(keys)]);
        return revision % BATCH_SIZE == 0 ? index.freeze() : index;
    }

    @Benchmark
    public int countRange() {
        int from = random.nextInt(keys - RANGE_SIZE);
        return KeyIndex.count(frozenRoot, allKeys[from], allKeys[from + RANGE_SIZE]);
    }

    @Benchmark
    public int scanRange() {
        int from = random.nextInt(keys - RANGE_SIZE);
        int[] visitedCount = new int[1];
        KeyIndex.ascend(
                frozenRoot,
                allKeys[from],
                allKeys[from + RANGE_SIZE],
                newest -> ++visitedCount[0] > 0);
        return visitedCount[0];
    }
}
