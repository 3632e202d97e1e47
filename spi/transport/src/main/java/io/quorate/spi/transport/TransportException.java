package io.quorate.spi.transport;

import org.jspecify.annotations.Nullable;

/**
 * Thrown if a transport operation fails. The message must name the address and tell the operator
 * what to do next.
 */
public final class TransportException extends RuntimeException {
    private static final long serialVersionUID = 1;

    public TransportException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
