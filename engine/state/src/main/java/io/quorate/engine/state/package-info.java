/**
 * The replicated state machine. {@link StateWriter} applies commands from the Raft log and commits
 * their changes to a {@link io.quorate.spi.storage.StateStore} in batches, and {@link StateReader}
 * serves reads. The subpackages implement its features, and none of them depends on this package.
 *
 * <p>Applying a command is deterministic: it uses no clock, randomness or member-specific setting.
 * A single <em>apply thread</em> at a time mutates the state. Any thread can read without locking,
 * and sees the immutable snapshot that the last command published.
 */
package io.quorate.engine.state;
