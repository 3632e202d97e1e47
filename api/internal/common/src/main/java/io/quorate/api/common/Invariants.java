package io.quorate.api.common;

/**
 * Assertions for the {@code checkInvariants} methods of stateful classes. Tests and the simulator
 * call those methods, which can take linear time; a running member does not.
 */
public final class Invariants {
    private Invariants() {}

    /**
     * Checks a condition.
     *
     * @param invariant what must hold, as a statement
     * @throws AssertionError if the condition is false
     */
    public static void check(boolean condition, String invariant) {
        if (!condition) throw new AssertionError("invariant violated: " + invariant);
    }

    /**
     * Checks that a maintained total equals the recomputed one.
     *
     * @throws AssertionError if they differ
     */
    public static void checkTotal(String name, long maintained, long recomputed) {
        if (maintained != recomputed) {
            throw new AssertionError(
                    "invariant violated: %s is %d instead of %d"
                            .formatted(name, maintained, recomputed));
        }
    }
}
