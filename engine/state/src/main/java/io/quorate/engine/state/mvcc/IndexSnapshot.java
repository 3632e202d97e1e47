package io.quorate.engine.state.mvcc;

import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.spi.storage.LogPosition;

import org.jspecify.annotations.Nullable;

/**
 * The state that a consistent read needs. It is replaced atomically after each command.
 *
 * @param root the frozen root of the key index
 * @param revision the current revision
 * @param compactRevision reads below this revision are rejected; -1 before the first compaction
 * @param applied the log position of the last applied command
 */
public record IndexSnapshot(
        KeyIndex.Node root, long revision, long compactRevision, LogPosition applied) {
    /** Returns the size of the current record of a key, or 0 if the key does not exist. */
    public int recordBytes(byte[] key) {
        IndexEntry current = current(key);
        return current == null ? 0 : current.recordBytes();
    }

    /** Returns the current version of a key, or null if the key does not exist. */
    @Nullable IndexEntry current(byte[] key) {
        IndexEntry newest = KeyIndex.get(root, key);
        return newest == null || newest.tombstone() ? null : newest;
    }
}
