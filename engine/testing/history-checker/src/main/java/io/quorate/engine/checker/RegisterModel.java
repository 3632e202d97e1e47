package io.quorate.engine.checker;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/** A register that can be read, written, and set on condition; null is the absence of a value. */
public final class RegisterModel
        implements Model<Optional<String>, RegisterModel.Input, RegisterModel.Output> {
    /** What is asked. */
    public sealed interface Input {}

    public record Read() implements Input {}

    /**
     * @param value null to delete
     */
    public record Write(String value) implements Input {}

    /** Writes when the register holds what is expected, else reads. */
    public record CompareAndSwap(String expected, String value) implements Input {}

    /**
     * What is told.
     *
     * @param value what a read saw, or a swap that did not write
     * @param written whether it wrote
     */
    public record Output(boolean written, String value) {
        /** The answer to an operation that wrote. */
        public static final Output WRITTEN = new Output(true, null);

        public static Output observed(String value) {
            return new Output(false, value);
        }
    }

    @Override
    public Optional<String> initial() {
        return Optional.empty();
    }

    @Override
    public Optional<String> step(Optional<String> state, Input input, Output output) {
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
     * The history without what cannot matter: reads without an answer, and writes without one of
     * which nobody saw anything. Each value must be written once at most; a delete is kept.
     */
    public static List<Operation<Input, Output>> prune(List<Operation<Input, Output>> history) {
        Set<String> observed = observedValues(history);
        List<Operation<Input, Output>> result = new ArrayList<>();
        for (Operation<Input, Output> operation : history) {
            boolean matters =
                    operation.hasKnownOutcome()
                            || switch (operation.input()) {
                                case Read read -> false;
                                case Write(String value) ->
                                        value == null || observed.contains(value);
                                case CompareAndSwap(String expected, String value) ->
                                        value == null || observed.contains(value);
                            };
            if (matters) {
                result.add(operation);
            }
        }
        return result;
    }

    /** Values that somebody was told of, and those that must have been there before one of them. */
    private static Set<String> observedValues(List<Operation<Input, Output>> history) {
        Set<String> observed = new HashSet<>();
        for (Operation<Input, Output> operation : history) {
            if (operation.hasKnownOutcome()) {
                observed.add(operation.output().value());
                if (operation.input() instanceof CompareAndSwap(String expected, String value)
                        && operation.output().written()) {
                    observed.add(expected);
                }
            }
        }
        int before;
        do {
            before = observed.size();
            for (Operation<Input, Output> operation : history) {
                if (!operation.hasKnownOutcome()
                        && operation.input()
                                instanceof CompareAndSwap(String expected, String value)
                        && observed.contains(value)) {
                    observed.add(expected);
                }
            }
        } while (observed.size() > before);
        return observed;
    }
}
