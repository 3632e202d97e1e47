package io.quorate.engine.state.mvcc;

/**
 * A hash of the key-value history up to a revision, as returned by etcd's HashKV RPC. Members that
 * report the same compact revision and hash revision must report the same hash.
 *
 * @param hash an unsigned CRC-32C
 * @param compactRevision the compact revision under which it was computed, or -1 if there was none
 * @param hashRevision the last revision that it covers
 * @param revision the store revision when it was computed
 */
public record KvHash(int hash, long compactRevision, long hashRevision, long revision) {
    /** Returns a copy with a later store revision. */
    public KvHash withRevision(long currentRevision) {
        return new KvHash(hash, compactRevision, hashRevision, currentRevision);
    }
}
