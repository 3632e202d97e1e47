package io.quorate.etcdutl;

import io.quorate.engine.backup.catalog.BackupPosition;
import io.quorate.engine.backup.catalog.Generation;
import io.quorate.engine.backup.catalog.Generation.Origin;
import io.quorate.engine.backup.catalog.History;
import io.quorate.engine.backup.catalog.LogDirectory;
import io.quorate.engine.backup.catalog.ManifestName;
import io.quorate.engine.backup.catalog.SegmentName;
import io.quorate.engine.backup.catalog.WriterId;
import io.quorate.engine.backup.format.BackupWriter;
import io.quorate.engine.backup.format.LogPoint;
import io.quorate.engine.backup.format.Manifest;
import io.quorate.engine.backup.format.Segment;
import io.quorate.engine.backup.format.TimeMark;
import io.quorate.spi.storage.LogPosition;

import java.io.IOException;
import java.time.Instant;
import java.util.Arrays;
import java.util.stream.IntStream;

/** Uploads chosen parts of a log, as one writer of a history. Methods return the names. */
record TestBackup(
        BackupWriter writer,
        History history,
        RecordedLog log,
        long writerNonce,
        boolean hasFingerprints) {
    static final int PARTS = 2;

    /** Returns another writer of the same history. */
    TestBackup as(long otherNonce, RecordedLog otherLog) {
        return new TestBackup(writer, history, otherLog, otherNonce, hasFingerprints);
    }

    /** Returns a writer whose names identify the log, so that histories can be compared. */
    TestBackup withFingerprints() {
        return new TestBackup(writer, history, log, writerNonce, true);
    }

    private BackupPosition stamp(int index) {
        return new BackupPosition(
                index,
                log.at(index).revision(),
                RecordedLog.time(index),
                hasFingerprints ? LogPoint.fingerprint(log.at(index).entry()) : LogPoint.UNKNOWN,
                new WriterId(1, writerNonce));
    }

    ManifestName snapshot(int index, Origin origin) throws IOException {
        return snapshot(index, origin, RecordedLog.time(index));
    }

    /** Uploads a snapshot as a member whose clock shows a certain time. */
    ManifestName snapshot(int index, Origin origin, Instant time) throws IOException {
        var stamp =
                new BackupPosition(
                        index,
                        log.at(index).revision(),
                        time,
                        stamp(index).fingerprint(),
                        stamp(index).writer());
        var generation = new Generation(history, stamp, origin);
        writer.writeStart(generation);
        byte[] stream = log.at(index).stream();
        long storedBytes = 0;
        for (int part = 0; part < PARTS; part++) {
            byte[] bytes =
                    Arrays.copyOfRange(
                            stream,
                            stream.length * part / PARTS,
                            stream.length * (part + 1) / PARTS);
            storedBytes += writer.writePart(generation, part, bytes, bytes.length);
        }
        var name = new ManifestName(generation, PARTS, storedBytes);
        writer.writeManifest(
                name,
                new Manifest(new LogPosition(index, 1), log.point(index).digest(), stream.length));
        return name;
    }

    /** Uploads the entries in a closed range, in a new directory for every 16 indexes. */
    String segment(ManifestName snapshot, int first, int last) throws IOException {
        return segment(snapshot, first, last, 0);
    }

    /** Uploads entries as a member that started when an index had already been applied. */
    String segment(ManifestName snapshot, int first, int last, int startIndex) throws IOException {
        var name =
                new SegmentName(
                        new LogDirectory(snapshot.generation(), first / 16 * 16),
                        first,
                        stamp(last));
        writer.writeSegment(
                name,
                new Segment(
                        log.point(first - 1),
                        IntStream.rangeClosed(first, last)
                                .mapToObj(index -> log.at(index).entry())
                                .toList(),
                        IntStream.rangeClosed(first, last)
                                .mapToObj(index ->
                                        new TimeMark(
                                                index,
                                                RecordedLog.time(Math.max(index, startIndex))))
                                .toList()));
        return name.path();
    }
}
