package io.quorate.engine.backup.capture;

import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogPosition;

import java.io.IOException;
import java.io.OutputStream;
import java.util.List;

/** The member whose data is backed up. */
interface BackupSource {
    long clusterId();

    long memberId();

    /** Returns the ID of the member that this one believes to be the leader, or 0. */
    long leader();

    /**
     * Waits briefly until this member has applied everything that its cluster had committed before
     * the call.
     *
     * @return false if that could not be confirmed, for example without a quorum
     */
    boolean catchUp();

    /**
     * Reads committed entries from {@code first} to at most {@code last}, both inclusive.
     *
     * @param maxBytes the limit on their data, which the first entry may exceed
     * @return empty if the first entry has been compacted, or the last one has not been applied
     */
    List<LogEntry> read(long first, long last, long maxBytes);

    /** Returns the approximate size of a snapshot, in bytes. */
    long stateBytes();

    /** Opens a snapshot of the state, which the caller must close. */
    Snapshot openSnapshot();

    /** The state as of one entry. While it is open, the backend cannot reclaim its disk space. */
    interface Snapshot extends AutoCloseable {
        LogPosition position();

        long revision();

        void writeTo(OutputStream out) throws IOException;

        @Override
        void close();
    }
}
