package io.quorate.engine.backup.catalog;

import static io.quorate.engine.backup.catalog.NameFields.DECIMAL;

import java.time.Instant;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The name of an empty object, which says that the cluster of a plaintext history has continued its
 * log in an encrypted history.
 *
 * @param endIndex the last log index that the plaintext history had
 * @param time when it had that end
 */
public record SupersededMark(History history, long endIndex, Instant time) {
    private static final Pattern NAME = Pattern.compile("superseded-" + DECIMAL + "-" + DECIMAL);

    public SupersededMark {
        time = NameFields.roundUp(time);
    }

    static Optional<SupersededMark> parse(History history, String name) {
        return NameFields.parse(
                NAME,
                name,
                in -> new SupersededMark(history, in.decimal(), in.time()),
                SupersededMark::name);
    }

    private String name() {
        return "superseded-" + endIndex + "-" + time.toEpochMilli();
    }

    /** Returns the full name in the store. */
    public String path() {
        return history.path() + "/" + name();
    }
}
