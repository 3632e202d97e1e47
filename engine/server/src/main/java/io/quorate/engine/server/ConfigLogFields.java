package io.quorate.engine.server;

import static io.quorate.engine.settings.ClusteringSettings.ADVERTISE_CLIENT_URLS;
import static io.quorate.engine.settings.ClusteringSettings.AUTO_COMPACTION_RETENTION;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER_STATE;
import static io.quorate.engine.settings.ClusteringSettings.PRE_VOTE;
import static io.quorate.engine.settings.FeatureSettings.SNAPSHOT_CATCHUP_ENTRIES;
import static io.quorate.engine.settings.MemberSettings.ELECTION_TIMEOUT;
import static io.quorate.engine.settings.MemberSettings.HEARTBEAT_INTERVAL;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_HTTP_URLS;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_URLS;
import static io.quorate.engine.settings.MemberSettings.LISTEN_PEER_URLS;
import static io.quorate.engine.settings.MemberSettings.MAX_CONCURRENT_STREAMS;
import static io.quorate.engine.settings.MemberSettings.MAX_REQUEST_BYTES;
import static io.quorate.engine.settings.MemberSettings.MAX_TXN_OPS;
import static io.quorate.engine.settings.MemberSettings.NAME;
import static io.quorate.engine.settings.MemberSettings.QUOTA_BACKEND_BYTES;
import static io.quorate.engine.settings.MemberSettings.SNAPSHOT_COUNT;
import static io.quorate.engine.settings.MemberSettings.WAL_DIR;
import static io.quorate.engine.settings.ObservabilitySettings.LISTEN_METRICS_URLS;
import static io.quorate.engine.settings.PluginSettings.STORAGE_DECORATOR;
import static io.quorate.engine.settings.PluginSettings.STORAGE_LOG;
import static io.quorate.engine.settings.PluginSettings.STORAGE_STATE;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.node.maintenance.CorruptCheck;
import io.quorate.engine.server.bootstrap.InitialMembership;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.process.ResourceLimits;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.engine.settings.Setting;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Logs a member's configuration at start-up and builds the log fields that describe it. */
final class ConfigLogFields {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");

    private ConfigLogFields() {}

    /**
     * Logs the versions and settings needed to diagnose a problem.
     *
     * @param isNewDataDir whether the data directory is new
     * @param membership the initial membership of a new data directory
     */
    static void logStartup(
            ServerConfig config, boolean isNewDataDir, InitialMembership membership) {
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
                        !isNewDataDir);
        put(fields, config, NAME);
        fields.put("data-dir", config.dataDir());
        fields.put("wal-dir", config.get(WAL_DIR).map(Object::toString).orElse(""));
        fields.put("member-dir", MemberLayout.of(config).memberDir());
        put(fields, config, STORAGE_LOG, STORAGE_STATE, STORAGE_DECORATOR, HEARTBEAT_INTERVAL);
        // Raft counts the election timeout in whole heartbeat intervals.
        Duration tick = config.get(HEARTBEAT_INTERVAL);
        fields.put(
                "election-timeout",
                tick.multipliedBy(config.get(ELECTION_TIMEOUT).dividedBy(tick)));
        put(fields, config, SNAPSHOT_COUNT, SNAPSHOT_CATCHUP_ENTRIES);
        fields.putAll(addressFields(config));
        fields.put("initial-cluster", isNewDataDir ? membership.toString() : "");
        put(fields, config, INITIAL_CLUSTER_STATE);
        fields.put("initial-cluster-token", membership.token());
        fields.put("discovery", config.discovery().plugin());
        put(
                fields,
                config,
                MAX_REQUEST_BYTES,
                MAX_TXN_OPS,
                MAX_CONCURRENT_STREAMS,
                QUOTA_BACKEND_BYTES);
        fields.put("auto-compaction", config.get(AUTO_COMPACTION_RETENTION).toString());
        fields.put("corrupt-check", CorruptCheck.of(config.settings()).toString());
        put(fields, config, PRE_VOTE);
        LOG.log(INFO, "starting an etcd server", fields);
    }

    /** Adds the values of settings under their names. */
    private static void put(
            Map<String, Object> fields, ServerConfig config, Setting<?>... settings) {
        for (Setting<?> setting : settings) fields.put(setting.name(), config.get(setting));
    }

    /** Logs the memory limit, the heap size and the shares of the heap. */
    static void logMemoryBudget(ServerConfig config, MemoryBudget memory) {
        Map<String, Object> fields =
                LogFields.of(
                        "memory-limit-bytes",
                        config.launch().memoryLimitBytes(),
                        "heap-bytes",
                        memory.heapBytes(),
                        "state-bytes",
                        memory.stateBytes(),
                        "storage-bytes",
                        memory.storageBytes(),
                        "native-storage-bytes",
                        ResourceLimits.nativeStorageBytes(config));
        for (MemoryPool pool : memory.pools()) {
            fields.put(pool.name() + "-bytes", pool.capacityBytes());
        }
        LOG.log(INFO, "memory budget", fields);
    }

    /** Returns the listen and advertised URLs. */
    static Map<String, Object> addressFields(ServerConfig config) {
        Map<String, Object> fields = new LinkedHashMap<>();
        for (var urls :
                List.of(
                        INITIAL_ADVERTISE_PEER_URLS,
                        LISTEN_PEER_URLS,
                        ADVERTISE_CLIENT_URLS,
                        LISTEN_CLIENT_URLS,
                        LISTEN_CLIENT_HTTP_URLS,
                        LISTEN_METRICS_URLS)) {
            fields.put(urls.name(), MemberUrl.toStrings(config.get(urls)));
        }
        return fields;
    }

    /** Returns the fields that distinguish this member from others on the same host. */
    static Map<String, Object> identityFields(ServerConfig config) {
        return LogFields.of(
                "name",
                config.get(NAME),
                "data-dir",
                config.dataDir(),
                "advertise-peer-urls",
                MemberUrl.toStrings(config.get(INITIAL_ADVERTISE_PEER_URLS)),
                "advertise-client-urls",
                MemberUrl.toStrings(config.get(ADVERTISE_CLIENT_URLS)));
    }
}
