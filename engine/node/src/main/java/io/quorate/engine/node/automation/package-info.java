/**
 * Automatic membership (ADR 45): forming, healing, scaling and restoring a cluster from a desired
 * membership.
 *
 * <p>Members exchange only their {@link io.quorate.engine.node.automation.PeerStatus}. In each
 * round, the {@link io.quorate.engine.node.automation.MembershipController} takes one step based on
 * the statuses of its peers. The package has no clock, thread or I/O of its own, so the server and
 * the simulator run the same code.
 */
package io.quorate.engine.node.automation;
