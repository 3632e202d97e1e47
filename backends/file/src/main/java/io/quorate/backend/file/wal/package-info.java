/**
 * The Raft log, implemented as a write-ahead log (WAL) in preallocated segment files with group
 * commit.
 *
 * <p>{@link FileRaftLog} is the entry point. Each append becomes an atomic {@code WalBatch}. A
 * single writer thread writes all pending batches as one {@code WalGroup} with one fsync. {@code
 * WalFormat} defines the record format, and {@code WalRecovery} distinguishes torn writes from
 * corruption at startup.
 */
package io.quorate.backend.file.wal;
