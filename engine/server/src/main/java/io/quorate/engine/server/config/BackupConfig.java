package io.quorate.engine.server.config;

import io.quorate.api.http.server.ConfigException;
import io.quorate.engine.backup.capture.BackupPolicy;

import java.time.Duration;
import java.util.Map;

/**
 * The continuous backup of a member.
 *
 * @param url the location of the backup store; validated when the store is opened
 * @param settings the settings of the store, by URL scheme
 * @param maxLogBytes the size up to which the Raft log retains entries that are not backed up
 */
public record BackupConfig(
        String url,
        Map<String, Map<String, String>> settings,
        BackupPolicy policy,
        long maxLogBytes) {
    private static final Duration MIN_DURATION = Duration.ofSeconds(1);

    /** Below this, the size of the log's files rather than its entries would reach the limit. */
    private static final long MIN_LOG_BYTES = 256L << 20;

    public BackupConfig {
        settings = Map.copyOf(settings);
        if (policy.snapshotInterval().compareTo(MIN_DURATION) < 0) {
            throw new ConfigException("--backup-snapshot-interval must be at least 1s");
        }
        // In a configuration file, 168 means nanoseconds, and would expire almost the whole backup.
        if (policy.retention().compareTo(MIN_DURATION) < 0) {
            throw new ConfigException(
                    "--backup-retention must be at least 1s, for example 168h; in a configuration file, write nanoseconds, for example 604800000000000");
        }
        if (maxLogBytes < MIN_LOG_BYTES) {
            throw new ConfigException("--backup-max-log-size must be at least 256MiB");
        }
    }

    /** Omits the URL and the settings, which may be secret. */
    @Override
    public String toString() {
        return "BackupConfig[" + policy + "]";
    }
}
