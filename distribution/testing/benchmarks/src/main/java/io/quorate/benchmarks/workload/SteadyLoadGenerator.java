package io.quorate.benchmarks.workload;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;

import io.grpc.MethodDescriptor;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.benchmarks.client.GrpcConnections;
import io.quorate.benchmarks.client.LoadProfile;
import io.quorate.benchmarks.client.Rpcs;
import io.quorate.benchmarks.client.StreamingCall;
import io.quorate.benchmarks.report.LatencyTimeline;
import io.quorate.benchmarks.timing.OpenLoopSchedule;
import io.quorate.benchmarks.timing.Sleep;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * Generates a production-like load on all members: puts at a fixed rate, one linearizable read
 * between each two puts, and watches that partition the key space.
 *
 * <p>The loop is open: request latency is measured from the scheduled time, and event latency from
 * the scheduled time of the put. A failed request is retried on the next member, and its latency
 * includes the retries.
 */
public final class SteadyLoadGenerator implements AutoCloseable {
    private static final int WATCHES = 100;
    private static final int MAX_IN_FLIGHT = 2_000;
    private static final int DRAIN_TIMEOUT_SECONDS = 60;
    private static final Executor RETRY_EXECUTOR =
            CompletableFuture.delayedExecutor(5, TimeUnit.MILLISECONDS);

    public final LatencyTimeline putLatencies;
    public final LatencyTimeline readLatencies;
    public final LatencyTimeline eventLatencies;

    private final LoadProfile profile;
    private final List<Integer> ports;
    private final AtomicReferenceArray<GrpcConnections> connectionsByMember;
    private final Semaphore inFlightPermits = new Semaphore(MAX_IN_FLIGHT);
    private final AtomicLong retryCount = new AtomicLong();
    private final Thread sender;
    private volatile boolean stopping;
    private volatile boolean closed;

    /**
     * Starts generating load.
     *
     * @param startNanos the origin of the timelines, from {@link System#nanoTime()}
     */
    public SteadyLoadGenerator(LoadProfile profile, List<Integer> ports, long startNanos)
            throws IOException {
        this.profile = profile;
        this.ports = ports;
        putLatencies = new LatencyTimeline(startNanos);
        readLatencies = new LatencyTimeline(startNanos);
        eventLatencies = new LatencyTimeline(startNanos);
        connectionsByMember = new AtomicReferenceArray<>(ports.size());
        for (int member = 0; member < ports.size(); member++) connect(member);
        sender = Thread.ofPlatform().daemon().name("open-loop").start(this::runOpenLoop);
    }

    /** Connects or reconnects to a member and creates its share of the watches. */
    public void connect(int member) throws IOException {
        GrpcConnections connection = new GrpcConnections(ports.get(member), 1);
        StreamingCall stream =
                new StreamingCall(
                        connection.channelFor(0),
                        GrpcConnections.bidiStreamingMethod(
                                WatchGrpc.getWatchMethod().getFullMethodName()),
                        this::onWatchResponse,
                        new CompletableFuture<>());
        for (long watch = member; watch < WATCHES; watch += ports.size()) {
            WatchCreateRequest.Builder range =
                    WatchCreateRequest.newBuilder()
                            .setKey(profile.key(watch * profile.keys() / WATCHES))
                            .setRangeEnd(profile.key((watch + 1) * profile.keys() / WATCHES));
            stream.send(WatchRequest.newBuilder().setCreateRequest(range).build().toByteArray());
        }
        GrpcConnections previous = connectionsByMember.getAndSet(member, connection);
        if (previous != null) previous.close();
    }

    private void runOpenLoop() {
        OpenLoopSchedule schedule = new OpenLoopSchedule(2.0 * profile.rate(), System.nanoTime());
        SplittableRandom random = new SplittableRandom(1);
        for (long sequence = 0; !stopping; sequence++) {
            long dueNanos = schedule.dueNanos(sequence);
            ByteString key = profile.key(random.nextInt(profile.keys()));
            PendingRequest next =
                    sequence % 2 == 0
                            ? new PendingRequest(
                                    Rpcs.PUT, putRequest(key, dueNanos), dueNanos, putLatencies)
                            : new PendingRequest(
                                    Rpcs.RANGE,
                                    RangeRequest.newBuilder().setKey(key).build().toByteArray(),
                                    dueNanos,
                                    readLatencies);
            Sleep.until(dueNanos);
            inFlightPermits.acquireUninterruptibly();
            send(next, random.nextInt(ports.size()));
        }
    }

    private record PendingRequest(
            MethodDescriptor<byte[], byte[]> method,
            byte[] request,
            long dueNanos,
            LatencyTimeline timeline) {}

    /** Returns a put whose value starts with its scheduled time. */
    private byte[] putRequest(ByteString key, long dueNanos) {
        byte[] value = new byte[Math.max(Long.BYTES, profile.valueBytes())];
        new SplittableRandom(dueNanos).nextBytes(value);
        ByteBuffer.wrap(value).putLong(dueNanos);
        return PutRequest.newBuilder()
                .setKey(key)
                .setValue(ByteString.copyFrom(value))
                .build()
                .toByteArray();
    }

    private void send(PendingRequest pending, int member) {
        Rpcs.callAsync(
                        connectionsByMember.get(member).channelFor(0),
                        pending.method,
                        pending.request)
                .whenComplete((response, failure) -> {
                    if (failure == null) {
                        pending.timeline.record(pending.dueNanos, System.nanoTime());
                        inFlightPermits.release();
                    } else if (!closed) {
                        retryCount.incrementAndGet();
                        RETRY_EXECUTOR.execute(() -> send(pending, (member + 1) % ports.size()));
                    }
                });
    }

    private void onWatchResponse(byte[] response) {
        long now = System.nanoTime();
        try {
            for (Event event : WatchResponse.parseFrom(response).getEventsList()) {
                eventLatencies.record(
                        event.getKv().getValue().asReadOnlyByteBuffer().getLong(), now);
            }
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns the number of retries. */
    public long retryCount() {
        return retryCount.get();
    }

    /** Stops sending and waits for the requests in flight. */
    public void stop() throws IOException {
        stopping = true;
        try {
            sender.join(TimeUnit.SECONDS.toMillis(DRAIN_TIMEOUT_SECONDS));
            if (!inFlightPermits.tryAcquire(
                    MAX_IN_FLIGHT, DRAIN_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                throw new IOException(
                        "requests are still in flight after " + DRAIN_TIMEOUT_SECONDS + " s");
            }
        } catch (InterruptedException e) {
            throw new IOException(e);
        }
    }

    @Override
    public void close() {
        stopping = true;
        closed = true;
        for (int member = 0; member < connectionsByMember.length(); member++) {
            connectionsByMember.get(member).close();
        }
    }
}
