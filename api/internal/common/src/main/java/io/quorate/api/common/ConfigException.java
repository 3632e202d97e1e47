package io.quorate.api.common;

import org.jspecify.annotations.Nullable;

/**
 * Thrown if the server configuration is invalid. The message is intended for the operator: it names
 * the flag or value, and matches etcd's message where etcd has one.
 */
public class ConfigException extends RuntimeException {
    private static final long serialVersionUID = 1;

    public ConfigException(String message) {
        super(message);
    }

    public ConfigException(@Nullable String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
