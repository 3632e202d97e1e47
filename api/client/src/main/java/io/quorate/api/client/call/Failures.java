package io.quorate.api.client.call;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.CompactedException;
import io.quorate.api.client.HistoryChangedException;
import io.quorate.api.client.LeaseNotFoundException;
import io.quorate.api.client.OutcomeUnknownException;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.client.rpc.RetryPolicy;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.client.rpc.Statuses;
import io.quorate.api.proto.WatchResponse;

import java.util.concurrent.CompletionException;

/** Gives the failures of the transport their public types. */
public final class Failures {
    private Failures() {}

    /** Restores the interrupt status, and returns the exception to throw. */
    public static RequestFailedException interrupted(InterruptedException e) {
        Thread.currentThread().interrupt();
        return new RequestFailedException(Statuses.INTERRUPTED.withCause(e));
    }

    public static void throwIfInterrupted() {
        if (Thread.currentThread().isInterrupted()) {
            throw new RequestFailedException(Statuses.INTERRUPTED);
        }
    }

    /** Returns the exception for a request that cannot have changed anything. */
    public static StatusRuntimeException of(Throwable failure) {
        return of(failure, false);
    }

    public static StatusRuntimeException of(Throwable failure, boolean mayHaveBeenApplied) {
        if (failure instanceof CompletionException && failure.getCause() != null) {
            return of(failure.getCause(), mayHaveBeenApplied);
        }
        if (failure instanceof RequestFailedException typed && !mayHaveBeenApplied) return typed;
        Status status = Status.fromThrowable(failure);
        Metadata trailers = Status.trailersFromThrowable(failure);
        // By text alone, because the Election service reports every error as UNKNOWN.
        String text = Statuses.text(status);
        if (text.equals(Statuses.LEASE_NOT_FOUND.getDescription())) {
            return new LeaseNotFoundException();
        }
        if (mayHaveBeenApplied) return new OutcomeUnknownException(status, trailers);
        return text.equals(Statuses.COMPACTED.getDescription())
                ? new CompactedException(WatchResponse.getDefaultInstance())
                : new RequestFailedException(status, trailers);
    }

    /** Returns whether a failure is a normal part of an outage, a compaction or a restore. */
    public static boolean isTransient(RpcClient rpc, StatusRuntimeException failure) {
        return !rpc.isClosing()
                && !rpc.isMisconfigured(failure.getStatus())
                && (failure instanceof LeaseNotFoundException
                        || failure instanceof CompactedException
                        || failure instanceof HistoryChangedException
                        || failure.getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED
                        || rpc.isRetryable(failure.getStatus(), RetryPolicy.PERSISTENT));
    }
}
