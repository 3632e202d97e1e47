/**
 * An in-memory storage backend for tests and ephemeral servers. {@link MemoryStorageProvider}
 * creates a list-based Raft log and a state store that is built on copy-on-write B+ trees. Nothing
 * is persisted.
 */
package io.quorate.backend.memory;
