package io.quorate.engine.service.v3.service;

import java.util.function.Consumer;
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

    /** Responds with a generated message. */
    public static <RespT> void respond(StreamObserver<RespT> observer, Supplier<RespT> handler) {
        complete(observer, handler, observer::onNext);
    }

    /** Like {@link #respond}, for a service that went through {@link StreamedResponse#allowIn}. */
    public static void stream(StreamObserver<?> observer, Supplier<StreamedResponse> handler) {
        complete(observer, handler, response -> send(observer, response));
    }

    private static <T> void complete(
            StreamObserver<?> observer, Supplier<T> handler, Consumer<T> send) {
        // Without a handler, responding to a cancelled call would throw.
        ((ServerCallStreamObserver<?>) observer).setOnCancelHandler(() -> {});
        try {
            T response = handler.get();
            SendBatch.run(() -> {
                send.accept(response);
                observer.onCompleted();
            });
        } catch (RuntimeException failure) {
            observer.onError(GrpcStatuses.status(failure).asRuntimeException());
        }
    }

    /** Sends a response in place of the method's message, and closes it. */
    @SuppressWarnings("unchecked") // only the marshaller depends on the type of a response
    static void send(StreamObserver<?> observer, StreamedResponse response) {
        try (response) {
            ((StreamObserver<Object>) observer).onNext(response);
        }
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
