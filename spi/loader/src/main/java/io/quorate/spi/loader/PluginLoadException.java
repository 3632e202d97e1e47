package io.quorate.spi.loader;

import org.jspecify.annotations.Nullable;

/** Reports that a plugin cannot be loaded. The message names the jar and the next step. */
public final class PluginLoadException extends RuntimeException {
    private static final long serialVersionUID = 1;

    PluginLoadException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
