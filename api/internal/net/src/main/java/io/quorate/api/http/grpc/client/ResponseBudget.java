package io.quorate.api.http.grpc.client;

import io.grpc.CallOptions;
import io.grpc.Status;

import java.util.Optional;
import java.util.function.Consumer;

/**
 * Limits the memory that the responses of a call occupy. The server may send one flow-control
 * window unasked; a message above half a window gets more only with a reservation.
 *
 * <p>A streaming call returns all memory when it closes. The response of a unary call stays
 * charged, for the owner of the budget to release. Implementations must be thread-safe and must not
 * block.
 */
public interface ResponseBudget {
    /** The option that sets the budget of a call. Without it, responses are not limited. */
    CallOptions.Key<ResponseBudget> OPTION = CallOptions.Key.create("response-budget");

    /**
     * Called when a call starts. It replaces an earlier attempt, which has closed. The callbacks
     * must be invoked asynchronously.
     *
     * @param resume makes the call repeat {@link #tryReserve}
     * @param abort fails the call
     */
    void onStart(Runnable resume, Consumer<Status> abort);

    /**
     * Sets the size of the data that has been received but not processed.
     *
     * @return the status with which the call must fail if the data does not fit, or empty
     */
    Optional<Status> setBufferedBytes(long bytes);

    /**
     * Requests a reservation for the next message unless it has one, and returns whether it has.
     */
    boolean tryReserve(int messageBytes);

    /** Releases or withdraws the reservation, if there is one. */
    void releaseReservation();
}
