package io.quorate.engine.node.config;

import static io.quorate.engine.settings.BackupSettings.BACKUP_MAX_LOG_SIZE;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER_TOKEN;
import static io.quorate.engine.settings.MemberSettings.ELECTION_TIMEOUT;
import static io.quorate.engine.settings.MemberSettings.HEARTBEAT_INTERVAL;
import static io.quorate.engine.settings.MemberSettings.MAX_REQUEST_BYTES;

import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.Setting;
import io.quorate.engine.state.checkpoint.CheckpointOptions;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What a node is started with: the settings, and the values that the server derives from discovery,
 * the storage plugins and the heap size. Immutable.
 *
 * @param peerUrls the advertised peer URLs
 * @param initialCluster peer URLs by member name, used only with a new data directory; this member
 *     is identified by its URLs, or else by its name
 * @param clusterToken the initial cluster token, which distinguishes clusters with the same URLs
 * @param memory the memory budget, which the node shares with the member's services
 */
public record NodeConfig(
        Configuration settings,
        List<String> peerUrls,
        Map<String, List<String>> initialCluster,
        String clusterToken,
        Storage storage,
        MemoryBudget memory) {
    private static final Duration BASE_TIMEOUT = Duration.ofSeconds(5);
    private static final long MIN_WINDOW_BYTES = 1 << 20;
    private static final long MAX_APPLY_BYTES = 16 << 20;

    /**
     * What depends on the storage plugins.
     *
     * @param checkpointBytes the minimum total size of the entries between two checkpoints of the
     *     state store
     * @param maxLogBytes the log size in bytes that triggers an early checkpoint
     * @param stateInHeap whether the state store keeps its data on the heap, so that it counts
     *     against the state share
     * @param indexCheckpoints empty if the key index is rebuilt at each start
     * @param runningTimeFile lets periodic tasks continue after a restart; empty if the data does
     *     not outlast one
     */
    public record Storage(
            long checkpointBytes,
            long maxLogBytes,
            boolean stateInHeap,
            Optional<CheckpointOptions> indexCheckpoints,
            Optional<Path> runningTimeFile) {}

    /**
     * Returns a configuration with a new memory budget. Checkpoints depend on the entry count only.
     */
    public static NodeConfig of(
            Configuration settings,
            List<String> peerUrls,
            Map<String, List<String>> initialCluster) {
        return new NodeConfig(
                settings,
                peerUrls,
                initialCluster,
                settings.get(INITIAL_CLUSTER_TOKEN),
                new Storage(
                        0,
                        settings.get(BACKUP_MAX_LOG_SIZE),
                        false,
                        Optional.empty(),
                        Optional.empty()),
                MemoryBudget.ofMaxHeap());
    }

    /** Returns the value of a setting. */
    public <T> T get(Setting<T> setting) {
        return settings.get(setting);
    }

    /** Returns a copy in which a setting is set; see {@link Configuration#with}. */
    public NodeConfig with(Setting<?> setting, Object value) {
        return with(settings.with(setting, value), memory);
    }

    /** Returns a copy with another memory budget. */
    public NodeConfig with(MemoryBudget other) {
        return with(settings, other);
    }

    /** Returns a copy that checkpoints the key index. */
    public NodeConfig with(CheckpointOptions indexCheckpoints) {
        var newStorage =
                new Storage(
                        storage.checkpointBytes,
                        storage.maxLogBytes,
                        storage.stateInHeap,
                        Optional.of(indexCheckpoints),
                        storage.runningTimeFile);
        return new NodeConfig(settings, peerUrls, initialCluster, clusterToken, newStorage, memory);
    }

    private NodeConfig with(Configuration newSettings, MemoryBudget newMemory) {
        return new NodeConfig(
                newSettings, peerUrls, initialCluster, clusterToken, storage, newMemory);
    }

    /** Returns the interval of Raft's logical clock, which is the heartbeat interval. */
    public Duration tick() {
        return get(HEARTBEAT_INTERVAL);
    }

    /** Returns the election timeout in ticks. */
    public int electionTicks() {
        return (int) (get(ELECTION_TIMEOUT).toMillis() / tick().toMillis());
    }

    /** Returns the minimum time without a leader after which a member campaigns. */
    public Duration electionTimeout() {
        return tick().multipliedBy(electionTicks());
    }

    /** Returns the timeout of proposals and reads, which allows for two elections. */
    public Duration requestTimeout() {
        return BASE_TIMEOUT.plus(electionTimeout().multipliedBy(2));
    }

    /** Returns the limit on unacknowledged entries per follower, in bytes. */
    public long replicationWindowBytes() {
        return Math.max(memory.raft().capacityBytes() / 8, MIN_WINDOW_BYTES);
    }

    /**
     * Returns the limit on entries that are not durable yet, in bytes. It has room for the writes
     * in flight on four members.
     */
    public long logBufferBytes() {
        return Math.max(memory.raft().capacityBytes() / 2, 4L * get(MAX_REQUEST_BYTES));
    }

    /**
     * Returns the limit on entries that are queued for the apply thread, and on changes that are
     * not committed to the state store, in bytes.
     */
    public long applyBytes() {
        return Math.min(replicationWindowBytes(), MAX_APPLY_BYTES);
    }

    /** Returns the minimum lease TTL in seconds: 1.5 election timeouts, rounded up. */
    public long minLeaseTtl() {
        Duration min = tick().multipliedBy(3L * electionTicks() / 2);
        return min.plusNanos(999_999_999).toSeconds();
    }
}
