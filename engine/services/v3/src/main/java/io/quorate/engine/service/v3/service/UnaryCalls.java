package io.quorate.engine.service.v3.service;

import io.grpc.Context;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.api.http.http2.SendBatch;
import io.quorate.engine.service.v3.convert.GrpcStatuses;
import io.quorate.engine.service.v3.response.StreamedResponse;

import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Completes a unary call with a response or an error status.
 *
 * <p>Each call runs and blocks on its own virtual thread. The response is sent from that thread,
 * never from the thread that completes a future: sending may block on a slow client, and futures
 * are completed by the apply thread, which all clients depend on.
 */
public final class UnaryCalls {
    private UnaryCalls() {}

    public static <RespT> void respond(StreamObserver<RespT> observer, Supplier<RespT> handler) {
        respondOrStream(observer, handler);
    }

    /**
     * Like {@link #respond}, for a service that went through {@link StreamedResponse#allowIn}.
     *
     * @param handler returns the method's response message or a {@link StreamedResponse}
     */
    public static void respondOrStream(StreamObserver<?> observer, Supplier<?> handler) {
        ServerCallStreamObserver<Object> call = untyped(observer);
        // Without a handler, responding to a cancelled call would throw.
        call.setOnCancelHandler(() -> {});
        Object response;
        try {
            response = handler.get();
        } catch (RuntimeException failure) {
            call.onError(GrpcStatuses.status(failure).asRuntimeException());
            return;
        }
        if (response instanceof StreamedResponse streamed) {
            stream(call, streamed);
            return;
        }
        SendBatch.run(() -> {
            call.onNext(response);
            call.onCompleted();
        });
    }

    private static void stream(ServerCallStreamObserver<Object> call, StreamedResponse response) {
        // A transport may read the response after onNext has returned, or not at all.
        call.setOnCancelHandler(response::close);
        call.setOnCloseHandler(response::close);
        try {
            call.onNext(response);
        } catch (RuntimeException failure) {
            response.close();
            call.onError(GrpcStatuses.status(failure).asRuntimeException());
            return;
        }
        call.onCompleted();
    }

    /** Returns an observer that also accepts a {@link StreamedResponse}. */
    @SuppressWarnings("unchecked") // only the marshaller depends on the type of a response
    static ServerCallStreamObserver<Object> untyped(StreamObserver<?> observer) {
        return (ServerCallStreamObserver<Object>) observer;
    }

    /**
     * Returns a check for whether the client has cancelled the call. The gRPC context reflects a
     * cancellation immediately, whereas with some servers the observer reflects it only once the
     * call's thread is idle.
     */
    public static BooleanSupplier cancellationCheck(StreamObserver<?> observer) {
        Context context = Context.current();
        ServerCallStreamObserver<?> call = (ServerCallStreamObserver<?>) observer;
        return () -> context.isCancelled() || call.isCancelled();
    }
}
