/**
 * One cluster member. {@link Node} is the facade and owns the life cycle; {@code NodeComponents}
 * wires the components of the subpackages, none of which depends on this package.
 *
 * <p>Three event loops do the work: Raft, apply and lessor. They communicate through mailboxes.
 * {@link Node} is thread-safe.
 */
package io.quorate.engine.node;
