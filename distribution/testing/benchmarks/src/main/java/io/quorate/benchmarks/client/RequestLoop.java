package io.quorate.benchmarks.client;

import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.quorate.benchmarks.timing.Histogram;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;

/** Sends a fixed number of requests in index order, with a fixed number in flight. */
public final class RequestLoop {
    private final ChannelPool channels;
    private final MethodDescriptor<byte[], byte[]> method;
    private final long requestCount;
    private final int clientCount;
    private final LongFunction<byte[]> requestFactory;
    private final AtomicLong nextIndex = new AtomicLong();

    public RequestLoop(
            ChannelPool channels,
            MethodDescriptor<byte[], byte[]> method,
            long requestCount,
            int clientCount,
            LongFunction<byte[]> requestFactory) {
        this.channels = channels;
        this.method = method;
        this.requestCount = requestCount;
        this.clientCount = clientCount;
        this.requestFactory = requestFactory;
    }

    /**
     * Sends all requests, blocks until they complete, and returns their latencies in nanoseconds.
     */
    public Histogram run() {
        Client[] clients = new Client[clientCount];
        for (int i = 0; i < clientCount; i++) clients[i] = new Client(channels.channelFor(i));
        for (Client client : clients) client.sendNext();
        Histogram latencies = new Histogram();
        for (Client client : clients) latencies.add(client.completion.join());
        return latencies;
    }

    private final class Client implements StreamObserver<byte[]> {
        private final Channel channel;
        private final Histogram latencies = new Histogram();
        private final CompletableFuture<Histogram> completion = new CompletableFuture<>();
        private long sentNanos;

        Client(Channel channel) {
            this.channel = channel;
        }

        void sendNext() {
            long requestIndex = nextIndex.getAndIncrement();
            if (requestIndex >= requestCount) {
                completion.complete(latencies);
                return;
            }
            byte[] message = requestFactory.apply(requestIndex);
            sentNanos = System.nanoTime();
            ClientCalls.asyncUnaryCall(
                    channel.newCall(method, GrpcConnections.ON_READER_THREAD), message, this);
        }

        @Override
        public void onNext(byte[] response) {}

        @Override
        public void onError(Throwable cause) {
            completion.completeExceptionally(cause);
        }

        @Override
        public void onCompleted() {
            latencies.record(System.nanoTime() - sentNanos);
            sendNext();
        }
    }
}
