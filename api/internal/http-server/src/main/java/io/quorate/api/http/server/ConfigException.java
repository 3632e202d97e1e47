package io.quorate.api.http.server;

/**
 * Thrown if the server configuration is invalid. The message is intended for the operator: it names
 * the flag or value, and matches etcd's message where etcd has one.
 */
public class ConfigException extends RuntimeException {
    private static final long serialVersionUID = 1;

    public ConfigException(String message) {
        super(message);
    }

    public ConfigException(String message, Throwable cause) {
        super(message, cause);
    }
}
