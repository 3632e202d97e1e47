/**
 * The replicated lease state: each {@link Lease} and the keys attached to it. Expiry is not tracked
 * here; the leader measures time and proposes a revocation. The apply thread writes, and any thread
 * reads.
 */
package io.quorate.engine.state.lease;
