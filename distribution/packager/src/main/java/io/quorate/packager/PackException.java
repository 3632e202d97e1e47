package io.quorate.packager;

import io.quorate.api.text.Nearest;

import java.util.Collection;

/** A reason why a distribution cannot be made, in words for its maker. */
final class PackException extends RuntimeException {
    private static final long serialVersionUID = 1;

    PackException(String message) {
        super(message);
    }

    /** A name that is none of those that there are. */
    static PackException unknown(String kind, String name, Collection<String> known) {
        String guess =
                Nearest.find(name, known)
                        .map(near -> "; did you mean \"" + near + "\"?")
                        .orElse(".");
        return new PackException(
                "no %s \"%s\"%s There are: %s"
                        .formatted(kind, name, guess, String.join(", ", known)));
    }
}
