package io.quorate.engine.checker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.checker.RegisterModel.CompareAndSwap;
import io.quorate.engine.checker.RegisterModel.Input;
import io.quorate.engine.checker.RegisterModel.Output;
import io.quorate.engine.checker.RegisterModel.Read;
import io.quorate.engine.checker.RegisterModel.Write;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/** Runs the checker on histories that are known to be linearizable or not. */
class LinearizabilityCheckerTest {
    private static final long SEED = Long.getLong("seed", new Random().nextLong());

    private final List<Operation<Input, Output>> history = new ArrayList<>();

    @Test
    void acceptsEmptyHistory() {
        assertTrue(isLinearizable());
    }

    @Test
    void acceptsConcurrentWritesInEitherOrder() {
        addWrite("a", 1, 4);
        addWrite("b", 2, 3);
        addRead("a", 5, 6);
        assertTrue(isLinearizable());
        history.removeLast();
        addRead("b", 5, 6);
        assertTrue(isLinearizable());
    }

    @Test
    void detectsStaleRead() {
        addWrite("a", 1, 2);
        addWrite("b", 3, 4);
        addRead("a", 5, 6);
        assertFalse(isLinearizable());
    }

    @Test
    void detectsNonMonotonicRead() {
        addWrite("a", 1, 2);
        addWrite("b", 3, 10);
        addRead("b", 4, 5);
        addRead("a", 6, 7);
        assertFalse(isLinearizable());
    }

    @Test
    void detectsLostUpdate() {
        addWrite("a", 1, 2);
        addCompareAndSwap("a", "b", 3, 8);
        addCompareAndSwap("a", "c", 4, 7);
        assertFalse(isLinearizable());
    }

    @Test
    void detectsLostAcknowledgedWrite() {
        addWrite("a", 1, 2);
        addRead(null, 3, 4);
        assertFalse(isLinearizable());
    }

    @Test
    void detectsWriteAppliedTwice() {
        addWrite("a", 1, 2);
        addWrite("b", 3, 4);
        addRead("b", 5, 6);
        addRead("a", 7, 8);
        assertFalse(isLinearizable());
    }

    @Test
    void unknownWriteMayTakeEffectLateOrNever() {
        addWrite("a", 1, 2);
        addWithUnknownOutcome(new Write("b"), 3);
        addRead("a", 4, 5);
        assertTrue(isLinearizable());
        addRead("b", 6, 7);
        assertTrue(isLinearizable());
        addRead("a", 8, 9);
        assertFalse(isLinearizable());
    }

    @Test
    void unknownWriteTakesEffectAtMostOnce() {
        addWithUnknownOutcome(new Write("b"), 1);
        addRead("b", 2, 3);
        addWrite("a", 4, 5);
        addRead("b", 6, 7);
        assertFalse(isLinearizable());
    }

    @Test
    void observedUnknownSwapRequiresItsExpectedValue() {
        addWithUnknownOutcome(new Write("a"), 1);
        addWithUnknownOutcome(new CompareAndSwap("a", "b"), 2);
        addRead("b", 3, 4);
        assertTrue(isLinearizable());
        history.removeFirst();
        assertFalse(isLinearizable());
    }

    @Test
    void failureReportsOffendingOperation() {
        addWrite("a", 1, 2);
        addRead("z", 3, 4);
        String text =
                LinearizabilityChecker.check(new RegisterModel(), history).orElseThrow().toString();
        assertTrue(text.contains("Read[] -> Output[written=false, value=z]"), text);
        assertTrue(text.contains("[1..2] Write[value=a]"), text);
    }

    @Test
    void searchTerminatesWithManyUnknownOutcomes() {
        for (int i = 0; i < 300; i++) {
            addWithUnknownOutcome(new Write("w" + i), i);
            addWithUnknownOutcome(new Write(null), i);
        }
        for (int i = 0; i < 300; i += 3) {
            addRead("w" + i, 1000 + 2 * i, 1001 + 2 * i);
        }
        assertTrue(isLinearizable());
    }

    /** Compares the checker with a search over all permutations, on small random histories. */
    @Test
    void agreesWithBruteForceSearch() {
        Random random = new Random(SEED);
        int linearizableCount = 0;
        for (int round = 0; round < 3_000; round++) {
            history.clear();
            for (int i = random.nextInt(6); i >= 0; i--) {
                addRandomOperation(random, "v" + i);
            }
            boolean expected = hasValidOrder(new ArrayList<>(history), Optional.empty());
            assertEquals(expected, isLinearizable(), () -> "seed " + SEED + ": " + history);
            assertEquals(
                    expected,
                    LinearizabilityChecker.check(new RegisterModel(), history).isEmpty(),
                    () -> "unpruned history, seed " + SEED + ": " + history);
            linearizableCount += expected ? 1 : 0;
        }
        assertTrue(
                linearizableCount > 300 && linearizableCount < 2_700,
                "unbalanced sample, linearizable histories: " + linearizableCount);
    }

    private void addRandomOperation(Random random, String value) {
        long callTime = random.nextInt(20);
        long returnTime = callTime + 1 + random.nextInt(10);
        String otherValue = random.nextInt(4) == 0 ? null : "v" + random.nextInt(6);
        Input input =
                switch (random.nextInt(5)) {
                    case 0, 1 -> new Read();
                    case 2 -> new CompareAndSwap(otherValue, value);
                    case 3 -> new Write(null);
                    default -> new Write(value);
                };
        if (random.nextInt(4) == 0) {
            addWithUnknownOutcome(input, callTime);
            return;
        }
        boolean wrote =
                input instanceof Write || input instanceof CompareAndSwap && random.nextBoolean();
        Output output = wrote ? Output.WRITTEN : Output.observed(otherValue);
        history.add(new Operation<>(0, input, output, callTime, returnTime));
    }

    private static boolean hasValidOrder(
            List<Operation<Input, Output>> remainingOperations, Optional<String> state) {
        if (remainingOperations.stream().noneMatch(Operation::hasKnownOutcome)) {
            return true;
        }
        for (Operation<Input, Output> next : remainingOperations) {
            boolean violatesRealTimeOrder =
                    remainingOperations.stream()
                            .anyMatch(o -> o.hasKnownOutcome() && o.returnTime() < next.callTime());
            Optional<String> nextState =
                    violatesRealTimeOrder
                            ? null
                            : new RegisterModel().step(state, next.input(), next.output());
            if (nextState != null) {
                List<Operation<Input, Output>> otherOperations =
                        new ArrayList<>(remainingOperations);
                otherOperations.remove(next);
                if (hasValidOrder(otherOperations, nextState)) {
                    return true;
                }
            }
        }
        return false;
    }

    private boolean isLinearizable() {
        return LinearizabilityChecker.check(new RegisterModel(), RegisterModel.prune(history))
                .isEmpty();
    }

    private void addWrite(String value, long callTime, long returnTime) {
        history.add(new Operation<>(0, new Write(value), Output.WRITTEN, callTime, returnTime));
    }

    private void addCompareAndSwap(String expected, String value, long callTime, long returnTime) {
        history.add(
                new Operation<>(
                        0,
                        new CompareAndSwap(expected, value),
                        Output.WRITTEN,
                        callTime,
                        returnTime));
    }

    private void addRead(String value, long callTime, long returnTime) {
        history.add(new Operation<>(0, new Read(), Output.observed(value), callTime, returnTime));
    }

    private void addWithUnknownOutcome(Input input, long callTime) {
        history.add(new Operation<>(0, input, null, callTime, 0));
    }
}
