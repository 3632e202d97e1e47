/**
 * Drives the Raft state machine. {@link RaftLoop} owns the {@code RawNode}, the log writes and the
 * ReadIndex rounds. Other threads reach it by posting a {@link RaftEvent}, usually through {@link
 * RaftInbox}.
 *
 * <p>Votes and acknowledgements are sent only after the write that they depend on is durable. The
 * Raft thread is whichever thread runs the current iteration of the loop.
 */
package io.quorate.engine.node.raft;
