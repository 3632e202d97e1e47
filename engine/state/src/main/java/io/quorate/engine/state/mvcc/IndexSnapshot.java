package io.quorate.engine.state.mvcc;

import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.spi.storage.LogPosition;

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
        IndexEntry newest = KeyIndex.get(root, key);
        return newest == null || newest.tombstone() ? 0 : newest.recordBytes();
    }
}
