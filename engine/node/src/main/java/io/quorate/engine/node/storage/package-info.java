/**
 * Adapts the storage SPI to Raft. {@link RaftLogStorage} is the only writer of the log, {@link
 * LogWriteQueue} orders writes and retries them when the disk is full, and {@link DiskSpaceMonitor}
 * tracks whether it is. The log classes are confined to the Raft thread.
 */
package io.quorate.engine.node.storage;
