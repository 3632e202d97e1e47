/**
 * Quorum computations. {@link MajorityConfig} and {@link JointConfig} determine the commit index
 * and the result of a vote. All types are immutable.
 */
package io.quorate.engine.raft.quorum;
