package io.quorate.benchmarks.workload;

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
 * Clients with one call under way each. Calls that end in the measured window count; those that the
 * server refuses because it has too many are counted apart, and their clients go on a little later.
 *
 * <p>In a closed loop a client sends the next call from the answer's callback, so the only client
 * threads are the connections' readers. A server that stalls is then asked less: what was not sent
 * meanwhile is missing from the latencies ("coordinated omission"), which {@code corrected} adds.
 *
 * <p>In an open loop calls are due at a steady rate, whatever the server does. A due call that
 * finds no idle client waits, and its latency begins when it was due. What is still waiting at the
 * end counts with the time it has waited. {@code from sending} is what a closed loop would say.
 */
public final class UnaryLoadGenerator implements LoadGenerator {
    private static final int DRAIN_TIMEOUT_SECONDS = 60;

    /** Said by a member that applies more slowly than it commits (SE-26). */
    private static final String TOO_MANY_REQUESTS = "etcdserver: too many requests";

    private static final Executor RETRY_EXECUTOR =
            CompletableFuture.delayedExecutor(10, TimeUnit.MILLISECONDS);

    private final Workload workload;
    private final String title;
    private final long requestLimit;
    private final double rate;
    private final List<Client> clients = new ArrayList<>();
    private final List<ConnectionStats> connectionStats = new ArrayList<>();
    private final CompletableFuture<Void> failed = new CompletableFuture<>();
    private final CompletableFuture<Void> drained = new CompletableFuture<>();
    private final AtomicInteger inFlight = new AtomicInteger();
    private final AtomicLong measuredCount = new AtomicLong();
    private final AtomicLong rejected = new AtomicLong();
    private final AtomicLong lastResponseNanos = new AtomicLong();
    private final CompletableFuture<Void> limitReached = new CompletableFuture<>();

    /** Clients of an open loop that have nothing to do; guards both lists. */
    private final Deque<Client> idleClients = new ArrayDeque<>();

    private final Deque<Long> backlog = new ArrayDeque<>();

    private volatile Phase phase = Phase.WARM_UP;
    private long lastGapNanos;

    private enum Phase {
        WARM_UP,
        MEASURE,
        STOP
    }

    /**
     * Begins with the warm-up.
     *
     * @param title as it is reported
     * @param requestLimit after so many calls it is finished; 0 = never
     */
    public UnaryLoadGenerator(
            Workload workload,
            String title,
            LoadProfile profile,
            ChannelPool channels,
            long requestLimit) {
        this.workload = workload;
        this.title = title;
        this.requestLimit = requestLimit;
        this.rate = profile.rate();
        workload.start(channels, failed);
        Map<Channel, ConnectionStats> byChannel = new IdentityHashMap<>();
        for (int i = 0; i < profile.clients(); i++) {
            Channel channel = channels.channelFor(i);
            ConnectionStats stats =
                    byChannel.computeIfAbsent(channel, unused -> new ConnectionStats(rate > 0));
            clients.add(new Client(channel, workload.newRequestSource(i), stats));
        }
        connectionStats.addAll(byChannel.values());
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
        // The sender counts as one under way, so that nobody is idle before it has ended.
        inFlight.incrementAndGet();
        for (long sequence = 0; phase != Phase.STOP; sequence++) {
            long due = schedule.dueNanos(sequence);
            Sleep.until(due);
            Client client;
            synchronized (idleClients) {
                client = idleClients.poll();
                if (client == null) backlog.add(due);
                else inFlight.incrementAndGet();
            }
            if (client != null) client.send(due);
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
        lastGapNanos = now - lastResponseNanos.get();
        workload.setMeasuring(false);
        Histogram merged = new Histogram();
        for (ConnectionStats stats : connectionStats) {
            synchronized (stats) {
                merged.add(stats.latencies);
            }
        }
        synchronized (idleClients) {
            for (long due : backlog) merged.record(Math.max(0, now - due));
        }
        return merged;
    }

    @Override
    public Map<String, Histogram> details() {
        Map<String, Histogram> details = new LinkedHashMap<>(workload.details());
        if (rate > 0) {
            Histogram serviceTimes = new Histogram();
            for (ConnectionStats stats : connectionStats) {
                synchronized (stats) {
                    serviceTimes.add(stats.serviceTimes);
                }
            }
            details.put(title + ", from sending", serviceTimes);
        }
        return details;
    }

    /** The longest time in the window in which no client had an answer; after the end. */
    public long longestGapNanos() {
        long longest = lastGapNanos;
        for (ConnectionStats stats : connectionStats) {
            synchronized (stats) {
                longest = Math.max(longest, stats.longestGapNanos);
            }
        }
        return longest;
    }

    @Override
    public long rejectedCount() {
        return rejected.get();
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
     * What the clients of a connection saw; they are called by its reader, one after the other. One
     * for each client would be 60 MB with a thousand, which the tool's own collections then copy.
     */
    private static final class ConnectionStats {
        private final Histogram latencies = new Histogram();
        private final Histogram serviceTimes; // null for closed loops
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
                if (phase == Phase.MEASURE) rejected.incrementAndGet();
                RETRY_EXECUTOR.execute(this::proceed);
                return;
            }
            failed.completeExceptionally(cause);
            drained.completeExceptionally(cause);
        }

        @Override
        public void onCompleted() {
            if (phase == Phase.MEASURE) recordLatency(System.nanoTime());
            proceed();
        }

        private void proceed() {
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
                    stats.serviceTimes.record(now - sentNanos);
                }
            }
            if (measuredCount.incrementAndGet() == requestLimit) limitReached.complete(null);
        }

        private void sendBacklogOrIdle() {
            Long due;
            synchronized (idleClients) {
                due = backlog.poll();
                if (due == null) idleClients.add(this);
            }
            if (due == null) decrementInFlight();
            else send(due);
        }
    }
}
