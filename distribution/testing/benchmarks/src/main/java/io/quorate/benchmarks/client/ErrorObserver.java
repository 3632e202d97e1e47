package io.quorate.benchmarks.client;

import io.grpc.stub.StreamObserver;

import java.util.concurrent.CompletableFuture;

/**
 * For calls of which only a failure matters.
 *
 * @param failed completed with it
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
