package io.quorate.engine.node.testing;

import static io.quorate.engine.settings.ClusteringSettings.ADVERTISE_CLIENT_URLS;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER_TOKEN;
import static io.quorate.engine.settings.FeatureSettings.SNAPSHOT_CATCHUP_ENTRIES;
import static io.quorate.engine.settings.MemberSettings.NAME;
import static io.quorate.engine.settings.MemberSettings.SNAPSHOT_COUNT;

import static org.junit.jupiter.api.Assertions.assertNull;

import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.proto.RangeRequest;
import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.engine.node.Node;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.membership.ClusterEnvironment;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.node.membership.IdentityStore;
import io.quorate.engine.node.peer.TransportFactory;
import io.quorate.engine.node.runtime.NodeRuntime;
import io.quorate.engine.node.runtime.Ticker;
import io.quorate.engine.node.runtime.Workers;
import io.quorate.engine.settings.Configuration;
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
import io.quorate.spi.storage.tck.InMemoryStorageEnv;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;

/**
 * A standalone member with a manual clock. No request times out and no lease expires until the test
 * advances the clock, however slow the machine is. The tests of other modules get this class from
 * the test jar, and extend it with the API that they test.
 */
public class TestMember implements AutoCloseable {
    public static final NodeConfig CONFIG = configOnHost("localhost");
    public static final ClusterEnvironment STANDALONE =
            environment(Optional.empty(), Optional.empty(), IdentityStore.NONE);

    private static final AtomicLong WALL_MILLIS = new AtomicLong(1_700_000_000_000L);

    public final MetricRegistry metrics = new MetricRegistry();
    public final CompletableFuture<Throwable> failure = new CompletableFuture<>();
    public final Node node;

    /** By default it stands still, at a different time for each start. */
    public volatile InstantSource wallClock =
            InstantSource.fixed(Instant.ofEpochMilli(WALL_MILLIS.addAndGet(1000)));

    private final AtomicLong nanos = new AtomicLong(1);
    private volatile long nanosPerClockRead;
    private Runnable tickCallback;
    private Ticker.Handle timer = () -> {};

    /** Starts a member on the memory backend. Its URLs are those of the recorded etcd responses. */
    public TestMember() {
        this(memoryLog());
    }

    public TestMember(RaftLog log) {
        this(
                configOnHost("127.0.0.1"),
                log,
                new MemoryStorageProvider().openState(new InMemoryStorageEnv()));
    }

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
        node =
                Node.start(
                        config,
                        STANDALONE,
                        log,
                        store,
                        metrics,
                        failure::complete,
                        new NodeRuntime(
                                () -> nanos.addAndGet(nanosPerClockRead),
                                () -> wallClock.instant(),
                                ticker,
                                RandomGenerator.of("L64X128MixRandom"),
                                workers));
    }

    public static RaftLog memoryLog() {
        return new MemoryStorageProvider().openLog(new InMemoryStorageEnv());
    }

    private static NodeConfig configOnHost(String host) {
        List<String> peerUrls = List.of("http://" + host + ":2380");
        var settings =
                Configuration.DEFAULT.with(ADVERTISE_CLIENT_URLS, "http://" + host + ":2379");
        return NodeConfig.of(settings, peerUrls, Map.of(settings.get(NAME), peerUrls));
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

    /**
     * Waits until the lessor is serving. A grant can succeed earlier, but time that passes before
     * the lessor is serving is not deducted from the lease's TTL.
     */
    public TestMember awaitLessor() {
        await(awaitReady().node.leases().timeToLive(1));
        return this;
    }

    /** Ticks from a timer, so that periodic work runs. The clock still stands still. */
    protected void startTicks() {
        timer = Ticker.system().start(CONFIG.tick(), this::tick);
    }

    public void advanceClock(Duration duration) {
        advanceClockWithoutTick(duration);
        tick();
    }

    public void advanceClockWithoutTick(Duration duration) {
        nanos.addAndGet(duration.toNanos());
    }

    /** Simulates elapsed time: each read of the clock advances the clock by the given duration. */
    public void advanceClockOnEachRead(Duration duration) {
        nanosPerClockRead = duration.toNanos();
    }

    /** Waits for the end of the Raft loop's iteration that handles the events posted so far. */
    public void awaitRaftLoop() {
        await(node.maintenance().raftStatusJson());
        await(node.maintenance().raftStatusJson());
    }

    public synchronized void tick() {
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
        List<KeyValue> keyValues = range(node, bytes(key), new byte[0]).kvs();
        return keyValues.isEmpty() ? null : keyValues.getFirst();
    }

    public RangeResult getAll() {
        await(node.kv().readBarrier());
        return range(node, new byte[] {0}, new byte[] {0});
    }

    public static RangeResult range(Node node, byte[] key, byte[] rangeEnd) {
        return node.state()
                .kv()
                .range(
                        new RangeQuery(
                                RangeRequest.newBuilder()
                                        .setKey(ZeroCopyBytes.of(key))
                                        .setRangeEnd(ZeroCopyBytes.of(rangeEnd))
                                        .build()));
    }

    public String metricsText() {
        return textOf(metrics);
    }

    /** Returns the metrics in the Prometheus text format. */
    public static String textOf(MetricRegistry metrics) {
        StringBuilder out = new StringBuilder();
        try {
            metrics.writeText(out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return out.toString();
    }

    public void assertNoFailure() {
        assertNull(failure.getNow(null), "the member failed");
    }

    @Override
    public void close() {
        timer.close();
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

    /** Returns the environment of a member without automatic membership or a witness. */
    public static ClusterEnvironment environment(
            Optional<TransportFactory> transportFactory,
            Optional<ExistingCluster> clusterToJoin,
            IdentityStore identityStore) {
        return new ClusterEnvironment(
                transportFactory,
                clusterToJoin,
                identityStore,
                IdentityStore.NONE,
                IdentityStore.NONE,
                false,
                Optional.empty());
    }
}
