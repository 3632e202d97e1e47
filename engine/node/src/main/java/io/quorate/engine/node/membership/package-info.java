/**
 * Cluster bootstrap and membership changes. {@link Bootstrap} derives the initial state of a
 * member, {@link ReconfigValidator} rejects changes that would endanger the quorum, and {@link
 * MemberPublisher} and {@link ClusterVersionMonitor} publish the member's attributes and the
 * cluster version.
 */
package io.quorate.engine.node.membership;
