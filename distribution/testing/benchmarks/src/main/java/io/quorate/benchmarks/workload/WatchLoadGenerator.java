package io.quorate.benchmarks.workload;

import com.google.protobuf.ByteString;

import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchRequest;
import io.quorate.benchmarks.client.GrpcConnections;
import io.quorate.benchmarks.client.StreamingCall;
import io.quorate.benchmarks.timing.Histogram;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Measures watch fan-out on one or more keys. Each key gets its next put once all of its watchers
 * have received the previous event.
 *
 * <p>Latency is measured from sending the put to each event, so the maximum and the high quantiles
 * show the fan-out time. Throughput counts events.
 */
public final class WatchLoadGenerator implements LoadGenerator {
    private static final int CREATE_TIMEOUT_SECONDS = 60;

    private static final MethodDescriptor<byte[], byte[]> WATCH_METHOD =
            GrpcConnections.bidiStreamingMethod(WatchGrpc.getWatchMethod().getFullMethodName());

    private final MethodDescriptor<byte[], byte[]> putMethod =
            GrpcConnections.unaryMethod(KVGrpc.getPutMethod().getFullMethodName());
    private final CompletableFuture<Void> failed = new CompletableFuture<>();
    private final List<Histogram> latencies = new ArrayList<>();
    private final AtomicLong canceledStreams = new AtomicLong();

    /** Counts the keys whose watches have not all been created yet. */
    private final CountDownLatch creationLatch;

    private volatile boolean measuring;
    private volatile boolean stopped;

    /** Starts watchers on a single key, spread over all connections. */
    public WatchLoadGenerator(int watchers, int valueBytes, GrpcConnections connections)
            throws IOException {
        this(watchers, 1, valueBytes, connections);
    }

    /**
     * Starts watchers on several keys.
     *
     * @param keys the number of keys; watchers are spread evenly, and each key has its own streams
     */
    public WatchLoadGenerator(int watchers, int keys, int valueBytes, GrpcConnections connections)
            throws IOException {
        creationLatch = new CountDownLatch(keys);
        for (int i = 0; i < connections.size(); i++) {
            latencies.add(new Histogram());
        }
        List<WatchedKey> watchedKeys = new ArrayList<>();
        for (int i = 0; i < keys; i++) {
            watchedKeys.add(new WatchedKey(i, watchers / keys, valueBytes, connections));
        }
        awaitCreated();
        watchedKeys.forEach(WatchedKey::startRound);
    }

    private void awaitCreated() throws IOException {
        try {
            if (!creationLatch.await(CREATE_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                throw new IOException(
                        "timed out creating the watches of " + creationLatch.getCount() + " keys");
            }
        } catch (InterruptedException e) {
            throw new IOException(e);
        }
    }

    /** A key and its watchers. A round consists of one put and one event per watcher. */
    private final class WatchedKey {
        private final List<WatchStream> streams = new ArrayList<>();
        private final Channel putChannel;
        private final byte[] putRequest;
        private volatile CompletableFuture<Void> putResult =
                CompletableFuture.completedFuture(null);
        private volatile long sentNanos;

        /**
         * Streams that still await events in this round or, initially, the creation of their
         * watches.
         */
        private int pendingStreams;

        WatchedKey(int index, int watchers, int valueBytes, GrpcConnections connections) {
            ByteString key = ByteString.copyFromUtf8("watched" + index);
            this.putChannel = connections.channelFor(index);
            this.putRequest =
                    PutRequest.newBuilder()
                            .setKey(key)
                            .setValue(ByteString.copyFrom(new byte[valueBytes]))
                            .build()
                            .toByteArray();
            byte[] createRequest =
                    WatchRequest.newBuilder()
                            .setCreateRequest(WatchCreateRequest.newBuilder().setKey(key))
                            .build()
                            .toByteArray();
            this.pendingStreams = Math.min(watchers, connections.size());
            for (int i = 0; i < pendingStreams; i++) {
                int streamWatchers = (watchers - i + pendingStreams - 1) / pendingStreams;
                streams.add(
                        new WatchStream(
                                this,
                                createRequest,
                                streamWatchers,
                                connections.channelFor(i),
                                latencies.get(i)));
            }
            List.copyOf(streams).forEach(WatchStream::open);
        }

        synchronized void startRound() {
            pendingStreams = streams.size();
            streams.forEach(stream -> stream.pendingEvents.set(stream.watchers));
            CompletableFuture<Void> result = new CompletableFuture<>();
            result.exceptionally(this::onPutFailed);
            putResult = result;
            sentNanos = System.nanoTime();
            ClientCalls.asyncUnaryCall(
                    putChannel.newCall(putMethod, GrpcConnections.ON_READER_THREAD),
                    putRequest,
                    new PutObserver(result));
        }

        private Void onPutFailed(Throwable cause) {
            failed.completeExceptionally(cause);
            return null;
        }

        synchronized void onStreamDone() {
            pendingStreams--;
            if (pendingStreams > 0) return;
            if (creationLatch.getCount() > 0) {
                creationLatch.countDown();
            } else {
                startRound();
            }
        }

        /**
         * Reopens a stream that the server canceled. Its watches start after this round's put, so
         * the round waits for their creation instead of their events.
         */
        synchronized void reopen(WatchStream stream) {
            if (stream.pendingEvents.getAndSet(1) == 0) pendingStreams++;
            putResult.thenRun(stream::open);
        }
    }

    /** Completes a future with the outcome of a put. */
    private record PutObserver(CompletableFuture<Void> result) implements StreamObserver<byte[]> {
        @Override
        public void onNext(byte[] value) {}

        @Override
        public void onError(Throwable cause) {
            result.completeExceptionally(cause);
        }

        @Override
        public void onCompleted() {
            result.complete(null);
        }
    }

    /** The watchers of one key that share a stream. */
    private final class WatchStream {
        private final WatchedKey key;
        private final byte[] createRequest;
        private final int watchers;
        private final Channel channel;
        private final Histogram histogram;

        /** Events still expected in this round. */
        private final AtomicInteger pendingEvents = new AtomicInteger(1);

        /** Watches not created yet. Confined to the connection's reader thread. */
        private int pendingCreates;

        WatchStream(
                WatchedKey key,
                byte[] createRequest,
                int watchers,
                Channel channel,
                Histogram histogram) {
            this.key = key;
            this.createRequest = createRequest;
            this.watchers = watchers;
            this.channel = channel;
            this.histogram = histogram;
        }

        void open() {
            pendingCreates = watchers;
            CompletableFuture<Void> closed = new CompletableFuture<>();
            closed.exceptionally(this::onStreamClosed);
            StreamingCall call =
                    new StreamingCall(channel, WATCH_METHOD, response -> onResponse(), closed);
            for (int i = 0; i < watchers; i++) call.send(createRequest);
        }

        /** Handles a response: first the creation acknowledgements, then one event per response. */
        private void onResponse() {
            if (pendingCreates > 0) {
                pendingCreates--;
                if (pendingCreates > 0) return;
                pendingEvents.set(0);
                key.onStreamDone();
                return;
            }
            if (measuring) {
                synchronized (histogram) {
                    histogram.record(System.nanoTime() - key.sentNanos);
                }
            }
            if (pendingEvents.decrementAndGet() == 0) key.onStreamDone();
        }

        private Void onStreamClosed(Throwable cause) {
            if (Status.fromThrowable(cause).getCode() != Status.Code.CANCELLED) {
                failed.completeExceptionally(cause);
            } else if (!stopped) {
                if (measuring) canceledStreams.incrementAndGet();
                key.reopen(this);
            }
            return null;
        }
    }

    /**
     * Returns the number of streams that the server canceled, as etcd's proxy does when it is
     * overloaded.
     */
    @Override
    public long rejectedCount() {
        return canceledStreams.get();
    }

    @Override
    public void startMeasuring() {
        measuring = true;
    }

    @Override
    public Histogram stopMeasuring() {
        measuring = false;
        stopped = true;
        Histogram merged = new Histogram();
        for (Histogram histogram : latencies) {
            synchronized (histogram) {
                merged.add(histogram);
            }
        }
        return merged;
    }

    @Override
    public CompletableFuture<Void> failed() {
        return failed;
    }
}
