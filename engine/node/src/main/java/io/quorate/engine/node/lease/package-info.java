/**
 * Lease renewal and expiry. Only the leader tracks expiry ({@link Lessor}); it proposes revocations
 * through Raft. Followers forward renewals and time-to-live queries to it ({@link LeaseForwarder}).
 * {@link LeaseManager} is the thread-safe entry point.
 *
 * <p>Deadlines use the leader's monotonic clock and are never replicated.
 */
package io.quorate.engine.node.lease;
