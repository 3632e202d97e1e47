package io.quorate.engine.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

import java.util.Random;
import java.util.stream.LongStream;
import java.util.stream.Stream;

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

    @TestFactory
    Stream<DynamicTest> safetyHoldsUnderRandomFaults() {
        var fixedSeed = Long.getLong("quorate.raft.seed");
        var seeds =
                fixedSeed != null
                        ? LongStream.of(fixedSeed)
                        : LongStream.rangeClosed(1, Integer.getInteger("quorate.raft.runs", 60));
        return seeds.mapToObj(
                seed -> DynamicTest.dynamicTest("seed " + seed, () -> runSimulation(seed, EVENTS)));
    }

    private static void runSimulation(long seed, int events) {
        var simulation = new RandomGroup(new Random(seed));
        int event = 0;
        try {
            for (; event < events; event++) simulation.runEvent();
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
