package io.quorate.engine.backup.catalog;

import static io.quorate.engine.backup.catalog.NameFields.DECIMAL;
import static io.quorate.engine.backup.catalog.NameFields.HEX;

import java.time.Instant;

/**
 * The point in the log at which a snapshot or a segment ends, as recorded in its name.
 *
 * @param index the index of the last entry
 * @param revision the revision after that entry. For a segment that is followed by a backlog, this
 *     is a lower bound
 * @param time when the writer had applied that entry, at the latest
 * @param fingerprint lets a member check that its own log is the same up to that entry, without
 *     revealing any data; 0 if unknown
 * @param writer who uploaded the object
 */
public record BackupPosition(
        long index, long revision, Instant time, long fingerprint, WriterId writer) {
    static final String PATTERN =
            DECIMAL + "-r" + DECIMAL + "-t" + DECIMAL + "-" + HEX + "-" + WriterId.PATTERN;

    public BackupPosition {
        time = NameFields.roundUp(time);
    }

    static BackupPosition parse(NameFields.Fields in) {
        return new BackupPosition(
                in.decimal(), in.decimal(), in.time(), in.hex(), WriterId.parse(in));
    }

    @Override
    public String toString() {
        return String.join(
                "-",
                NameFields.padded(index),
                "r" + revision,
                "t" + time.toEpochMilli(),
                NameFields.hex(fingerprint),
                writer.toString());
    }
}
