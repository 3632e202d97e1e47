/**
 * The Raft algorithm as a deterministic state machine, following the design of etcd-io/raft. The
 * caller feeds ticks, messages and proposals to a {@link RawNode} and carries out the {@link Ready}
 * that it returns. {@link Raft} holds the rules common to all roles; {@code Follower}, {@code
 * Candidate} and {@code Leader} hold the rest.
 *
 * <p>Nothing here performs I/O, reads a clock or starts a thread. A node must be used by one thread
 * at a time. "Raft §n" refers to the extended Raft paper, and "dissertation §n" to Ongaro's
 * dissertation.
 */
package io.quorate.engine.raft;
