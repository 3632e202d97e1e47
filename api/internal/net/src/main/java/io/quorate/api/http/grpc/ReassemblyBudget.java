package io.quorate.api.http.grpc;

/**
 * Decides when a call may receive a large message.
 *
 * <p>A message larger than its stream's window can complete only if the window is replenished
 * before delivery. If all streams were replenished, clients could leave thousands of messages half
 * sent; if none were, large messages would never complete. A message therefore needs a reservation,
 * and its stream buffers at most one window until then. There is no deadlock, because a message
 * with a reservation can always complete.
 */
@FunctionalInterface
public interface ReassemblyBudget {
    /** Grants every reservation. */
    ReassemblyBudget UNLIMITED = messageBytes -> true;

    /**
     * Requests a reservation for the next message, unless it has one. Called under the deframer's
     * monitor; must not block.
     *
     * @return whether the reservation is held. Otherwise the implementation calls {@link
     *     MessageDeframer#resume} when it is worth asking again
     */
    boolean tryReserve(int messageBytes);

    /** Returns whether to allocate a reserved message at once, which avoids copies as it grows. */
    default boolean preallocates() {
        return false;
    }
}
