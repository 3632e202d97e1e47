package io.quorate.packager;

import io.quorate.api.common.ClosestMatch;

import java.util.Collection;

/** A reason why a distribution cannot be made, in words for its maker. */
final class PackagingException extends RuntimeException {
    private static final long serialVersionUID = 1;

    PackagingException(String message) {
        super(message);
    }

    /** A name that is none of those that there are. */
    static PackagingException unknown(String kind, String name, Collection<String> known) {
        String suggestion =
                ClosestMatch.find(name, known)
                        .map(nearest -> "; did you mean \"" + nearest + "\"?")
                        .orElse(".");
        return new PackagingException(
                "no %s \"%s\"%s There are: %s"
                        .formatted(kind, name, suggestion, String.join(", ", known)));
    }
}
