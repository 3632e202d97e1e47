package io.quorate.engine.service.v3.rpc;

import io.grpc.stub.ServerCallStreamObserver;
import io.quorate.api.http.http2.SendBatch;
import io.quorate.engine.service.v3.convert.GrpcStatuses;
import io.quorate.engine.service.v3.response.StreamedResponse;

/**
 * Completes a unary call with its response.
 *
 * <p>Each call runs and blocks on its own virtual thread. The response is sent from that thread,
 * never from the thread that completes a future: sending may block on a slow client, and futures
 * are completed by the apply thread, which all clients depend on.
 */
final class UnaryResponses {
    private UnaryResponses() {}

    /** Sends the method's response message or a {@link StreamedResponse}, and closes the call. */
    @SuppressWarnings("unchecked") // only the marshaller depends on the type of a response
    static void send(ServerCallStreamObserver<?> observer, Object response) {
        var call = (ServerCallStreamObserver<Object>) observer;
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
}
