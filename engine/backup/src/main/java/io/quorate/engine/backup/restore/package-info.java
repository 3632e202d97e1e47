/**
 * Point-in-time restore and verification. Nothing here modifies the backup store.
 *
 * <p>{@link io.quorate.engine.backup.restore.HistoryIndex} summarizes the names of a history, and
 * {@link io.quorate.engine.backup.restore.HistorySelector} chooses the history for a target. {@link
 * io.quorate.engine.backup.restore.Replay} loads the latest readable snapshot before the target and
 * applies the log after it. {@link io.quorate.engine.backup.restore.Verifier} reads the same
 * objects in the same way, without applying them.
 */
package io.quorate.engine.backup.restore;
