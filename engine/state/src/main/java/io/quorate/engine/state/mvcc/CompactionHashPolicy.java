package io.quorate.engine.state.mvcc;

/**
 * Decides which compactions are hashed. Hashing reads every value up to the compact revision, which
 * takes far longer than deleting, so a large store is hashed only if something may use the result.
 * Without a cached hash, HashKV at the compact revision hashes the remaining records, as etcd does
 * after a restart. Thread-safe.
 */
public final class CompactionHashPolicy {
    /** A store up to this size is always hashed, because that takes only milliseconds. */
    static final long SMALL_STORE_BYTES = 32 << 20;

    private volatile boolean required;

    /** Has all later compactions hashed. */
    public void require() {
        required = true;
    }

    /**
     * Observes a HashKV request. One for a compacted revision asks for the hash of a compaction, so
     * more are likely to follow: the leader may run a check that this member is not configured for.
     */
    public void onHashRequest(long revision, long compactRevision) {
        if (revision > 0 && revision <= compactRevision) require();
    }

    /**
     * Returns whether to hash the next compaction.
     *
     * @param mayHaveEtcdPeers whether etcd members may compare their hashes with this member's
     */
    public boolean shouldHash(long storeBytes, boolean mayHaveEtcdPeers) {
        return required || mayHaveEtcdPeers || storeBytes <= SMALL_STORE_BYTES;
    }
}
