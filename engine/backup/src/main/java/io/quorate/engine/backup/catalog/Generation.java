package io.quorate.engine.backup.catalog;

import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A snapshot, which may be incomplete, and the log after it.
 *
 * @param stamp the point at which the snapshot was taken; its revision is exact
 * @param origin how the generation relates to the earlier ones
 */
public record Generation(History history, BackupPosition stamp, Origin origin) {
    /** Orders the generations of a history from the oldest to the newest. */
    public static final Comparator<Generation> ORDER =
            Comparator.<Generation>comparingLong(generation -> generation.stamp.index())
                    .thenComparing(generation -> generation.stamp.time())
                    .thenComparing(Generation::name);

    static final String START = "start";

    private static final Pattern NAME =
            Pattern.compile(BackupPosition.PATTERN + "-(first|continuation|gap)");

    /** How a generation relates to the earlier ones of its history. */
    public enum Origin {
        /** It started the history. */
        FIRST,
        /** The log of the earlier generations reaches its snapshot. */
        CONTINUATION,
        /** Entries before its snapshot were compacted before they could be uploaded. */
        GAP
    }

    static Optional<Generation> parse(History history, String name) {
        return NameFields.parse(
                NAME,
                name,
                in ->
                        new Generation(
                                history,
                                BackupPosition.parse(in),
                                Origin.valueOf(in.text().toUpperCase(Locale.ROOT))),
                Generation::name);
    }

    private String name() {
        return stamp + "-" + origin.name().toLowerCase(Locale.ROOT);
    }

    /** Returns the directory in the store. */
    public String path() {
        return history.path() + "/" + name();
    }

    /** Returns the name of the object that creates the generation. It has no content. */
    public String startPath() {
        return path() + "/" + START;
    }

    /** Returns the directory of the snapshot's parts. */
    public String partsPath() {
        return path() + "/snapshot";
    }

    /** Returns the name of a part of the snapshot. Parts are numbered from 0. */
    public String partPath(long part) {
        return partsPath() + "/" + NameFields.padded(part);
    }
}
