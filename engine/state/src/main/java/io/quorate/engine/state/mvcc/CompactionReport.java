package io.quorate.engine.state.mvcc;

import java.util.Optional;

/**
 * The outcome of a finished physical compaction.
 *
 * @param revision the compact revision
 * @param deletedRecords the number of records deleted since the compaction started, or since the
 *     process started if it was resumed
 * @param hash the hash of all records up to the revision before this compaction, under the previous
 *     compact revision. Empty if an earlier compaction was unfinished, because members could then
 *     disagree
 */
public record CompactionReport(long revision, long deletedRecords, Optional<KvHash> hash) {}
