package io.quorate.engine.server;

import io.quorate.api.http.server.ConfigException;

import java.util.function.Supplier;

/** A start that is refused for what is on this machine: plugins, data, or addresses. */
public final class StartException extends ConfigException {
    private static final long serialVersionUID = 1;

    StartException(String message, Throwable cause) {
        super(message, cause);
    }

    /** Makes every refusal of {@code step} one of these. */
    static <T> T wrapping(Supplier<T> step) {
        try {
            return step.get();
        } catch (ConfigException e) {
            throw new StartException(e.getMessage(), e);
        }
    }
}
