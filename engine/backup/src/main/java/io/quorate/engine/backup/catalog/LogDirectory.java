package io.quorate.engine.backup.catalog;

import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A directory of segments. A writer starts a new one before a listing would get long.
 *
 * @param firstIndex the first index of the segment that started it
 */
public record LogDirectory(Generation generation, long firstIndex) {
    private static final Pattern NAME = Pattern.compile("log-" + NameFields.DECIMAL);

    static Optional<LogDirectory> parse(Generation generation, String name) {
        return NameFields.parse(
                NAME, name, in -> new LogDirectory(generation, in.decimal()), LogDirectory::name);
    }

    private String name() {
        return "log-" + NameFields.padded(firstIndex);
    }

    /** Returns the directory in the store. */
    public String path() {
        return generation.path() + "/" + name();
    }
}
