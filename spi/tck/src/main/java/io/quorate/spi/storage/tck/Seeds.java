package io.quorate.spi.storage.tck;

import org.jspecify.annotations.Nullable;
import org.opentest4j.TestAbortedException;

import java.util.Random;

/**
 * Runs randomized tests with reproducible seeds. {@code -Dstorage.seed=N} replays one seed, and
 * {@code -Dstorage.scale=K} runs K times as many. {@code -Dstorage.seedPercent=P} runs only that
 * share of the seeds and other repetitions, and fewer fault points, for a quick check.
 */
final class Seeds {
    private static final @Nullable Long REPLAY_SEED = Long.getLong("storage.seed");

    private static final int SEED_PERCENT = Integer.getInteger("storage.seedPercent", 100);

    /** Keeps seeds far apart, because adjacent seeds produce nearly identical first values. */
    private static final long SEED_STRIDE = 0x9e37_79b9_7f4a_7c15L;

    private Seeds() {}

    /** Returns whether so few seeds run that they may all miss a likely outcome. */
    static boolean isQuickCheck() {
        return SEED_PERCENT < 100;
    }

    static int scaled(int count) {
        return count * Integer.getInteger("storage.scale", 1);
    }

    /**
     * Returns how many of {@code count} repetitions to run: fewer in a quick check, but one at
     * least.
     */
    static int repetitions(int count) {
        return Math.ceilDiv(count * SEED_PERCENT, 100);
    }

    /**
     * A scenario that injects a fault at its k-th operation, and returns whether it reached that
     * operation.
     */
    interface FaultScenario {
        boolean runWithFaultAt(int k) throws Exception;
    }

    /**
     * Runs a scenario for increasing k, starting at 0, until it ends before its k-th operation. At
     * the default scale, k advances in growing random steps, so different runs cover different
     * values. A failure reports its k as the seed.
     */
    static void forEachFaultPoint(FaultScenario scenario) {
        if (REPLAY_SEED != null) {
            run(REPLAY_SEED, k -> scenario.runWithFaultAt((int) k));
            return;
        }
        Random random = new Random();
        boolean[] faultInjected = {true};
        for (int k = 0; faultInjected[0]; ) {
            run(k, faultPoint -> faultInjected[0] = scenario.runWithFaultAt((int) faultPoint));
            k += scaled(1) > 1 ? 1 : 1 + random.nextInt(1 + (isQuickCheck() ? 2 * k : k / 4));
        }
    }

    /** A test body that takes a seed. */
    interface SeededTest {
        void run(long seed) throws Exception;
    }

    /**
     * Runs the body with {@code count} random seeds, multiplied by the scale. A failure reports its
     * seed.
     */
    static void forEachSeed(int count, SeededTest body) {
        if (REPLAY_SEED != null) {
            run(REPLAY_SEED, body);
            return;
        }
        long start = new Random().nextLong() >>> 16;
        int seeds = repetitions(scaled(count));
        for (int i = 0; i < seeds; i++) run(start + i * SEED_STRIDE, body);
    }

    private static void run(long seed, SeededTest body) {
        try {
            body.run(seed);
        } catch (TestAbortedException e) {
            // A failed assumption skips the test for all seeds.
            throw e;
        } catch (Exception | AssertionError e) {
            throw new AssertionError("replay with -Dstorage.seed=" + seed + ": " + e, e);
        }
    }
}
