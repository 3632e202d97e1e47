package io.quorate.engine.backup.restore;

import io.quorate.engine.backup.catalog.BackupPosition;

import java.time.Instant;

/** The point of a history to restore. Its string form is used in messages. */
public sealed interface RestoreTarget {
    /** Returns the target as a number that grows along a history. */
    long value();

    /** Returns a stamp in the unit of {@link #value}. */
    long valueOf(BackupPosition stamp);

    /** The end of the history. */
    record Latest() implements RestoreTarget {
        @Override
        public long value() {
            return Long.MAX_VALUE;
        }

        @Override
        public long valueOf(BackupPosition stamp) {
            return stamp.index();
        }

        @Override
        public String toString() {
            return "the latest revision";
        }
    }

    /**
     * The last state with a revision. It includes the changes to users, leases and v2 keys that
     * preceded the next revision.
     */
    record Revision(long value) implements RestoreTarget {
        @Override
        public long valueOf(BackupPosition stamp) {
            return stamp.revision();
        }

        @Override
        public String toString() {
            return "revision " + value;
        }
    }

    /** The state after the log entry with an index. */
    record Index(long value) implements RestoreTarget {
        @Override
        public long valueOf(BackupPosition stamp) {
            return stamp.index();
        }

        @Override
        public String toString() {
            return "log index " + value;
        }
    }

    /** The last state that is known to have been applied at a time, by the uploader's clock. */
    record Time(Instant time) implements RestoreTarget {
        @Override
        public long value() {
            return time.toEpochMilli();
        }

        @Override
        public long valueOf(BackupPosition stamp) {
            return stamp.time().toEpochMilli();
        }

        @Override
        public String toString() {
            return "time " + time;
        }
    }
}
