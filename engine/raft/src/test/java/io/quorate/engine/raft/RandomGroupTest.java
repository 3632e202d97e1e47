package io.quorate.engine.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.util.Random;
import java.util.stream.LongStream;

/**
 * Runs Raft groups under random faults: messages are lost, reordered and duplicated; members crash,
 * lose unsynced writes and restart; the membership changes; logs are compacted. The safety
 * properties of Raft figure 3 are checked after every event. At the end all faults stop, and the
 * group must make progress.
 *
 * <p>A failure reports its seed. {@code -Dquorate.raft.seed=N} replays it, {@code
 * -Dquorate.raft.runs=N} sets the number of seeds, and {@code -Dquorate.raft.events=N} the events
 * per run.
 */
class RandomGroupTest {
    private static final int EVENTS = Integer.getInteger("quorate.raft.events", 4_000);

    static LongStream seeds() {
        var fixedSeed = Long.getLong("quorate.raft.seed");
        return fixedSeed != null
                ? LongStream.of(fixedSeed)
                : LongStream.rangeClosed(1, Integer.getInteger("quorate.raft.runs", 60));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void safetyHoldsUnderRandomFaults(long seed) {
        var simulation = new RandomGroup(new Random(seed));
        int event = 0;
        try {
            for (; event < EVENTS; event++) simulation.runEvent();
            simulation.heal();
            assertEquals(simulation.appliedCountOfSlowestVoter(), simulation.appliedCount());
        } catch (RuntimeException | AssertionError e) {
            throw new AssertionError(
                    "seed %d, event %d: %s\nreplay with -Dquorate.raft.seed=%d\nlast events:\n%s"
                            .formatted(seed, event, e, seed, simulation.history()),
                    e);
        }
    }
}
