package io.quorate.spi.storage.tck;

import org.opentest4j.TestAbortedException;

import java.util.Random;

/**
 * Seeds of random tests. {@code -Dstorage.seed=N} replays one; {@code -Dstorage.scale=K} runs K
 * times as many.
 */
final class Seeds {
    private static final Long REPLAY_SEED = Long.getLong("storage.seed");

    /** Far apart, for neighbouring seeds begin with nearly the same random numbers. */
    private static final long SEED_STRIDE = 0x9e37_79b9_7f4a_7c15L;

    private Seeds() {}

    static int scaled(int count) {
        return count * Integer.getInteger("storage.scale", 1);
    }

    /** Whether a story reached its k-th call, at which something failed. */
    interface FaultScenario {
        boolean runWithFaultAt(int k) throws Exception;
    }

    /**
     * Lets each call fail in turn, the first of them k = 0, until a story ends before. A short run
     * leaves out more and more of them, others in each run; a failure names its k.
     */
    static void forEachFaultPoint(FaultScenario scenario) {
        if (REPLAY_SEED != null) {
            run(REPLAY_SEED, k -> scenario.runWithFaultAt((int) k));
            return;
        }
        Random random = new Random();
        boolean[] reached = {true};
        for (int k = 0; reached[0]; ) {
            run(k, faultPoint -> reached[0] = scenario.runWithFaultAt((int) faultPoint));
            k += scaled(1) > 1 ? 1 : 1 + random.nextInt(1 + k / 4);
        }
    }

    /** A body that gets a seed and may throw anything. */
    interface SeededTest {
        void run(long seed) throws Exception;
    }

    /** Runs the body with {@code count} fresh seeds; a failure names its seed. */
    static void forEachSeed(int count, SeededTest body) {
        if (REPLAY_SEED != null) {
            run(REPLAY_SEED, body);
            return;
        }
        long start = new Random().nextLong() >>> 16;
        for (int i = 0; i < scaled(count); i++) run(start + i * SEED_STRIDE, body);
    }

    private static void run(long seed, SeededTest body) {
        try {
            body.run(seed);
        } catch (TestAbortedException e) {
            // Skipped, which no seed changes.
            throw e;
        } catch (Exception | AssertionError e) {
            throw new AssertionError("replay with -Dstorage.seed=" + seed + ": " + e, e);
        }
    }
}
