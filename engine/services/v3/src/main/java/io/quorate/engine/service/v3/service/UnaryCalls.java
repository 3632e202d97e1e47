package io.quorate.engine.service.v3.service;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.api.http.http2.SendBatch;
import io.quorate.engine.service.v3.convert.GrpcStatuses;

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
        // Without a handler, responding to a cancelled call would throw.
        ((ServerCallStreamObserver<RespT>) observer).setOnCancelHandler(() -> {});
        RespT response;
        try {
            response = handler.get();
        } catch (RuntimeException failure) {
            observer.onError(GrpcStatuses.status(failure).asRuntimeException());
            return;
        }
        SendBatch.run(() -> {
            observer.onNext(response);
            observer.onCompleted();
        });
    }
}
