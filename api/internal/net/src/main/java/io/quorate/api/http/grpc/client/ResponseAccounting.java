package io.quorate.api.http.grpc.client;

import io.grpc.Status;
import io.quorate.api.http.grpc.MessageDeframer;
import io.quorate.api.http.grpc.ReassemblyBudget;

import org.jspecify.annotations.Nullable;

import java.util.Optional;

/**
 * Charges the deframer of a call, and the message that its listener is processing, to a {@link
 * ResponseBudget}. Thread-safe: guarded by the deframer's monitor, so that an outdated size cannot
 * overwrite a newer one.
 */
final class ResponseAccounting implements ReassemblyBudget {
    /** Null if responses are not limited. */
    private final @Nullable ResponseBudget budget;

    /** Whether the reservation belongs to a delivered message, so that the next one must wait. */
    private boolean delivering;

    private int deliveredBytes;

    ResponseAccounting(@Nullable ResponseBudget budget) {
        this.budget = budget;
    }

    @Override
    public boolean tryReserve(int messageBytes) {
        return budget == null || (!delivering && budget.tryReserve(messageBytes));
    }

    @Override
    public boolean preallocates() {
        return budget != null;
    }

    /** Charges what has been received, and returns the failure if it does not fit. */
    Optional<Status> charge(MessageDeframer deframer) {
        if (budget == null) return Optional.empty();
        synchronized (deframer) {
            return budget.setBufferedBytes(deframer.retainedBytes() + deliveredBytes);
        }
    }

    /** Takes the next message, which stays charged until {@link #release}. */
    Optional<MessageDeframer.Message> poll(MessageDeframer deframer) {
        if (budget == null) return deframer.poll();
        synchronized (deframer) {
            delivering = true;
        }
        Optional<MessageDeframer.Message> message = deframer.poll();
        synchronized (deframer) {
            deliveredBytes = message.map(taken -> taken.bytes().length).orElse(0);
        }
        return message;
    }

    /** Releases the delivered message, and returns the failure if the remainder does not fit. */
    Optional<Status> release(MessageDeframer deframer) {
        if (budget == null) return Optional.empty();
        Optional<Status> failure;
        synchronized (deframer) {
            delivering = false;
            deliveredBytes = 0;
            budget.releaseReservation();
            failure = charge(deframer);
        }
        deframer.resume();
        return failure;
    }
}
