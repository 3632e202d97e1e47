/**
 * Submission of proposals. {@link Proposer} validates, encodes and registers a command on the
 * caller's thread and posts it to the Raft loop. {@link ProposalValidator} keeps invalid commands
 * out of the log. All classes are thread-safe.
 */
package io.quorate.engine.node.proposal;
