package io.quorate.engine.service.v3.service;

import io.grpc.stub.ServerCallStreamObserver;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.RangeStreamResponse;
import io.quorate.engine.service.v3.convert.GrpcStatuses;
import io.quorate.engine.service.v3.convert.Responses;
import io.quorate.engine.state.RangeStream;
import io.quorate.engine.state.model.RangeResult;

/**
 * Sends one range in pieces (KV-25 to KV-30). The next piece is read when the client has taken the
 * one before, so a slow client costs one piece of memory, and one that goes away ends the read.
 *
 * <p>Runs in the call's thread, which gRPC lets do one thing at a time.
 */
final class RangeStreamSender implements Runnable {
    private final Responses responses;
    private final ServerCallStreamObserver<RangeStreamResponse> observer;

    /** Null before the state may be read, and after the end. */
    private RangeStream chunks;

    private Runnable finalCheck = () -> {};

    RangeStreamSender(Responses responses, ServerCallStreamObserver<RangeStreamResponse> observer) {
        this.responses = responses;
        this.observer = observer;
    }

    /**
     * @param check before the end is told; throws when the client may not have what it was sent
     */
    void begin(RangeStream range, Runnable check) {
        chunks = range;
        finalCheck = check;
        run();
    }

    /** Sends while the client takes. */
    @Override
    public void run() {
        try {
            while (chunks != null && observer.isReady() && !observer.isCancelled()) {
                send(chunks.next());
            }
        } catch (RuntimeException failure) {
            chunks = null;
            observer.onError(GrpcStatuses.status(failure).asRuntimeException());
        }
    }

    private void send(RangeStream.Chunk chunk) {
        observer.onNext(
                RangeStreamResponse.newBuilder().setRangeResponse(toResponse(chunk)).build());
        if (chunk.last()) {
            finalCheck.run();
            chunks = null;
            observer.onCompleted();
        }
    }

    /** One piece of the answer; header, more and count come with the last alone (KV-27). */
    private RangeResponse toResponse(RangeStream.Chunk chunk) {
        RangeResult part = chunk.result();
        return chunk.last() ? responses.range(part) : Responses.keys(part).build();
    }
}
