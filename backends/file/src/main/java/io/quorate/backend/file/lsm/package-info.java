/**
 * The state store, implemented as a log-structured merge (LSM) tree. It has no separate write-ahead
 * log, because the engine replays lost commits from the Raft log.
 *
 * <p>{@link FileStateStore} is the entry point. Commits update a {@code MemTable}, which a
 * background thread flushes to an immutable SSTable ({@code SsTable}); another thread runs
 * size-tiered compaction. The {@code Manifest} lists the current SSTables. Readers use an
 * immutable, reference-counted {@code Version}.
 */
package io.quorate.backend.file.lsm;
