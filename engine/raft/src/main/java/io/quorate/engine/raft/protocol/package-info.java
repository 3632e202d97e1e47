/**
 * The messages, entries and persistent state of Raft, corresponding to etcd's {@code raftpb}. All
 * types are immutable values; byte arrays are shared and must not be modified. Member IDs are
 * unsigned.
 */
package io.quorate.engine.raft.protocol;
