package io.quorate.engine.node.config;

import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.engine.auth.TokenConfig;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The settings of one member.
 *
 * @param name the member name
 * @param clientUrls the client URLs to publish to the cluster
 * @param peerUrls the advertised peer URLs
 * @param initialCluster peer URLs by member name, used only with a new data directory; this member
 *     is identified by its URLs, or else by its name
 * @param clusterToken the initial cluster token, which distinguishes clusters with the same URLs
 * @param snapshotCount the number of applied entries between checkpoints of the state store
 * @param checkpointBytes the minimum total size of those entries; ignored after {@value
 *     #MAX_SNAPSHOT_COUNT_FACTOR} times {@code snapshotCount} entries
 * @param catchUpEntries the number of entries retained before a checkpoint, for slow followers
 * @param maxLogBytes the log size in bytes that triggers an early checkpoint
 * @param tick the heartbeat interval
 * @param electionTicks the election timeout in ticks
 * @param maxRequestBytes the maximum size of an encoded proposal
 * @param preVote whether to use Raft's pre-vote phase
 * @param leaseCheckpoint whether to replicate the remaining TTL of long leases, so that a leader
 *     change does not reset it
 * @param maintenance the quota, compaction and corruption check settings
 * @param tokens the kind of token issued to authenticated users
 * @param memory the memory budget, which the node shares with the member's services
 * @param stateInHeap whether the state store keeps its data on the heap, so that it counts against
 *     the state share
 */
public record NodeConfig(
        String name,
        List<String> clientUrls,
        List<String> peerUrls,
        Map<String, List<String>> initialCluster,
        String clusterToken,
        long snapshotCount,
        long checkpointBytes,
        long catchUpEntries,
        long maxLogBytes,
        Duration tick,
        int electionTicks,
        int maxRequestBytes,
        boolean preVote,
        boolean leaseCheckpoint,
        MaintenanceConfig maintenance,
        TokenConfig tokens,
        MemoryBudget memory,
        boolean stateInHeap) {
    public static final long DEFAULT_SNAPSHOT_COUNT = 10_000;
    public static final long DEFAULT_CHECKPOINT_BYTES = 32L << 20;
    public static final long DEFAULT_CATCH_UP_ENTRIES = 5_000;
    public static final long DEFAULT_MAX_LOG_BYTES = 512L << 20;
    public static final Duration DEFAULT_TICK = Duration.ofMillis(100);
    public static final int DEFAULT_ELECTION_TICKS = 10;
    public static final int DEFAULT_MAX_REQUEST_BYTES = 1536 * 1024;

    /**
     * Bounds the replay at startup: a checkpoint is due after this multiple of the snapshot count,
     * however small the entries are.
     */
    public static final int MAX_SNAPSHOT_COUNT_FACTOR = 20;

    private static final Duration BASE_TIMEOUT = Duration.ofSeconds(5);

    /**
     * Creates a configuration with etcd's defaults for maintenance and tokens. Checkpoints depend
     * on the entry count only.
     */
    public NodeConfig(
            String name,
            List<String> clientUrls,
            List<String> peerUrls,
            Map<String, List<String>> initialCluster,
            String clusterToken,
            long snapshotCount,
            long catchUpEntries,
            long maxLogBytes,
            Duration tick,
            int electionTicks,
            int maxRequestBytes,
            boolean preVote,
            boolean leaseCheckpoint) {
        this(
                name,
                clientUrls,
                peerUrls,
                initialCluster,
                clusterToken,
                snapshotCount,
                0,
                catchUpEntries,
                maxLogBytes,
                tick,
                electionTicks,
                maxRequestBytes,
                preVote,
                leaseCheckpoint,
                MaintenanceConfig.DEFAULT,
                TokenConfig.DEFAULT,
                MemoryBudget.ofMaxHeap(),
                false);
    }

    /** Returns a copy with other maintenance settings. */
    public NodeConfig with(MaintenanceConfig other) {
        return with(other, tokens, memory);
    }

    /** Returns a copy with another token kind. */
    public NodeConfig with(TokenConfig other) {
        return with(maintenance, other, memory);
    }

    /** Returns a copy with another memory budget. */
    public NodeConfig with(MemoryBudget other) {
        return with(maintenance, tokens, other);
    }

    private NodeConfig with(
            MaintenanceConfig newMaintenance, TokenConfig newTokens, MemoryBudget newMemory) {
        return new NodeConfig(
                name,
                clientUrls,
                peerUrls,
                initialCluster,
                clusterToken,
                snapshotCount,
                checkpointBytes,
                catchUpEntries,
                maxLogBytes,
                tick,
                electionTicks,
                maxRequestBytes,
                preVote,
                leaseCheckpoint,
                newMaintenance,
                newTokens,
                newMemory,
                stateInHeap);
    }

    /** Returns the minimum time without a leader after which a member campaigns. */
    public Duration electionTimeout() {
        return tick.multipliedBy(electionTicks);
    }

    /** Returns the timeout of proposals and reads, which allows for two elections. */
    public Duration requestTimeout() {
        return BASE_TIMEOUT.plus(electionTimeout().multipliedBy(2));
    }

    /** Returns the minimum lease TTL in seconds: 1.5 election timeouts, rounded up. */
    public long minLeaseTtl() {
        Duration min = tick.multipliedBy(3L * electionTicks / 2);
        return min.plusNanos(999_999_999).toSeconds();
    }

    /** Returns the configuration of a single-member cluster with etcd's defaults. */
    public static NodeConfig singleMember(
            String name, List<String> clientUrls, List<String> peerUrls, String clusterToken) {
        return new NodeConfig(
                name,
                clientUrls,
                peerUrls,
                Map.of(name, peerUrls),
                clusterToken,
                DEFAULT_SNAPSHOT_COUNT,
                DEFAULT_CATCH_UP_ENTRIES,
                DEFAULT_MAX_LOG_BYTES,
                DEFAULT_TICK,
                DEFAULT_ELECTION_TICKS,
                DEFAULT_MAX_REQUEST_BYTES,
                true,
                false);
    }
}
