package io.quorate.engine.service.v3.service;

import io.grpc.stub.ServerCallStreamObserver;
import io.quorate.api.common.FairYield;
import io.quorate.api.proto.RangeStreamResponse;
import io.quorate.engine.service.v3.convert.GrpcStatuses;
import io.quorate.engine.service.v3.response.ResponseStreamer;
import io.quorate.engine.state.RangeStream;

import org.jspecify.annotations.Nullable;

import java.util.function.BooleanSupplier;

/**
 * Streams a range in chunks, with backpressure. The next chunk is read only when the client is
 * ready, and cancellation stops the read. Only the last chunk has the {@code header}, {@code more}
 * and {@code count} fields.
 *
 * <p>Confined to the call's callbacks, which gRPC serializes.
 */
final class RangeStreamSender implements Runnable {
    private final ResponseStreamer streamer;
    private final ReadMetrics metrics;
    private final ServerCallStreamObserver<RangeStreamResponse> observer;
    private final BooleanSupplier isCancelled;

    /** Null before {@link #begin} and after the last chunk. */
    private @Nullable RangeStream chunks;

    private Runnable authorizationCheck = () -> {};

    RangeStreamSender(
            ResponseStreamer streamer,
            ReadMetrics metrics,
            ServerCallStreamObserver<RangeStreamResponse> observer,
            BooleanSupplier isCancelled) {
        this.streamer = streamer;
        this.metrics = metrics;
        this.observer = observer;
        this.isCancelled = isCancelled;
    }

    /**
     * Starts sending.
     *
     * @param check runs before each chunk, and throws if the client is no longer authorized
     */
    void begin(RangeStream range, Runnable check) {
        chunks = range;
        authorizationCheck = check;
        run();
    }

    /** Sends chunks while the client is ready. */
    @Override
    public void run() {
        var fairYield = new FairYield();
        try {
            while (chunks != null && observer.isReady() && !observer.isCancelled()) {
                sendChunk(chunks);
                fairYield.onResponseProgress(0);
            }
        } catch (RuntimeException failure) {
            chunks = null;
            observer.onError(GrpcStatuses.status(failure).asRuntimeException());
        }
    }

    private void sendChunk(RangeStream range) {
        authorizationCheck.run();
        metrics.timeChunk(() -> streamer.chunk(range.next(), isCancelled)).sendTo(observer);
        if (!range.hasNext()) {
            chunks = null;
            observer.onCompleted();
        }
    }
}
