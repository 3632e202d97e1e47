/**
 * The store behind etcd's v2 API: a tree of directories and files with TTLs, a history of the last
 * 1000 events (at most 8 MiB), and watches.
 *
 * <p>{@link V2Store} is the entry point. It is deterministic and performs no I/O: each {@link
 * V2Command} carries its own timestamps, and changes are persisted through a {@link V2RecordSink}.
 * One thread at a time applies commands. Nodes are immutable, so any thread can read without
 * locking.
 */
package io.quorate.engine.v2store;
