package io.quorate.engine.checker;

import static java.util.Objects.requireNonNull;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A model of transactions that read and append to lists stored under several keys. A read reveals
 * the order of all earlier appends, so this workload detects more anomalies than overwrites do
 * (Kingsbury and Alvaro 2020).
 *
 * <p>The longest list read from each key fixes the order of its elements. The model rejects an
 * append that contradicts this order immediately; otherwise the search would try all permutations
 * of the appends with unknown outcomes.
 */
public final class ListAppendModel
        implements Model<ListAppendModel.State, ListAppendModel.Txn, ListAppendModel.Output> {
    /** One operation of a transaction. */
    public sealed interface Step {}

    public record Read(String key) implements Step {}

    /**
     * Appends an element to the list under a key.
     *
     * @param element unique within the key
     */
    public record Append(String key, String element) implements Step {}

    /** The input of a transaction. Each step sees the effects of the preceding steps. */
    public record Txn(List<Step> steps) {
        public Txn {
            steps = List.copyOf(steps);
        }
    }

    /** The output of a transaction: the list that each read returned, in order. */
    public record Output(List<List<String>> reads) {
        public Output {
            reads = List.copyOf(reads);
        }
    }

    /** The non-empty lists by key. Immutable. */
    public static final class State {
        private final Map<String, List<String>> lists;

        private State(Map<String, List<String>> lists) {
            this.lists = lists;
        }

        private List<String> get(String key) {
            return lists.getOrDefault(key, List.of());
        }

        private State withAppended(String key, String element) {
            Map<String, List<String>> newLists = new TreeMap<>(lists);
            List<String> list = new ArrayList<>(get(key));
            list.add(element);
            newLists.put(key, list);
            return new State(newLists);
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof State state && lists.equals(state.lists);
        }

        /**
         * Hashes only the length and last element of each list, which is cheap and distinctive
         * enough.
         */
        @Override
        public int hashCode() {
            int hash = 0;
            for (List<String> list : lists.values()) {
                hash = 31 * hash + list.size() + 17 * list.getLast().hashCode();
            }
            return hash;
        }
    }

    private final Map<String, List<String>> longestReadByKey = new HashMap<>();

    private ListAppendModel() {}

    /** Returns a model for checking the given history. */
    public static ListAppendModel forHistory(List<Operation<Txn, Output>> history) {
        ListAppendModel model = new ListAppendModel();
        history.stream().filter(Operation::hasKnownOutcome).forEach(model::recordReads);
        return model;
    }

    private void recordReads(Operation<Txn, Output> operation) {
        int readIndex = 0;
        for (Step step : operation.input().steps) {
            if (step instanceof Read(String key)) {
                List<String> list = requireNonNull(operation.output()).reads.get(readIndex++);
                longestReadByKey.merge(key, list, (a, b) -> a.size() < b.size() ? b : a);
            }
        }
    }

    /** Returns whether appending the element agrees with the longest list read from the key. */
    private boolean isConsistentAppend(List<String> current, String key, String element) {
        List<String> order = longestReadByKey.getOrDefault(key, List.of());
        return current.size() >= order.size() || order.get(current.size()).equals(element);
    }

    @Override
    public State initial() {
        return new State(new TreeMap<>());
    }

    @Override
    public @Nullable State step(State state, Txn input, @Nullable Output output) {
        State current = state;
        int readIndex = 0;
        for (Step step : input.steps) {
            switch (step) {
                case Read(String key) -> {
                    if (output != null && !output.reads.get(readIndex++).equals(current.get(key))) {
                        return null;
                    }
                }
                case Append(String key, String element) -> {
                    if (!isConsistentAppend(current.get(key), key, element)) {
                        return null;
                    }
                    current = current.withAppended(key, element);
                }
            }
        }
        return current;
    }

    /**
     * Returns the history without the transactions of unknown outcome whose appends were never
     * read. They cannot affect the result, because no later read contains their elements.
     */
    public static List<Operation<Txn, Output>> prune(List<Operation<Txn, Output>> history) {
        ListAppendModel model = forHistory(history);
        return history.stream()
                .filter(operation ->
                        operation.hasKnownOutcome()
                                || operation.input().steps.stream().anyMatch(model::wasRead))
                .toList();
    }

    private boolean wasRead(Step step) {
        return step instanceof Append(String key, String element)
                && longestReadByKey.getOrDefault(key, List.of()).contains(element);
    }
}
