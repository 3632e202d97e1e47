package io.quorate.engine.server.process;

import static io.quorate.engine.settings.ClusteringSettings.ADVERTISE_CLIENT_URLS;
import static io.quorate.engine.settings.MemberSettings.MAX_REQUEST_BYTES;
import static io.quorate.engine.settings.MemberSettings.MEMORY_MLOCK;
import static io.quorate.engine.settings.MemberSettings.NAME;
import static io.quorate.engine.settings.PolicySettings.MEMORY_LIMIT;
import static io.quorate.engine.settings.PolicySettings.STORAGE_NATIVE_MEMORY;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberScope;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.server.FileDescriptors;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.storage.StorageProvider.Capabilities;

import java.util.List;

/**
 * Checks the request size limit and the process's memory and file descriptor limits at start-up.
 */
public final class ResourceLimits {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");

    /** Larger limits are allowed, but cause a warning. */
    private static final int RECOMMENDED_MAX_REQUEST_BYTES = 10 << 20;

    private static final long MIN_HEAP_BYTES = 64 << 20;

    /**
     * A request exists in several copies on its way to the disk, and one request is admitted to
     * each pool even if it is larger than the pool.
     */
    private static final int HEAP_PER_REQUEST_BYTE = 30;

    /** The largest default budget of an embedded member. */
    private static final long DEFAULT_BUDGET_BYTES = 256 << 20;

    /** The fields of a stored record that are not part of any request. */
    private static final int RECORD_OVERHEAD_BYTES = 1 << 10;

    /** Follows from the smallest value limit that the storage SPI allows, which is 8 MiB. */
    private static final int MIN_STORABLE_BYTES = ((8 << 20) - RECORD_OVERHEAD_BYTES) / 2;

    /** The changes of earlier commands that can share a batch with those of one request. */
    private static final long PENDING_BATCH_BYTES = 32 << 20;

    private ResourceLimits() {}

    /**
     * Returns the scope in which to start a member, which is new if the member is embedded.
     *
     * @throws ConfigException if the memory settings do not suit an embedded member in this JVM
     */
    public static MemberScope scopeOf(ServerConfig config) {
        if (!config.launch().embedded()) return MemberScope.ofProcess();
        if (config.get(MEMORY_MLOCK)) {
            throw new ConfigException("--memory-mlock would lock the whole JVM; remove the flag");
        }
        long heapBytes = budget(config.get(MEMORY_LIMIT), MemberScope.PROCESS.heapBytes());
        return new MemberScope(heapBytes, ResourceLimits.class.getClassLoader());
    }

    /**
     * Returns the memory outside the heap that {@code bin/etcd} has left for the storage plugins.
     */
    public static long nativeStorageBytes(ServerConfig config) {
        if (config.launch().embedded() || config.get(STORAGE_NATIVE_MEMORY) == 0) return 0;
        return Long.getLong("quorate.memory.native", 0);
    }

    /** Returns an embedded member's budget in bytes. A limit of 0 selects the default. */
    static long budget(long limit, long heap) {
        long bytes = limit > 0 ? limit : Math.clamp(heap / 4, MIN_HEAP_BYTES, DEFAULT_BUDGET_BYTES);
        if (bytes >= MIN_HEAP_BYTES && bytes <= heap) return bytes;
        throw new ConfigException(
                "--memory-limit is %d MiB, but an embedded member needs at least %d MiB, within the JVM's heap of %d MiB; change that flag or -Xmx"
                        .formatted(bytes >> 20, MIN_HEAP_BYTES >> 20, heap >> 20));
    }

    /**
     * Logs a warning for limits outside the recommended range.
     *
     * @throws ConfigException if the memory limit or the file descriptor limit is too low to run
     */
    public static void check(ServerConfig config, long heapBytes) {
        int maxRequestBytes = config.get(MAX_REQUEST_BYTES);
        if (maxRequestBytes > RECOMMENDED_MAX_REQUEST_BYTES) {
            LOG.log(
                    WARNING,
                    "exceeded recommended request limit",
                    LogFields.of(
                            "max-request-bytes",
                            maxRequestBytes,
                            "recommended-request-bytes",
                            RECOMMENDED_MAX_REQUEST_BYTES));
        }
        ServerConfig.Launch launch = config.launch();
        long limitBytes = launch.embedded() ? config.get(MEMORY_LIMIT) : launch.memoryLimitBytes();
        checkMemory(limitBytes, heapBytes, maxRequestBytes);
        if (config.get(STORAGE_NATIVE_MEMORY) > 0 && nativeStorageBytes(config) == 0) {
            LOG.log(
                    WARNING,
                    "--storage-native-memory has no effect; it needs a standalone server with a memory limit of more than 256MiB");
        }
        checkFileDescriptors(FileDescriptors.limit());
        checkAttributes(config.get(NAME), MemberUrl.toStrings(config.get(ADVERTISE_CLIENT_URLS)));
    }

    /**
     * Returns the request limit in bytes, lowered to what the storage plugins can store. A request
     * must be rejected before it is proposed, because a committed entry has to be applied. A lower
     * limit only causes a warning, because etcd accepts any value.
     */
    public static int storableRequestBytes(
            int maxRequestBytes, Capabilities log, Capabilities state) {
        // The event record of a v2 write holds the old and the new value. Its batch also holds the
        // node record, with the new value.
        long valueLimit = (state.maxValueBytes() - RECORD_OVERHEAD_BYTES) / 2;
        long batchLimit = (state.maxBatchBytes() - PENDING_BATCH_BYTES) / 3;
        long limit = Math.min(log.maxBatchBytes(), Math.min(valueLimit, batchLimit));
        long supportedBytes = Math.max(MIN_STORABLE_BYTES, limit);
        if (maxRequestBytes <= supportedBytes) return maxRequestBytes;
        LOG.log(
                WARNING,
                "request limit is too large for the storage plugins, so larger writes than the"
                        + " supported size are rejected; lower it, or choose other plugins",
                LogFields.of(
                        "max-request-bytes",
                        maxRequestBytes,
                        "supported-request-bytes",
                        supportedBytes));
        return (int) supportedBytes;
    }

    /** Checks that the member can publish its attributes, without which it never becomes ready. */
    static void checkAttributes(String name, List<String> clientUrls) {
        if (Member.areValidAttributes(name, clientUrls)) return;
        throw new ConfigException(
                "--name and --advertise-client-urls exceed %d characters together; shorten them"
                        .formatted(Member.MAX_ATTRIBUTES_CHARS));
    }

    /**
     * Checks that a limit leaves enough heap. Without a limit, a large request size only causes a
     * warning, because etcd accepts any value.
     */
    static void checkMemory(long limitBytes, long heapBytes, int maxRequestBytes) {
        if (limitBytes > 0 && heapBytes < MIN_HEAP_BYTES) {
            throw new ConfigException(
                    ("the memory limit of %d MiB is too low: it leaves a heap of less than %d MiB;"
                                    + " raise the container's limit or --memory-limit to at least"
                                    + " 256MiB")
                            .formatted(limitBytes >> 20, MIN_HEAP_BYTES >> 20));
        }
        long supportedBytes = heapBytes / HEAP_PER_REQUEST_BYTE;
        if (maxRequestBytes <= supportedBytes) return;
        if (limitBytes > 0) {
            throw new ConfigException(
                    ("the memory limit of %d MiB is too low for --max-request-bytes=%d; lower that"
                                    + " flag to %d, or raise the container's limit or"
                                    + " --memory-limit")
                            .formatted(limitBytes >> 20, maxRequestBytes, supportedBytes));
        }
        LOG.log(
                WARNING,
                "request limit is too large for the heap; lower it, or set --memory-limit",
                LogFields.of(
                        "max-request-bytes",
                        maxRequestBytes,
                        "supported-request-bytes",
                        supportedBytes));
    }

    private static void checkFileDescriptors(int limit) {
        if (limit <= FileDescriptors.MIN_RESERVED) {
            throw new ConfigException(
                    "file descriptor limit of etcd process is too low; please set higher: the limit"
                            + " is "
                            + limit
                            + " and must be above "
                            + FileDescriptors.MIN_RESERVED
                            + " (ulimit -n)");
        }
        if (limit < FileDescriptors.RECOMMENDED_LIMIT) {
            LOG.log(
                    WARNING,
                    "file descriptor limit is low; raise it with ulimit -n or LimitNOFILE",
                    LogFields.of(
                            "limit",
                            limit,
                            "recommended-limit",
                            FileDescriptors.RECOMMENDED_LIMIT));
        }
    }
}
