package io.quorate.engine.backup.catalog;

import java.util.Comparator;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The name of an object with consecutive log entries.
 *
 * @param firstIndex the index of the first entry
 * @param stamp describes the last entry
 */
public record SegmentName(LogDirectory directory, long firstIndex, BackupPosition stamp) {
    /** Orders segments by their first index, and then by their last. */
    public static final Comparator<SegmentName> ORDER =
            Comparator.comparingLong(SegmentName::firstIndex)
                    .thenComparingLong(SegmentName::lastIndex);

    private static final Pattern NAME =
            Pattern.compile(NameFields.DECIMAL + "-" + BackupPosition.PATTERN);

    static Optional<SegmentName> parse(LogDirectory directory, String name) {
        return NameFields.parse(
                        NAME,
                        name,
                        in -> new SegmentName(directory, in.decimal(), BackupPosition.parse(in)),
                        SegmentName::name)
                .filter(segment -> segment.firstIndex <= segment.lastIndex());
    }

    /** Returns the index of the last entry. */
    public long lastIndex() {
        return stamp.index();
    }

    /** Returns the generation that contains the segment. */
    public Generation generation() {
        return directory.generation();
    }

    private String name() {
        return NameFields.padded(firstIndex) + "-" + stamp;
    }

    /** Returns the name in the store. */
    public String path() {
        return directory.path() + "/" + name();
    }
}
