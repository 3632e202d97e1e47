package io.quorate.engine.checker;

import static java.util.Objects.requireNonNull;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Checks whether a history is linearizable, that is, whether the model allows a total order of its
 * operations in which each takes effect between its call and its return (Herlihy and Wing 1990).
 * Uses the backtracking search of Wing and Gong 1993 with the memoization of Lowe 2017: an
 * operation is a candidate if it was called before any remaining operation returned, and each
 * combination of a set of linearized operations and a model state is visited only once.
 *
 * <p>An operation with an unknown outcome may take effect at any time after its call, or never.
 *
 * <p>The problem is NP-complete. Histories with few clients and mostly known outcomes take about
 * linear time. Partition histories by key where the model allows it.
 */
public final class LinearizabilityChecker {
    private LinearizabilityChecker() {}

    /**
     * A counterexample to linearizability.
     *
     * @param longestPrefix the longest linearizable prefix that was found
     * @param candidates the operations that could come next, none of which the model accepts
     */
    public record Failure(List<Operation<?, ?>> longestPrefix, List<Operation<?, ?>> candidates) {
        @Override
        public String toString() {
            StringBuilder text =
                    new StringBuilder("not linearizable; longest linearizable prefix:\n");
            int skipped = Math.max(0, longestPrefix.size() - 12);
            longestPrefix.stream()
                    .skip(skipped)
                    .forEach(o -> text.append("  ").append(o).append('\n'));
            text.append("none of these operations can follow:\n");
            candidates.forEach(o -> text.append("  ").append(o).append('\n'));
            return text.toString();
        }
    }

    /**
     * Checks a history against a model.
     *
     * @return a counterexample, or empty if the history is linearizable
     */
    public static <S, I, O> Optional<Failure> check(
            Model<S, I, O> model, List<Operation<I, O>> history) {
        return new Search<>(model, history).findFailure();
    }

    /**
     * A call or return event in a doubly linked list, from which the search unlinks and relinks it.
     */
    private static final class Entry<I, O> {
        private final Operation<I, O> operation;
        private final int id;
        private final boolean isCall;
        private @Nullable Entry<I, O> returnEntry;
        // The previous operation with an unknown outcome and the same input. Such operations are
        // interchangeable, so the search tries them in call order only.
        private @Nullable Entry<I, O> previousDuplicate;

        @SuppressWarnings("NullAway.Init") // Set by link; list heads have no predecessor.
        private Entry<I, O> previous;

        private @Nullable Entry<I, O> next;

        private Entry(Operation<I, O> operation, int id, boolean isCall) {
            this.operation = operation;
            this.id = id;
            this.isCall = isCall;
        }

        @SuppressWarnings("NullAway") // The operation of a list head is never read.
        private static <I, O> Entry<I, O> listHead() {
            return new Entry<>(null, -1, true);
        }

        private long time() {
            return isCall ? operation.callTime() : operation.returnTime();
        }
    }

    private static final class Search<S, I, O> {
        private final Model<S, I, O> model;
        // Calls and returns of the remaining operations with a known outcome.
        private final Entry<I, O> knownHead = Entry.listHead();
        // Calls with an unknown outcome. They are tried last because most of them need not take
        // effect to explain the history.
        private final Entry<I, O> unknownHead = Entry.listHead();
        private final Deque<Choice<S, I, O>> stack = new ArrayDeque<>();
        private final Set<SearchState<S>> visited = new HashSet<>();
        private final BitSet linearized = new BitSet();
        private int remainingCount;
        private S state;
        private List<Operation<?, ?>> longestPrefix = List.of();
        private List<Operation<?, ?>> candidates = List.of();

        private record Choice<S, I, O>(Entry<I, O> call, S previousState) {}

        private record SearchState<S>(BitSet linearized, S state) {}

        private Search(Model<S, I, O> model, List<Operation<I, O>> history) {
            this.model = model;
            this.state = model.initial();
            List<Entry<I, O>> knownEntries = new ArrayList<>();
            List<Entry<I, O>> unknownCalls = new ArrayList<>();
            Map<I, Entry<I, O>> lastByInput = new HashMap<>();
            int id = 0;
            for (Operation<I, O> operation : sortedByCallTime(history)) {
                Entry<I, O> call = new Entry<>(operation, id++, true);
                if (operation.hasKnownOutcome()) {
                    Entry<I, O> returnEntry = new Entry<>(operation, call.id, false);
                    call.returnEntry = returnEntry;
                    knownEntries.add(call);
                    knownEntries.add(returnEntry);
                    remainingCount++;
                } else {
                    call.previousDuplicate = lastByInput.put(operation.input(), call);
                    unknownCalls.add(call);
                }
            }
            // On equal timestamps calls sort first, so that such operations count as concurrent.
            knownEntries.sort(
                    Comparator.<Entry<I, O>>comparingLong(Entry::time)
                            .thenComparing(entry -> !entry.isCall));
            link(knownHead, knownEntries);
            link(unknownHead, unknownCalls);
        }

        private static <I, O> List<Operation<I, O>> sortedByCallTime(
                List<Operation<I, O>> history) {
            return history.stream().sorted(Comparator.comparingLong(Operation::callTime)).toList();
        }

        private static <I, O> void link(Entry<I, O> head, List<Entry<I, O>> entries) {
            Entry<I, O> last = head;
            for (Entry<I, O> entry : entries) {
                entry.previous = last;
                last.next = entry;
                last = entry;
            }
        }

        private Optional<Failure> findFailure() {
            Entry<I, O> cursor = knownHead.next;
            while (remainingCount > 0) {
                Entry<I, O> next = nextCandidate(cursor);
                if (next != null) {
                    S nextState =
                            model.step(state, next.operation.input(), next.operation.output());
                    if (nextState != null && markVisitedIfNew(next, nextState)) {
                        linearize(next, nextState);
                        cursor = knownHead.next;
                    } else {
                        cursor = next.next;
                    }
                } else {
                    recordLongestPrefix();
                    if (stack.isEmpty()) {
                        return Optional.of(new Failure(longestPrefix, candidates));
                    }
                    cursor = backtrack().next;
                }
            }
            return Optional.empty();
        }

        /**
         * Returns the first operation from {@code from} onward that may be linearized next, or
         * null.
         */
        private @Nullable Entry<I, O> nextCandidate(@Nullable Entry<I, O> from) {
            Entry<I, O> cursor = from;
            if (cursor != null && cursor.operation.hasKnownOutcome()) {
                if (cursor.isCall) {
                    return cursor;
                }
                cursor = unknownHead.next;
            }
            long limit = firstReturnTime();
            while (cursor != null && cursor.operation.callTime() <= limit) {
                if (cursor.previousDuplicate == null
                        || linearized.get(cursor.previousDuplicate.id)) {
                    return cursor;
                }
                cursor = cursor.next;
            }
            return null;
        }

        private long firstReturnTime() {
            Entry<I, O> entry = requireNonNull(knownHead.next);
            while (entry.isCall) {
                entry = requireNonNull(entry.next);
            }
            return entry.time();
        }

        private boolean markVisitedIfNew(Entry<I, O> call, S nextState) {
            // An operation with an unknown outcome and no effect can be treated as never executed.
            if (call.returnEntry == null && nextState.equals(state)) {
                return false;
            }
            linearized.set(call.id);
            boolean isNew = visited.add(new SearchState<>((BitSet) linearized.clone(), nextState));
            linearized.clear(call.id);
            return isNew;
        }

        private void linearize(Entry<I, O> call, S nextState) {
            stack.push(new Choice<>(call, state));
            state = nextState;
            linearized.set(call.id);
            unlink(call);
            if (call.returnEntry != null) {
                unlink(call.returnEntry);
                remainingCount--;
            }
        }

        private Entry<I, O> backtrack() {
            Choice<S, I, O> last = stack.pop();
            state = last.previousState;
            linearized.clear(last.call.id);
            if (last.call.returnEntry != null) {
                relink(last.call.returnEntry);
                remainingCount++;
            }
            relink(last.call);
            return last.call;
        }

        private void recordLongestPrefix() {
            if (stack.size() < longestPrefix.size() + (candidates.isEmpty() ? 0 : 1)) {
                return;
            }
            List<Operation<?, ?>> order = new ArrayList<>();
            stack.descendingIterator().forEachRemaining(c -> order.add(c.call.operation));
            List<Operation<?, ?>> nextOperations = new ArrayList<>();
            for (Entry<I, O> entry = requireNonNull(knownHead.next);
                    entry.isCall;
                    entry = requireNonNull(entry.next)) {
                nextOperations.add(entry.operation);
            }
            longestPrefix = order;
            candidates = nextOperations;
        }

        private static <I, O> void unlink(Entry<I, O> entry) {
            entry.previous.next = entry.next;
            if (entry.next != null) {
                entry.next.previous = entry.previous;
            }
        }

        private static <I, O> void relink(Entry<I, O> entry) {
            entry.previous.next = entry;
            if (entry.next != null) {
                entry.next.previous = entry;
            }
        }
    }
}
