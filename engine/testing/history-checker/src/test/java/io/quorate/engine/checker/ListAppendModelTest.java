package io.quorate.engine.checker;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.checker.ListAppendModel.Append;
import io.quorate.engine.checker.ListAppendModel.Output;
import io.quorate.engine.checker.ListAppendModel.Read;
import io.quorate.engine.checker.ListAppendModel.Step;
import io.quorate.engine.checker.ListAppendModel.Txn;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

class ListAppendModelTest {
    private static final long SEED = Long.getLong("seed", new Random().nextLong());

    private final List<Operation<Txn, Output>> history = new ArrayList<>();

    @Test
    void transactionSeesItsOwnAppends() {
        addTxn(1, 2, List.of(new Append("x", "1"), new Read("x")), List.of("1"));
        addTxn(3, 4, List.of(new Read("x"), new Append("x", "2")), List.of("1"));
        addTxn(5, 6, List.of(new Read("x")), List.of("1", "2"));
        assertTrue(isLinearizable());
    }

    @Test
    void detectsLostAppend() {
        addTxn(1, 2, List.of(new Append("x", "1")));
        addTxn(3, 4, List.of(new Append("x", "2")));
        addTxn(5, 6, List.of(new Read("x")), List.of("2"));
        assertFalse(isLinearizable());
    }

    @Test
    void detectsStaleRead() {
        addTxn(1, 2, List.of(new Append("x", "1")));
        addTxn(3, 4, List.of(new Read("x")), List.of());
        assertFalse(isLinearizable());
    }

    /** Each transaction misses the other's write, so no serial order explains both. */
    @Test
    void detectsWriteSkew() {
        addTxn(1, 10, List.of(new Read("x"), new Append("y", "1")), List.of());
        addTxn(2, 9, List.of(new Read("y"), new Append("x", "2")), List.of());
        assertFalse(isLinearizable());
    }

    @Test
    void detectsPartiallyVisibleTransaction() {
        addTxn(1, 10, List.of(new Append("x", "1"), new Append("y", "1")));
        addTxn(2, 3, List.of(new Read("x"), new Read("y")), List.of("1"), List.of());
        assertFalse(isLinearizable());
    }

    @Test
    void unknownAppendTakesEffectAtMostOnce() {
        history.add(new Operation<>(0, new Txn(List.of(new Append("x", "1"))), null, 1, 0));
        addTxn(2, 3, List.of(new Read("x")), List.of("1", "1"));
        assertFalse(isLinearizable());
    }

    /** The search would not finish in time if it tried all permutations of these appends. */
    @Test
    @Timeout(60)
    void readsDetermineOrderOfManyUnknownAppends() {
        List<String> order = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            history.add(new Operation<>(i, new Txn(List.of(new Append("x", "" + i))), null, 1, 0));
            if (i % 2 == 0) order.add("" + i);
        }
        Collections.shuffle(order, new Random(SEED));
        for (int visibleCount = 0; visibleCount <= order.size(); visibleCount++) {
            List<String> list = order.subList(0, visibleCount);
            addTxn(2L * visibleCount + 2, 2L * visibleCount + 3, List.of(new Read("x")), list);
        }
        assertTrue(isLinearizable());
        List<String> staleList = order.subList(0, 7);
        addTxn(200, 201, List.of(new Read("x")), staleList);
        assertFalse(isLinearizable());
    }

    /**
     * A history with many concurrent clients is checked quickly, and one wrong element is detected.
     */
    @Test
    void detectsOneWrongReadAmongThousands() {
        Random random = new Random(SEED);
        Map<String, List<String>> lists = new HashMap<>();
        for (int i = 0; i < 3_000; i++) {
            String key = "k" + i / 100 + "/" + random.nextInt(3);
            List<String> list = lists.computeIfAbsent(key, k -> new ArrayList<>());
            List<String> observedList = List.copyOf(list);
            list.add(String.valueOf(i));
            // Each transaction takes effect at 10 * i and overlaps about ten others.
            addTxn(
                    10L * i - random.nextInt(50),
                    10L * i + random.nextInt(50),
                    List.of(new Read(key), new Append(key, String.valueOf(i))),
                    observedList);
        }
        Collections.shuffle(history, random);
        assertTrue(isLinearizable(), () -> "seed " + SEED);
        int corruptedIndex = random.nextInt(history.size());
        while (history.get(corruptedIndex).output().reads().getFirst().isEmpty()) {
            corruptedIndex = (corruptedIndex + 1) % history.size();
        }
        Operation<Txn, Output> validOperation = history.get(corruptedIndex);
        List<String> truncatedList = new ArrayList<>(validOperation.output().reads().getFirst());
        truncatedList.removeFirst();
        history.set(
                corruptedIndex,
                new Operation<>(
                        0,
                        validOperation.input(),
                        new Output(List.of(truncatedList)),
                        validOperation.callTime(),
                        validOperation.returnTime()));
        assertFalse(isLinearizable(), () -> "seed " + SEED);
    }

    private boolean isLinearizable() {
        return LinearizabilityChecker.check(
                        ListAppendModel.forHistory(history), ListAppendModel.prune(history))
                .isEmpty();
    }

    @SuppressWarnings("varargs")
    @SafeVarargs
    private final void addTxn(
            long callTime, long returnTime, List<Step> steps, List<String>... reads) {
        history.add(
                new Operation<>(
                        0, new Txn(steps), new Output(List.of(reads)), callTime, returnTime));
    }
}
