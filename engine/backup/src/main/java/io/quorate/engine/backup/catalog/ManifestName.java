package io.quorate.engine.backup.catalog;

import static io.quorate.engine.backup.catalog.NameFields.DECIMAL;

import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The name of the object that completes a snapshot.
 *
 * @param parts the number of parts
 * @param storedBytes the total size of the parts in the store
 */
public record ManifestName(Generation generation, long parts, long storedBytes) {
    private static final Pattern NAME = Pattern.compile("manifest-" + DECIMAL + "-" + DECIMAL);

    static Optional<ManifestName> parse(Generation generation, String name) {
        return NameFields.parse(
                NAME,
                name,
                in -> new ManifestName(generation, in.decimal(), in.decimal()),
                ManifestName::name);
    }

    /** Returns the name in the store of any manifest of a generation, as a shell pattern. */
    public static String pathPattern(Generation generation) {
        return generation.path() + "/manifest-*";
    }

    private String name() {
        return "manifest-" + parts + "-" + storedBytes;
    }

    /** Returns the name in the store. */
    public String path() {
        return generation.path() + "/" + name();
    }
}
