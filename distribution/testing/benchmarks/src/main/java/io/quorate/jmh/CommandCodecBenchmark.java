package io.quorate.jmh;

import com.google.protobuf.InvalidProtocolBufferException;

import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Caller;

import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;

/**
 * Measures the encoding of a put as a log entry, which the proposer does once, and its decoding,
 * which every member does once.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(1)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
public class CommandCodecBenchmark {
    private final Command putCommand =
            new Command.Put(
                    "0000000000000042".getBytes(StandardCharsets.US_ASCII), new byte[256], 0);
    private final byte[] encodedPut = CommandCodec.encode(7, putCommand, Caller.ANONYMOUS);

    @Benchmark
    public byte[] encode() {
        return CommandCodec.encode(7, putCommand, Caller.ANONYMOUS);
    }

    @Benchmark
    public Command decode() throws InvalidProtocolBufferException {
        return CommandCodec.decode(encodedPut).command();
    }
}
