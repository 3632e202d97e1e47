package io.quorate.benchmarks.workload;

import static java.util.Objects.requireNonNull;

import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.quorate.benchmarks.client.ChannelPool;
import io.quorate.benchmarks.client.GrpcConnections;
import io.quorate.benchmarks.client.LoadProfile;
import io.quorate.benchmarks.timing.Histogram;
import io.quorate.benchmarks.timing.OpenLoopSchedule;
import io.quorate.benchmarks.timing.Sleep;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Generates unary RPCs from clients that each have at most one request in flight. Requests that
 * complete in the measurement window are recorded. Requests rejected with "too many requests" are
 * counted separately, and the client continues after a short delay.
 *
 * <p>In a closed loop, a client sends its next request from the response callback, so the
 * connections' readers are the only client threads. A stalled server then receives fewer requests,
 * which hides latency (coordinated omission); {@link Histogram#correctedForCoordinatedOmission}
 * compensates for that.
 *
 * <p>In an open loop, requests are scheduled at a fixed rate regardless of the server. A request
 * waits if no client is idle, and its latency is measured from its scheduled time. Requests still
 * waiting at the end are recorded with the time they have waited. The "service time" series is
 * measured from the actual send time, as a closed loop would report it.
 */
public final class UnaryLoadGenerator implements LoadGenerator {
    private static final int DRAIN_TIMEOUT_SECONDS = 60;

    /** Returned by a member whose applied index lags too far behind its commit index. */
    private static final String TOO_MANY_REQUESTS = "etcdserver: too many requests";

    private static final Executor RETRY_EXECUTOR =
            CompletableFuture.delayedExecutor(10, TimeUnit.MILLISECONDS);

    private final Workload workload;
    private final String operation;
    private final long requestLimit;
    private final double rate;
    private final List<Client> clients = new ArrayList<>();
    private final List<ConnectionStats> connectionStats = new ArrayList<>();
    private final CompletableFuture<Void> failed = new CompletableFuture<>();
    private final CompletableFuture<Void> drained = new CompletableFuture<>();
    private final AtomicInteger inFlight = new AtomicInteger();
    private final AtomicLong measuredCount = new AtomicLong();
    private final AtomicLong rejectedCount = new AtomicLong();
    private final AtomicLong lastResponseNanos = new AtomicLong();
    private final CompletableFuture<Void> limitReached = new CompletableFuture<>();

    /** Idle clients of an open loop. Its monitor also guards the backlog. */
    private final Deque<Client> idleClients = new ArrayDeque<>();

    private final Deque<Long> backlog = new ArrayDeque<>();

    private volatile Phase phase = Phase.WARM_UP;
    private long trailingGapNanos;

    private enum Phase {
        WARM_UP,
        MEASURE,
        STOP
    }

    /**
     * Starts generating load in the warm-up phase.
     *
     * @param operation the operation name in the report
     * @param requestLimit the number of measured requests after which the load is finished, or 0
     *     for no limit
     */
    public UnaryLoadGenerator(
            Workload workload,
            String operation,
            LoadProfile profile,
            ChannelPool channels,
            long requestLimit) {
        this.workload = workload;
        this.operation = operation;
        this.requestLimit = requestLimit;
        this.rate = profile.rate();
        workload.start(channels, failed);
        Map<Channel, ConnectionStats> statsByChannel = new IdentityHashMap<>();
        for (int i = 0; i < profile.clients(); i++) {
            Channel channel = channels.channelFor(i);
            ConnectionStats stats =
                    statsByChannel.computeIfAbsent(
                            channel, unused -> new ConnectionStats(rate > 0));
            clients.add(new Client(channel, workload.newRequestSource(i), stats));
        }
        connectionStats.addAll(statsByChannel.values());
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

    @Override
    public void startMeasuring() {
        lastResponseNanos.set(System.nanoTime());
        workload.setMeasuring(true);
        phase = Phase.MEASURE;
    }

    @Override
    public Histogram stopMeasuring() {
        phase = Phase.STOP;
        long now = System.nanoTime();
        trailingGapNanos = now - lastResponseNanos.get();
        workload.setMeasuring(false);
        Histogram merged = new Histogram();
        for (ConnectionStats stats : connectionStats) {
            synchronized (stats) {
                merged.add(stats.latencies);
            }
        }
        synchronized (idleClients) {
            for (long dueNanos : backlog) merged.record(Math.max(0, now - dueNanos));
        }
        return merged;
    }

    @Override
    public Map<String, Histogram> additionalLatencies() {
        Map<String, Histogram> details = new LinkedHashMap<>(workload.additionalLatencies());
        if (rate > 0) {
            Histogram serviceTimes = new Histogram();
            for (ConnectionStats stats : connectionStats) {
                synchronized (stats) {
                    serviceTimes.add(requireNonNull(stats.serviceTimes));
                }
            }
            details.put(operation + ", service time", serviceTimes);
        }
        return details;
    }

    /**
     * Returns the longest interval in the measurement window without any response. Call it after
     * {@link #stopMeasuring()}.
     */
    public long longestGapNanos() {
        long longest = trailingGapNanos;
        for (ConnectionStats stats : connectionStats) {
            synchronized (stats) {
                longest = Math.max(longest, stats.longestGapNanos);
            }
        }
        return longest;
    }

    @Override
    public long rejectedCount() {
        return rejectedCount.get();
    }

    @Override
    public CompletableFuture<Void> failed() {
        return failed;
    }

    @Override
    public CompletableFuture<Void> finished() {
        return limitReached;
    }

    @Override
    public int closedLoopClients() {
        return rate == 0 ? clients.size() : 0;
    }

    @Override
    public void drain() {
        drained.orTimeout(DRAIN_TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
    }

    private void decrementInFlight() {
        if (inFlight.decrementAndGet() == 0) drained.complete(null);
    }

    /**
     * Latencies of all clients of one connection, whose callbacks run sequentially on its reader
     * thread. One instance per client would take 60 MB for 1,000 clients and slow down garbage
     * collection in the load generator.
     */
    private static final class ConnectionStats {
        private final Histogram latencies = new Histogram();
        private final @Nullable Histogram serviceTimes; // null in a closed loop
        private long longestGapNanos;

        ConnectionStats(boolean openLoop) {
            serviceTimes = openLoop ? new Histogram() : null;
        }
    }

    private final class Client implements StreamObserver<byte[]> {
        private final Channel channel;
        private final Workload.RequestSource source;
        private final ConnectionStats stats;
        private long dueNanos;
        private long sentNanos;

        Client(Channel channel, Workload.RequestSource source, ConnectionStats stats) {
            this.channel = channel;
            this.source = source;
            this.stats = stats;
        }

        void send(long dueNanos) {
            this.dueNanos = dueNanos;
            byte[] request = source.next();
            sentNanos = System.nanoTime();
            ClientCalls.asyncUnaryCall(
                    channel.newCall(source.method(), GrpcConnections.ON_READER_THREAD),
                    request,
                    this);
        }

        @Override
        public void onNext(byte[] response) {
            source.onResponse(response);
        }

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
            if (phase == Phase.MEASURE) recordLatency(System.nanoTime());
            sendNextOrStop();
        }

        private void sendNextOrStop() {
            if (phase == Phase.STOP) decrementInFlight();
            else if (rate == 0) send(System.nanoTime());
            else sendBacklogOrIdle();
        }

        private void recordLatency(long now) {
            long gap = now - lastResponseNanos.getAndSet(now);
            synchronized (stats) {
                stats.longestGapNanos = Math.max(stats.longestGapNanos, gap);
                if (rate == 0) {
                    stats.latencies.record(now - sentNanos);
                } else {
                    stats.latencies.record(Math.max(0, now - dueNanos));
                    requireNonNull(stats.serviceTimes).record(now - sentNanos);
                }
            }
            if (measuredCount.incrementAndGet() == requestLimit) limitReached.complete(null);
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
