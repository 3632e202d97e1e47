package io.quorate.benchmarks.client;

import io.grpc.stub.StreamObserver;

import java.util.concurrent.CompletableFuture;

/**
 * A stream observer that ignores responses and reports only errors.
 *
 * @param failed completed exceptionally with the error
 */
record ErrorObserver(CompletableFuture<Void> failed) implements StreamObserver<byte[]> {
    @Override
    public void onNext(byte[] response) {}

    @Override
    public void onError(Throwable cause) {
        failed.completeExceptionally(cause);
    }

    @Override
    public void onCompleted() {}
}
