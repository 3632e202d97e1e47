package io.quorate.engine.backup.capture;

import io.quorate.engine.backup.format.LogPoint;
import io.quorate.spi.storage.LogEntry;

import java.util.List;

/**
 * The last request up to some index of this member's log; see {@link LogPoint}.
 *
 * @param index the index of the request
 * @param fingerprint a hash of its position, ID and length. It goes into object names, where
 *     members without the writer's key can compare it, and so must not depend on the data
 * @param digest a hash of its position and data, which goes inside objects
 */
record LogFingerprint(long index, long fingerprint, long digest) {
    /** Stands for an anchor that has been compacted. */
    static final LogFingerprint UNKNOWN = new LogFingerprint(0, LogPoint.UNKNOWN, LogPoint.UNKNOWN);

    /** Returns the anchor of an applied index. */
    static LogFingerprint find(BackupSource source, long index) {
        for (long i = index; i > 0; i--) {
            List<LogEntry> entries = source.read(i, i, Long.MAX_VALUE);
            if (entries.isEmpty()) break;
            if (LogPoint.isAnchor(entries.getFirst())) return of(entries.getFirst());
        }
        return UNKNOWN;
    }

    /** Returns the anchor after more entries. */
    LogFingerprint advance(List<LogEntry> entries) {
        for (LogEntry entry : entries.reversed()) {
            if (LogPoint.isAnchor(entry)) return of(entry);
        }
        return this;
    }

    boolean isKnown() {
        return fingerprint != LogPoint.UNKNOWN;
    }

    private static LogFingerprint of(LogEntry request) {
        return new LogFingerprint(
                request.index(), LogPoint.fingerprint(request), LogPoint.digest(request));
    }
}
