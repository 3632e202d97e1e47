package io.quorate.jmh;

import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.Command;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.StateStore.Durability;

import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/**
 * Measures applying and committing a batch of puts on an in-memory state store. Results are per
 * put.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(1)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
public class ApplyBenchmark {
    private static final int BATCH_SIZE = 64;
    private static final int KEYS = 10_000;

    private final SplittableRandom random = new SplittableRandom(7);
    private final byte[] value = new byte[256];
    private final byte[][] keys = new byte[KEYS][];
    private StateWriter stateMachine;
    private long index;

    /**
     * Creates a new state machine for each iteration, because the MVCC history accumulates in
     * memory.
     */
    @Setup(Level.Iteration)
    public void open() {
        for (int i = 0; i < KEYS; i++) {
            keys[i] = String.format("%016d", i).getBytes(StandardCharsets.US_ASCII);
        }
        index = 0;
        // The memory backend does not use its directory.
        stateMachine =
                StateWriter.open(
                        new MemoryStorageProvider()
                                .openState(new BenchmarkStorageEnv(Path.of(""))));
    }

    @TearDown(Level.Iteration)
    public void close() {
        stateMachine.close();
    }

    @Benchmark
    @OperationsPerInvocation(BATCH_SIZE)
    public Object applyPutBatch() {
        for (int i = 0; i < BATCH_SIZE; i++) {
            byte[] key = keys[random.nextInt(KEYS)];
            stateMachine.apply(new Command.Put(key, value, 0), new LogPosition(++index, 1));
        }
        return stateMachine.commit(Durability.LAZY);
    }
}
