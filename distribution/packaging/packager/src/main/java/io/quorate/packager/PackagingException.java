package io.quorate.packager;

import static java.util.Objects.requireNonNull;

import io.quorate.spi.plugin.ClosestMatch;

import java.util.Collection;

/** Thrown when a distribution cannot be built. The message is intended for the user. */
final class PackagingException extends RuntimeException {
    private static final long serialVersionUID = 1;

    PackagingException(String message) {
        super(message);
    }

    /**
     * Returns an exception for an unknown name that lists the valid names and suggests the nearest
     * one.
     */
    static PackagingException unknownName(String kind, String name, Collection<String> validNames) {
        String suggestion =
                ClosestMatch.find(name, validNames)
                        .map(nearest -> "; did you mean \"" + nearest + "\"?")
                        .orElse(".");
        return new PackagingException(
                "unknown %s \"%s\"%s Valid values: %s"
                        .formatted(kind, name, suggestion, String.join(", ", validNames)));
    }

    /** Returns the message, which is never null. */
    @Override
    public String getMessage() {
        return requireNonNull(super.getMessage());
    }
}
