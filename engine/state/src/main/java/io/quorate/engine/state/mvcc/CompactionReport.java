package io.quorate.engine.state.mvcc;

import java.util.Optional;

/**
 * The outcome of a finished physical compaction.
 *
 * @param revision the compact revision
 * @param deletedRecords the number of records deleted since the compaction started, or since the
 *     process started if the compaction was resumed
 * @param hash the hash of the records up to the compact revision, as they were before this
 *     compaction. Empty if {@link CompactionHashPolicy} did not ask for it, or if an earlier
 *     compaction was unfinished, because the hash could then differ between members
 */
public record CompactionReport(long revision, long deletedRecords, Optional<KvHash> hash) {}
