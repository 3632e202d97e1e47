package io.quorate.spi.discovery;

import org.jspecify.annotations.Nullable;

/**
 * Thrown if the initial cluster membership cannot be resolved. The message must tell the operator
 * what to do next.
 */
public final class DiscoveryException extends RuntimeException {
    private static final long serialVersionUID = 1;

    public DiscoveryException(String message) {
        super(message);
    }

    public DiscoveryException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
