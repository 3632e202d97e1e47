package io.quorate.engine.service.v3.service;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.api.http.http2.SendBatch;
import io.quorate.engine.service.v3.convert.GrpcStatuses;

import java.util.function.Supplier;

/**
 * How one request is answered with one message or one status.
 *
 * <p>Calls run on virtual threads of their own and wait there. The answer is sent from that thread
 * and never from the one that completes a future: sending may wait for a slow client, and the
 * thread that completes futures applies the log for all clients.
 */
public final class UnaryCalls {
    private UnaryCalls() {}

    public static <A> void respond(StreamObserver<A> observer, Supplier<A> work) {
        // Without a handler, answering a client that has gone would throw.
        ((ServerCallStreamObserver<A>) observer).setOnCancelHandler(() -> {});
        A response;
        try {
            response = work.get();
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
