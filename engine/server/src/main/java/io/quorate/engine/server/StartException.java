package io.quorate.engine.server;

import io.quorate.api.common.ConfigException;

import org.jspecify.annotations.Nullable;

import java.util.function.Supplier;

/**
 * Thrown when a member cannot start because of the state of its host: plugins, data or addresses.
 */
public final class StartException extends ConfigException {
    private static final long serialVersionUID = 1;

    StartException(@Nullable String message, Throwable cause) {
        super(message, cause);
    }

    /** Like {@link #wrapConfigErrors}, for a step without a result. */
    static void runWrappingConfigErrors(Runnable step) {
        wrapConfigErrors(() -> {
            step.run();
            return step;
        });
    }

    /** Runs a start-up step, rethrowing any {@link ConfigException} as a {@code StartException}. */
    static <T> T wrapConfigErrors(Supplier<T> step) {
        try {
            return step.get();
        } catch (ConfigException e) {
            throw new StartException(e.getMessage(), e);
        }
    }
}
