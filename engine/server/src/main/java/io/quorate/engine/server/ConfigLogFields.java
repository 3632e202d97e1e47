package io.quorate.engine.server;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.server.bootstrap.InitialMembership;
import io.quorate.engine.server.config.ServerConfig;

import java.util.Map;

/** Logs a member's configuration at start-up and builds the log fields that describe it. */
final class ConfigLogFields {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.server");

    private ConfigLogFields() {}

    /**
     * Logs the versions and settings needed to diagnose a problem.
     *
     * @param isNewDataDir whether the data directory is new
     * @param membership the initial membership of a new data directory
     */
    static void logStartup(
            ServerConfig config, boolean isNewDataDir, InitialMembership membership) {
        ServerConfig.Raft raft = config.raft();
        ServerConfig.Limits limits = config.limits();
        Map<String, Object> fields =
                LogFields.of(
                        "etcd-version",
                        ServerVersion.ETCD,
                        "java-version",
                        System.getProperty("java.version"),
                        "java-vm",
                        System.getProperty("java.vm.name"),
                        "os",
                        System.getProperty("os.name"),
                        "arch",
                        System.getProperty("os.arch"),
                        "max-cpu-available",
                        Runtime.getRuntime().availableProcessors(),
                        "max-heap-bytes",
                        Runtime.getRuntime().maxMemory(),
                        "member-initialized",
                        !isNewDataDir,
                        "name",
                        config.name(),
                        "data-dir",
                        config.dataDir(),
                        "wal-dir",
                        config.walDir().map(Object::toString).orElse(""),
                        "member-dir",
                        config.memberDir(),
                        "storage-log",
                        config.storage().log(),
                        "storage-state",
                        config.storage().state(),
                        "storage-decorator",
                        config.storage().decorator(),
                        "heartbeat-interval",
                        raft.heartbeat(),
                        "election-timeout",
                        raft.heartbeat().multipliedBy(raft.electionTicks()),
                        "snapshot-count",
                        raft.snapshotCount(),
                        "snapshot-catchup-entries",
                        raft.catchUpEntries());
        fields.putAll(addressFields(config));
        fields.putAll(
                LogFields.of(
                        "initial-cluster",
                        isNewDataDir ? membership.toString() : "",
                        "initial-cluster-state",
                        config.bootstrap().existing() ? "existing" : "new",
                        "initial-cluster-token",
                        membership.token(),
                        "discovery",
                        config.bootstrap().discovery(),
                        "max-request-bytes",
                        limits.maxRequestBytes(),
                        "max-txn-ops",
                        limits.maxTxnOps(),
                        "max-concurrent-streams",
                        limits.maxConcurrentStreams(),
                        "quota-backend-bytes",
                        config.maintenance().quotaBytes(),
                        "auto-compaction",
                        config.maintenance().autoCompaction().toString(),
                        "corrupt-check",
                        config.maintenance().corruptCheck().toString(),
                        "pre-vote",
                        raft.preVote()));
        LOG.log(INFO, "starting an etcd server", fields);
    }

    /** Logs the memory limit, the heap size and the shares of the heap. */
    static void logMemoryBudget(ServerConfig config, MemoryBudget memory) {
        Map<String, Object> fields =
                LogFields.of(
                        "memory-limit-bytes",
                        config.hostOptions().memoryLimitBytes(),
                        "heap-bytes",
                        memory.heapBytes(),
                        "state-bytes",
                        memory.stateBytes(),
                        "storage-bytes",
                        memory.storageBytes());
        for (MemoryPool pool : memory.pools()) {
            fields.put(pool.name() + "-bytes", pool.capacityBytes());
        }
        LOG.log(INFO, "memory budget", fields);
    }

    /** Returns the listen and advertised URLs. */
    static Map<String, Object> addressFields(ServerConfig config) {
        ServerConfig.Addresses addresses = config.addresses();
        return LogFields.of(
                "initial-advertise-peer-urls",
                MemberUrl.toStrings(addresses.advertisePeer()),
                "listen-peer-urls",
                MemberUrl.toStrings(addresses.listenPeer()),
                "advertise-client-urls",
                MemberUrl.toStrings(addresses.advertiseClient()),
                "listen-client-urls",
                MemberUrl.toStrings(addresses.listenClient()),
                "listen-client-http-urls",
                MemberUrl.toStrings(addresses.listenClientHttp()),
                "listen-metrics-urls",
                MemberUrl.toStrings(addresses.listenMetrics()));
    }

    /** Returns the fields that distinguish this member from others on the same host. */
    static Map<String, Object> identityFields(ServerConfig config) {
        return LogFields.of(
                "name",
                config.name(),
                "data-dir",
                config.dataDir(),
                "advertise-peer-urls",
                MemberUrl.toStrings(config.addresses().advertisePeer()),
                "advertise-client-urls",
                MemberUrl.toStrings(config.addresses().advertiseClient()));
    }
}
