package io.quorate.engine.node;

import static io.quorate.engine.node.settings.ClusteringSettings.INITIAL_CLUSTER_TOKEN;
import static io.quorate.engine.node.settings.FeatureSettings.SNAPSHOT_CATCHUP_ENTRIES;
import static io.quorate.engine.node.settings.MemberSettings.NAME;
import static io.quorate.engine.node.settings.MemberSettings.SNAPSHOT_COUNT;

import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.proto.RangeRequest;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.membership.ClusterEnvironment;
import io.quorate.engine.node.runtime.NodeRuntime;
import io.quorate.engine.node.runtime.Ticker;
import io.quorate.engine.node.runtime.Workers;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.model.RangeResult;
import io.quorate.engine.state.model.ZeroCopyBytes;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;

/** A standalone member with a manual clock and manual ticks. */
public final class TestMember implements AutoCloseable {
    public static final NodeConfig CONFIG =
            NodeConfig.singleMember(
                    "default",
                    List.of("http://localhost:2379"),
                    List.of("http://localhost:2380"),
                    "etcd-cluster");

    private static final AtomicLong WALL_MILLIS = new AtomicLong(1_700_000_000_000L);

    final MetricRegistry metrics = new MetricRegistry();
    public final CompletableFuture<Throwable> failure = new CompletableFuture<>();
    public final Node node;

    private final AtomicLong nanos = new AtomicLong(1);
    private volatile long nanosPerClockRead;
    private Runnable tickCallback;

    public TestMember(RaftLog log, StateStore store) {
        this(CONFIG, log, store);
    }

    public TestMember(NodeConfig config, RaftLog log, StateStore store) {
        this(config, log, store, Workers.threads());
    }

    public TestMember(NodeConfig config, RaftLog log, StateStore store, Workers workers) {
        Ticker ticker =
                (period, tick) -> {
                    tickCallback = tick;
                    return () -> {};
                };
        // Each start gets a different wall-clock time, as in production.
        Instant start = Instant.ofEpochMilli(WALL_MILLIS.addAndGet(1000));
        InstantSource wallClock = InstantSource.fixed(start);
        node =
                Node.start(
                        config,
                        ClusterEnvironment.STANDALONE,
                        log,
                        store,
                        metrics,
                        failure::complete,
                        new NodeRuntime(
                                () -> nanos.addAndGet(nanosPerClockRead),
                                wallClock,
                                ticker,
                                RandomGenerator.of("L64X128MixRandom"),
                                workers));
    }

    public static NodeConfig configWithSnapshotCount(long snapshotCount, long catchUpEntries) {
        return CONFIG.with(SNAPSHOT_COUNT, snapshotCount)
                .with(SNAPSHOT_CATCHUP_ENTRIES, catchUpEntries)
                .with(MemoryBudget.ofMaxHeap());
    }

    public static NodeConfig memberConfig(
            String name, Map<String, List<String>> initialCluster, String token) {
        return NodeConfig.of(
                CONFIG.settings().with(NAME, name).with(INITIAL_CLUSTER_TOKEN, token),
                initialCluster.getOrDefault(name, List.of()),
                initialCluster);
    }

    /** Waits until the member is ready to serve clients. */
    public TestMember awaitReady() {
        await(node.ready());
        return this;
    }

    void advanceClock(Duration duration) {
        nanos.addAndGet(duration.toNanos());
        tickCallback.run();
    }

    /** Simulates elapsed time: each read of the clock advances the clock by the given duration. */
    public void advanceClockOnEachRead(Duration duration) {
        nanosPerClockRead = duration.toNanos();
    }

    /** Waits for the end of the Raft loop's iteration that handles the events posted so far. */
    void awaitRaftLoop() {
        await(node.raftStatus());
        await(node.raftStatus());
    }

    void tick() {
        tickCallback.run();
    }

    public CompletableFuture<Result> put(String key, String value) {
        return node.kv().propose(putCommand(key, value));
    }

    public static Command.Put putCommand(String key, String value) {
        return new Command.Put(bytes(key), bytes(value), 0);
    }

    /** Returns the key-value pair from a linearizable read, or null if the key does not exist. */
    public KeyValue get(String key) {
        await(node.kv().readBarrier());
        return getLocally(key);
    }

    public KeyValue getLocally(String key) {
        List<KeyValue> keyValues = range(bytes(key), new byte[0]).kvs();
        return keyValues.isEmpty() ? null : keyValues.getFirst();
    }

    public RangeResult getAll() {
        await(node.kv().readBarrier());
        return range(new byte[] {0}, new byte[] {0});
    }

    private RangeResult range(byte[] key, byte[] rangeEnd) {
        return node.state()
                .kv()
                .range(
                        new RangeQuery(
                                RangeRequest.newBuilder()
                                        .setKey(ZeroCopyBytes.of(key))
                                        .setRangeEnd(ZeroCopyBytes.of(rangeEnd))
                                        .build()));
    }

    String metricsText() {
        StringBuilder out = new StringBuilder();
        try {
            metrics.writeText(out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return out.toString();
    }

    @Override
    public void close() {
        node.close();
    }

    public static <T> T await(CompletableFuture<T> future) {
        try {
            return future.get(60, TimeUnit.SECONDS);
        } catch (InterruptedException | TimeoutException e) {
            throw new AssertionError("the future did not complete", e);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RuntimeException cause) {
                throw cause;
            }
            throw new AssertionError(e.getCause());
        }
    }

    /** Waits for a future to fail, and returns its error. */
    public static EtcdError errorOf(CompletableFuture<?> future) {
        try {
            throw new AssertionError("expected a failure, but got " + await(future));
        } catch (EtcdException e) {
            return e.error();
        }
    }

    public static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    public static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }
}
