package io.quorate.engine.checker;

import org.jspecify.annotations.Nullable;

/**
 * The sequential specification of an object.
 *
 * @param <S> the state; immutable, with {@code equals} and {@code hashCode}
 * @param <I> the input of an operation
 * @param <O> the output of an operation
 */
public interface Model<S, I, O> {
    /** Returns the initial state. */
    S initial();

    /**
     * Applies one operation.
     *
     * @param output the observed output, or null if it is unknown
     * @return the next state, or null if the object could not have produced this output
     */
    @Nullable S step(S state, I input, @Nullable O output);
}
