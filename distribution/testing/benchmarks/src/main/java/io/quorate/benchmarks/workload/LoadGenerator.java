package io.quorate.benchmarks.workload;

import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.quorate.benchmarks.client.GrpcConnections;
import io.quorate.benchmarks.client.LoadProfile;
import io.quorate.benchmarks.timing.LatencyHistogram;
import io.quorate.benchmarks.timing.OpenLoopSchedule;
import io.quorate.benchmarks.timing.Sleep;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Generates unary RPCs from clients that each have at most one request in flight. Requests that
 * complete in the measurement window are recorded. Requests rejected with "too many requests" are
 * counted separately, and the client continues after a short delay.
 *
 * <p>In a closed loop, a client sends its next request from the response callback, so the
 * connections' readers are the only client threads. A stalled server then receives fewer requests,
 * which hides latency (coordinated omission); {@link
 * LatencyHistogram#correctedForCoordinatedOmission} compensates for that.
 *
 * <p>In an open loop, requests are scheduled at a fixed rate regardless of the server. A request
 * waits if no client is idle, and its latency is measured from its scheduled time. Requests still
 * waiting at the end are recorded with the time they have waited.
 */
public final class LoadGenerator {
    private static final int DRAIN_TIMEOUT_SECONDS = 60;

    /** Returned by a member whose applied index lags too far behind its commit index. */
    private static final String TOO_MANY_REQUESTS = "etcdserver: too many requests";

    private static final Executor RETRY_EXECUTOR =
            CompletableFuture.delayedExecutor(10, TimeUnit.MILLISECONDS);

    private final MethodDescriptor<byte[], byte[]> method;
    private final List<byte[]> requests;
    private final double rate;
    private final CompletableFuture<Void> failed = new CompletableFuture<>();
    private final CompletableFuture<Void> drained = new CompletableFuture<>();
    private final AtomicInteger inFlight = new AtomicInteger();
    private final AtomicLong rejectedCount = new AtomicLong();

    /** Idle clients of an open loop. Its monitor also guards the backlog. */
    private final Deque<Client> idleClients = new ArrayDeque<>();

    private final Deque<Long> backlog = new ArrayDeque<>();

    /**
     * One histogram per connection, whose callbacks run sequentially on its reader thread. One per
     * client would take 60 MB for 1,000 clients and slow down garbage collection in the load
     * generator. Each is guarded by itself.
     */
    private final Map<Channel, LatencyHistogram> latenciesByChannel = new IdentityHashMap<>();

    private volatile Phase phase = Phase.WARM_UP;

    private enum Phase {
        WARM_UP,
        MEASURE,
        STOP
    }

    /** Starts generating load in the warm-up phase. */
    public LoadGenerator(Workload workload, LoadProfile profile, GrpcConnections connections) {
        method = workload.method();
        requests = workload.requests(profile);
        rate = profile.rate();
        List<Client> clients = new ArrayList<>();
        for (int i = 0; i < profile.clients(); i++) {
            clients.add(new Client(i, connections.channelFor(i)));
        }
        if (rate == 0) {
            inFlight.set(clients.size());
            clients.forEach(client -> client.send(System.nanoTime()));
        } else {
            idleClients.addAll(clients);
            Thread.ofPlatform().daemon().name("open-loop").start(this::runOpenLoop);
        }
    }

    private void runOpenLoop() {
        OpenLoopSchedule schedule = new OpenLoopSchedule(rate, System.nanoTime());
        // Count the scheduler as in flight, so that drain() does not return before it has stopped.
        inFlight.incrementAndGet();
        for (long sequence = 0; phase != Phase.STOP; sequence++) {
            long dueNanos = schedule.dueNanos(sequence);
            Sleep.until(dueNanos);
            Client client;
            synchronized (idleClients) {
                client = idleClients.poll();
                if (client == null) backlog.add(dueNanos);
                else inFlight.incrementAndGet();
            }
            if (client != null) client.send(dueNanos);
        }
        decrementInFlight();
    }

    /**
     * Lets the load run for the given time.
     *
     * @throws IOException as soon as a request fails
     */
    public void runFor(Duration duration) throws IOException {
        try {
            failed.get(duration.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException expected) {
            // The time elapsed without a failure.
        } catch (ExecutionException | InterruptedException e) {
            throw new IOException("a request failed: " + e.getMessage(), e);
        }
    }

    /** Starts the measurement window. */
    public void startMeasuring() {
        phase = Phase.MEASURE;
    }

    /** Ends the measurement window, stops sending, and returns the recorded latencies. */
    public LatencyHistogram stopMeasuring() {
        phase = Phase.STOP;
        long now = System.nanoTime();
        LatencyHistogram merged = new LatencyHistogram();
        for (LatencyHistogram latencies : latenciesByChannel.values()) {
            synchronized (latencies) {
                merged.add(latencies);
            }
        }
        synchronized (idleClients) {
            for (long dueNanos : backlog) merged.record(Math.max(0, now - dueNanos));
        }
        return merged;
    }

    /** Returns the number of requests that the server rejected in the measurement window. */
    public long rejectedCount() {
        return rejectedCount.get();
    }

    /** Waits until no request is in flight. Call it after {@link #stopMeasuring()}. */
    public void drain() {
        drained.orTimeout(DRAIN_TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
    }

    private void decrementInFlight() {
        if (inFlight.decrementAndGet() == 0) drained.complete(null);
    }

    private final class Client implements StreamObserver<byte[]> {
        private final Channel channel;
        private final SplittableRandom random;
        private final LatencyHistogram latencies;
        private long dueNanos;

        Client(int index, Channel channel) {
            this.channel = channel;
            random = new SplittableRandom(index);
            latencies = latenciesByChannel.computeIfAbsent(channel, _ -> new LatencyHistogram());
        }

        void send(long dueNanos) {
            this.dueNanos = dueNanos;
            byte[] request = requests.get(random.nextInt(requests.size()));
            ClientCalls.asyncUnaryCall(
                    channel.newCall(method, GrpcConnections.ON_READER_THREAD), request, this);
        }

        @Override
        public void onNext(byte[] response) {}

        @Override
        public void onError(Throwable cause) {
            if (TOO_MANY_REQUESTS.equals(Status.fromThrowable(cause).getDescription())) {
                if (phase == Phase.MEASURE) rejectedCount.incrementAndGet();
                RETRY_EXECUTOR.execute(this::sendNextOrStop);
                return;
            }
            failed.completeExceptionally(cause);
            drained.completeExceptionally(cause);
        }

        @Override
        public void onCompleted() {
            if (phase == Phase.MEASURE) {
                synchronized (latencies) {
                    latencies.record(Math.max(0, System.nanoTime() - dueNanos));
                }
            }
            sendNextOrStop();
        }

        private void sendNextOrStop() {
            if (phase == Phase.STOP) decrementInFlight();
            else if (rate == 0) send(System.nanoTime());
            else sendBacklogOrIdle();
        }

        private void sendBacklogOrIdle() {
            Long dueNanos;
            synchronized (idleClients) {
                dueNanos = backlog.poll();
                if (dueNanos == null) idleClients.add(this);
            }
            if (dueNanos == null) decrementInFlight();
            else send(dueNanos);
        }
    }
}
