package io.quorate.engine.checker;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * A model of a register with read, write and compare-and-swap. A null value means that the key does
 * not exist.
 */
public final class RegisterModel
        implements Model<Optional<String>, RegisterModel.Input, RegisterModel.Output> {
    /** The input of an operation. */
    public sealed interface Input {}

    public record Read() implements Input {}

    /**
     * Writes a value.
     *
     * @param value the new value, or null to delete the key
     */
    public record Write(@Nullable String value) implements Input {}

    /** Writes the value if the register holds the expected one; otherwise reads the register. */
    public record CompareAndSwap(@Nullable String expected, String value) implements Input {}

    /**
     * The output of an operation.
     *
     * @param written whether the operation wrote
     * @param value the value that a read or a failed compare-and-swap observed
     */
    public record Output(boolean written, @Nullable String value) {
        /** The output of a successful write. */
        public static final Output WRITTEN = new Output(true, null);

        public static Output observed(@Nullable String value) {
            return new Output(false, value);
        }
    }

    @Override
    public Optional<String> initial() {
        return Optional.empty();
    }

    @Override
    public @Nullable Optional<String> step(
            Optional<String> state, Input input, @Nullable Output output) {
        String value = state.orElse(null);
        return switch (input) {
            case Read read -> output == null || Objects.equals(output.value, value) ? state : null;
            case Write(String written) -> Optional.ofNullable(written);
            case CompareAndSwap(String expected, String written) -> {
                boolean matches = Objects.equals(expected, value);
                if (output != null && output.written != matches) {
                    yield null;
                }
                if (!matches && output != null && !Objects.equals(output.value, value)) {
                    yield null;
                }
                yield matches ? Optional.ofNullable(written) : state;
            }
        };
    }

    /**
     * Returns the history without the operations that cannot affect the result: reads with an
     * unknown outcome, and writes with an unknown outcome whose value was never observed. Deletes
     * are kept. Each value must be written at most once.
     */
    public static List<Operation<Input, Output>> prune(List<Operation<Input, Output>> history) {
        Set<String> observedValues = observedValues(history);
        List<Operation<Input, Output>> result = new ArrayList<>();
        for (Operation<Input, Output> operation : history) {
            boolean affectsResult =
                    operation.hasKnownOutcome()
                            || switch (operation.input()) {
                                case Read read -> false;
                                case Write(String value) ->
                                        value == null || observedValues.contains(value);
                                case CompareAndSwap(String expected, String value) ->
                                        value == null || observedValues.contains(value);
                            };
            if (affectsResult) {
                result.add(operation);
            }
        }
        return result;
    }

    /**
     * Returns the values that a client observed, and those that must have preceded an observed
     * value.
     */
    private static Set<String> observedValues(List<Operation<Input, Output>> history) {
        Set<String> observedValues = new HashSet<>();
        for (Operation<Input, Output> operation : history) {
            Output output = operation.output();
            if (output != null) {
                observedValues.add(output.value());
                if (operation.input() instanceof CompareAndSwap(String expected, String value)
                        && output.written()) {
                    observedValues.add(expected);
                }
            }
        }
        int previousSize;
        do {
            previousSize = observedValues.size();
            for (Operation<Input, Output> operation : history) {
                if (!operation.hasKnownOutcome()
                        && operation.input()
                                instanceof CompareAndSwap(String expected, String value)
                        && observedValues.contains(value)) {
                    observedValues.add(expected);
                }
            }
        } while (observedValues.size() > previousSize);
        return observedValues;
    }
}
