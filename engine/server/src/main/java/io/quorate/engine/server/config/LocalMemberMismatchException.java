package io.quorate.engine.server.config;

import io.quorate.api.common.ConfigException;

/** Thrown if the initial cluster lacks this member's name, or lists other peer URLs for it. */
public final class LocalMemberMismatchException extends ConfigException {
    private static final long serialVersionUID = 1;

    public LocalMemberMismatchException(String message) {
        super(message);
    }
}
