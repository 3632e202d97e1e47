package io.quorate.engine.node;

import static io.quorate.engine.settings.ClusteringSettings.ADVERTISE_CLIENT_URLS;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER_TOKEN;
import static io.quorate.engine.settings.ClusteringSettings.STRICT_RECONFIG_CHECK;
import static io.quorate.engine.settings.FeatureSettings.FORCE_NEW_CLUSTER;
import static io.quorate.engine.settings.FeatureSettings.SNAPSHOT_CATCHUP_ENTRIES;
import static io.quorate.engine.settings.MemberSettings.ELECTION_TIMEOUT;
import static io.quorate.engine.settings.MemberSettings.HEARTBEAT_INTERVAL;
import static io.quorate.engine.settings.MemberSettings.INITIAL_ELECTION_TICK_ADVANCE;
import static io.quorate.engine.settings.MemberSettings.NAME;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.node.membership.MemberIds;
import io.quorate.engine.node.runtime.NodeRuntime;
import io.quorate.engine.node.runtime.Ticker;
import io.quorate.engine.node.runtime.Workers;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.MemberSettings;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.testing.Wait;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * Several members in one process, with real threads and short ticks, connected by a {@link
 * TestNetwork}.
 *
 * <p>All members tick in lockstep: the next tick comes only after each has processed the previous
 * one and the resulting messages. On an overloaded machine logical time therefore slows down, and a
 * leader that is waiting for CPU is not considered failed. The members' clock advances with the
 * ticks, so a stall does not cause request timeouts either.
 */
public final class TestCluster implements AutoCloseable {
    private static final Duration TICK = Duration.ofMillis(20);

    /**
     * The configured tick interval of members with on-disk storage. They are ticked as often as the
     * others, but the longer interval gives them longer request timeouts, which tolerate disk
     * stalls.
     */
    private static final Duration TICK_WITH_FILES = Duration.ofSeconds(1);

    /** A member that does not process a tick within this time is not waited for. */
    private static final long TICK_TIMEOUT_SECONDS = 5;

    private final AtomicLong nanos = new AtomicLong(1);
    public final TestNetwork network = new TestNetwork(nanos::get);
    public final Map<String, Replica> replicas = new TreeMap<>();
    private final Map<String, List<String>> initialCluster;
    private final Map<List<String>, MemoryIdentityStore> identityStores = new ConcurrentHashMap<>();

    /** Supplies the budget of each member that starts. */
    Supplier<MemoryBudget> memory = MemoryBudget::ofMaxHeap;

    /** The monotonic clock of each member that starts. */
    LongSupplier nanoTime = nanos::get;

    private final long snapshotCount;
    private final long catchUpEntries;
    private boolean forceNewCluster;
    private volatile boolean ticksStopped;
    private volatile long ticks;
    private final Map<Replica, Runnable> tickCallbacks = new ConcurrentHashMap<>();
    private final ScheduledExecutorService tickScheduler =
            Executors.newSingleThreadScheduledExecutor(Thread.ofPlatform().daemon().factory());

    private TestCluster(
            Map<String, List<String>> initialCluster, long snapshotCount, long catchUpEntries) {
        this.initialCluster = initialCluster;
        this.snapshotCount = snapshotCount;
        this.catchUpEntries = catchUpEntries;
        long delay = TICK.toNanos();
        tickScheduler.scheduleWithFixedDelay(this::tick, delay, delay, TimeUnit.NANOSECONDS);
    }

    private void tick() {
        nanos.addAndGet(TICK.toNanos());
        if (ticksStopped) return;
        tickCallbacks.values().forEach(Runnable::run);
        // One hop for the requests and one for the responses.
        for (int hop = 0; hop < 2; hop++) {
            // Twice, because messages are flushed only at the end of the iteration that returns the
            // status.
            awaitEach(replica -> replica.node.raftStatus());
            awaitEach(replica -> replica.node.raftStatus());
            awaitEach(replica -> network.deliveryFuture(replica.id()));
        }
        ticks++;
    }

    /** Waits until all members have processed this many more ticks and the resulting messages. */
    void awaitTicks(int count) {
        // One tick may be in progress.
        long targetTick = ticks + count + 1;
        Wait.until(() -> ticks >= targetTick);
    }

    /**
     * Waits for an operation on each ticking member, and ignores failures of members that stop
     * meanwhile.
     */
    private void awaitEach(Function<Replica, CompletableFuture<?>> operation) {
        tickCallbacks.keySet().stream()
                .filter(replica -> replica.node != null)
                .map(operation)
                .toList()
                .forEach(future ->
                        future.handle((done, stopped) -> null)
                                .completeOnTimeout(null, TICK_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                                .join());
    }

    /** Starts in-memory members a, b, c, ... and waits until they are ready. */
    public static TestCluster of(int memberCount) {
        return of(memberCount, Configuration.DEFAULT.get(MemberSettings.SNAPSHOT_COUNT));
    }

    /**
     * Starts an in-memory cluster that retains almost no entries after a checkpoint.
     *
     * @param snapshotCount the number of entries between checkpoints
     */
    static TestCluster of(int memberCount, long snapshotCount) {
        TestCluster cluster = unstarted(memberCount, snapshotCount);
        cluster.startInMemory();
        return cluster;
    }

    /**
     * Starts an in-memory cluster.
     *
     * @param catchUpEntries the number of entries retained after a checkpoint
     */
    static TestCluster withCatchUpEntries(
            int memberCount, long snapshotCount, long catchUpEntries) {
        TestCluster cluster = unstarted(memberCount, snapshotCount, catchUpEntries);
        cluster.startInMemory();
        return cluster;
    }

    private void startInMemory() {
        initialCluster.keySet().forEach(name -> start(name, memoryProvider(), null));
        awaitReady();
    }

    /** Like {@link #unstarted(int, long)}, with the default snapshot count. */
    public static TestCluster unstarted(int memberCount) {
        return unstarted(memberCount, Configuration.DEFAULT.get(MemberSettings.SNAPSHOT_COUNT));
    }

    /** Creates a cluster whose members the caller starts. */
    public static TestCluster unstarted(int memberCount, long snapshotCount) {
        return unstarted(
                memberCount,
                snapshotCount,
                snapshotCount == Configuration.DEFAULT.get(MemberSettings.SNAPSHOT_COUNT)
                        ? Configuration.DEFAULT.get(SNAPSHOT_CATCHUP_ENTRIES)
                        : 1);
    }

    private static TestCluster unstarted(int memberCount, long snapshotCount, long catchUpEntries) {
        Map<String, List<String>> initialCluster = new TreeMap<>();
        for (int i = 0; i < memberCount; i++) {
            initialCluster.put(
                    String.valueOf((char) ('a' + i)), List.of("http://member:" + (100 + i)));
        }
        return new TestCluster(initialCluster, snapshotCount, catchUpEntries);
    }

    /** Advances the members' clock without ticking them. */
    void advanceClock(Duration duration) {
        nanos.addAndGet(duration.toNanos());
    }

    /** Stops ticking all members. Their clock keeps running. */
    public void stopTicks() {
        ticksStopped = true;
    }

    public void resumeTicks() {
        ticksStopped = false;
    }

    public void awaitReady() {
        replicas.values().forEach(r -> TestMember.await(r.node.ready()));
    }

    static StorageProvider memoryProvider() {
        return new MemoryStorageProvider();
    }

    /** Starts an initial member on the given backend. */
    public Replica start(String name, StorageProvider storage, Path directory) {
        return start(
                name,
                initialCluster.get(name),
                openLog(storage, directory),
                openState(storage, directory),
                Optional.empty(),
                directory == null ? TICK : TICK_WITH_FILES);
    }

    /** Starts an initial member on the given log and state store. */
    public Replica start(String name, RaftLog log, StateStore state) {
        return start(name, initialCluster.get(name), log, state, Optional.empty(), TICK);
    }

    /** Starts an initial member with {@code --force-new-cluster}. */
    public Replica startForced(String name, StorageProvider storage, Path directory) {
        forceNewCluster = true;
        try {
            return start(name, storage, directory);
        } finally {
            forceNewCluster = false;
        }
    }

    /**
     * Starts an initial member with {@code --force-new-cluster} on the given log and state store.
     */
    Replica startForced(String name, RaftLog log, StateStore state) {
        forceNewCluster = true;
        try {
            return start(name, log, state);
        } finally {
            forceNewCluster = false;
        }
    }

    /**
     * Starts a member that was added at run time on the given log and state store.
     *
     * @param existingCluster empty for a restart
     */
    Replica startAdded(
            Member addedMember,
            RaftLog log,
            StateStore state,
            Optional<ExistingCluster> existingCluster) {
        return start("added", addedMember.peerUrls(), log, state, existingCluster, TICK);
    }

    public static RaftLog openLog(StorageProvider storage, Path directory) {
        return storage.openLog(TestStorage.env(subdirectory(directory, "log")));
    }

    public static StateStore openState(StorageProvider storage, Path directory) {
        return storage.openState(TestStorage.env(subdirectory(directory, "state")));
    }

    private static Path subdirectory(Path directory, String name) {
        if (directory == null) {
            return null;
        }
        try {
            return Files.createDirectories(directory.resolve(name));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Starts a member that was added at run time. */
    Replica join(Member addedMember, String name, StorageProvider storage, Path directory) {
        ExistingCluster existingCluster =
                new ExistingCluster(
                        leader().node.cluster().clusterId(),
                        leader().node.state().membership().members());
        return start(
                name,
                addedMember.peerUrls(),
                openLog(storage, directory),
                openState(storage, directory),
                Optional.of(existingCluster),
                directory == null ? TICK : TICK_WITH_FILES);
    }

    private Replica start(
            String name,
            List<String> peerUrls,
            RaftLog log,
            StateStore state,
            Optional<ExistingCluster> existingCluster,
            Duration tick) {
        Replica replica = new Replica(name, peerUrls, log, state, existingCluster, tick);
        replicas.put(name, replica);
        return replica;
    }

    /** Waits for a leader that a majority follows, and returns it. */
    public Replica leader() {
        List<Replica> leaders = new ArrayList<>();
        Wait.until(() -> {
            leaders.clear();
            replicas.values().stream().filter(this::isFollowedByMajority).forEach(leaders::add);
            return leaders.size() == 1;
        });
        return leaders.getFirst();
    }

    /** Waits for a different leader, and returns it. */
    Replica leaderOtherThan(Replica oldLeader) {
        Wait.until(() -> leader() != oldLeader);
        return leader();
    }

    private boolean isFollowedByMajority(Replica candidate) {
        long followerCount =
                replicas.values().stream()
                        .filter(r -> r.node.cluster().leader() == candidate.id())
                        .filter(r -> r.node.cluster().term() == candidate.node.cluster().term())
                        .count();
        long voterCount =
                candidate.node.state().membership().members().stream()
                        .filter(m -> !m.learner())
                        .count();
        return candidate.node.cluster().leader() == candidate.id()
                && followerCount > voterCount / 2;
    }

    /** Returns all members except the leader. */
    public List<Replica> followers() {
        Replica leader = leader();
        return replicas.values().stream().filter(r -> r != leader).toList();
    }

    /**
     * Waits until all members have caught up, and returns whether their key-value hashes are equal.
     */
    public boolean hashesMatch() {
        // A follower can commit an entry before the leader does (ADR 46).
        long committedIndex =
                replicas.values().stream()
                        .mapToLong(r -> r.node.cluster().committedIndex())
                        .max()
                        .orElseThrow();
        Wait.until(() ->
                replicas.values().stream()
                        .allMatch(r -> r.node.cluster().appliedIndex() >= committedIndex));
        return replicas.values().stream().map(r -> r.node.state().kv().hashKv(0)).distinct().count()
                == 1;
    }

    @Override
    public void close() {
        List.copyOf(replicas.values()).forEach(Replica::close);
        tickScheduler.shutdown();
        network.close();
    }

    /** One member. */
    public final class Replica implements AutoCloseable {
        final String name;
        final MetricRegistry metrics = new MetricRegistry();
        public final CompletableFuture<Throwable> failure = new CompletableFuture<>();
        final CompletableFuture<Void> removed = new CompletableFuture<>();
        final RaftLog log;
        public final Node node;
        private final Duration tick;

        private Replica(
                String name,
                List<String> peerUrls,
                RaftLog log,
                StateStore state,
                Optional<ExistingCluster> existingCluster,
                Duration tick) {
            this.name = name;
            this.log = log;
            this.tick = tick;
            Configuration settings =
                    Configuration.DEFAULT
                            .with(NAME, name)
                            .with(ADVERTISE_CLIENT_URLS, "http://client-of-" + name + ":2379")
                            .with(INITIAL_CLUSTER_TOKEN, "test")
                            .with(MemberSettings.SNAPSHOT_COUNT, snapshotCount)
                            .with(SNAPSHOT_CATCHUP_ENTRIES, catchUpEntries)
                            .with(HEARTBEAT_INTERVAL, tick.toMillis())
                            .with(
                                    ELECTION_TIMEOUT,
                                    tick.toMillis() * TestMember.CONFIG.electionTicks())
                            .with(STRICT_RECONFIG_CHECK, false)
                            .with(FORCE_NEW_CLUSTER, forceNewCluster)
                            .with(INITIAL_ELECTION_TICK_ADVANCE, false);
            NodeConfig config =
                    NodeConfig.of(settings, peerUrls, initialCluster).with(memory.get());
            var environment =
                    TestMember.environment(
                            Optional.of(network.transportFactory()),
                            existingCluster,
                            identityStores.computeIfAbsent(
                                    peerUrls, _ -> new MemoryIdentityStore()));
            node =
                    Node.start(
                            config,
                            environment,
                            log,
                            state,
                            metrics,
                            new NodeListener() {
                                @Override
                                public void failed(Throwable cause) {
                                    failure.complete(cause);
                                }

                                @Override
                                public void removed() {
                                    removed.complete(null);
                                }
                            },
                            new NodeRuntime(
                                    nanoTime,
                                    InstantSource.system(),
                                    this::startTicks,
                                    RandomGenerator.getDefault(),
                                    Workers.threads()));
        }

        private Ticker.Handle startTicks(Duration period, Runnable tick) {
            assertEquals(this.tick, period);
            tickCallbacks.put(this, tick);
            return () -> tickCallbacks.remove(this);
        }

        public long id() {
            return node.cluster().memberId();
        }

        /**
         * Returns the value of a metric, or 0 if it is absent.
         *
         * @param series the metric name with its labels
         */
        double metric(String series) {
            return TestMember.textOf(metrics)
                    .lines()
                    .filter(line -> line.startsWith(series + " "))
                    .mapToDouble(line -> Double.parseDouble(line.substring(series.length() + 1)))
                    .findFirst()
                    .orElse(0);
        }

        public CompletableFuture<Result> put(String key, String value) {
            return node.kv().propose(TestMember.putCommand(key, value));
        }

        /** Returns the value from a linearizable read, or null. Retries after a leader change. */
        public String get(String key) {
            TestMember.await(node.kv().readBarrier());
            return getLocally(key);
        }

        public String getLocally(String key) {
            List<KeyValue> found = range(key, "");
            return found.isEmpty() ? null : TestMember.text(found.getFirst().value());
        }

        List<KeyValue> range(String from, String to) {
            return TestMember.range(node, TestMember.bytes(from), TestMember.bytes(to)).kvs();
        }

        public long revision() {
            return node.state().revision();
        }

        Member addMember(String url, boolean learner) {
            Member member =
                    new Member(
                            MemberIds.joiningMemberId(List.of(url), System.nanoTime()),
                            "",
                            List.of(url),
                            List.of(),
                            learner);
            TestMember.await(node.cluster().reconfigure(new Command.MemberAdd(member)));
            return member;
        }

        @Override
        public void close() {
            replicas.remove(name, this);
            node.close();
        }
    }
}
