/**
 * The default storage backend. {@link FileStorageProvider} opens the Raft log, which is implemented
 * in the {@code wal} package, and the state store, which is implemented in the {@code lsm} package.
 * The two are independent of each other.
 */
package io.quorate.backend.file;
