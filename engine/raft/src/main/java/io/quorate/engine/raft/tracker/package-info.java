/**
 * The active configuration and the leader's replication state. {@link ProgressTracker} holds a
 * {@link Progress} for each member, and {@link Inflights} provides flow control. Not thread-safe.
 */
package io.quorate.engine.raft.tracker;
