package io.quorate.engine.node.maintenance;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.ByteSizes;
import io.quorate.api.common.LogFields;
import io.quorate.engine.node.config.MaintenanceConfig;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.QuotaCost;

import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Limits the live data in the state store. The quota is a local setting, so it never changes the
 * effect of a command. It only rejects proposals and triggers the NOSPACE alarm, which then applies
 * to all members. Thread-safe.
 */
public final class BackendQuota {
    /** A larger quota is logged as a warning. */
    private static final long MAX_SUGGESTED_BYTES = 8L << 30;

    private static final System.Logger LOG = System.getLogger("io.quorate.engine.node");

    private final long maxBytes;
    private final LongSupplier stateSize;

    /**
     * Creates the quota and logs it.
     *
     * @param stateSize supplies the bytes that count against the quota
     */
    public BackendQuota(MaintenanceConfig config, LongSupplier stateSize) {
        this.maxBytes = config.effectiveQuotaBytes();
        this.stateSize = stateSize;
        logQuota(config.quotaBytes());
    }

    /** Returns whether the data that a command may add fits within the quota. */
    public boolean admits(Command command) {
        return admits(command, 0);
    }

    /**
     * Returns whether a command fits within the quota.
     *
     * @param pendingBytes bytes that are applied but not yet on disk
     */
    public boolean admits(Command command, long pendingBytes) {
        if (maxBytes < 0) {
            return true;
        }
        long cost = QuotaCost.of(command);
        return cost == 0 || stateSize.getAsLong() + pendingBytes + cost < maxBytes;
    }

    /** Returns the quota in bytes, or a negative number if there is none. */
    public long maxBytes() {
        return maxBytes;
    }

    private static void logQuota(long configuredBytes) {
        if (configuredBytes < 0) {
            LOG.log(
                    INFO,
                    "disabled backend quota",
                    LogFields.of("quota-name", "kv", "quota-size-bytes", configuredBytes));
            return;
        }
        if (configuredBytes == 0) {
            LOG.log(
                    INFO,
                    "enabled backend quota with default value",
                    logFields(MaintenanceConfig.DEFAULT_QUOTA_BYTES));
            return;
        }
        if (configuredBytes > MAX_SUGGESTED_BYTES) {
            var fields = logFields(configuredBytes);
            fields.put("quota-maximum-size-bytes", MAX_SUGGESTED_BYTES);
            fields.put("quota-maximum-size", ByteSizes.format(MAX_SUGGESTED_BYTES));
            LOG.log(WARNING, "quota exceeds the maximum value", fields);
        }
        LOG.log(INFO, "enabled backend quota", logFields(configuredBytes));
    }

    private static Map<String, Object> logFields(long bytes) {
        return LogFields.of(
                "quota-name",
                "kv",
                "quota-size-bytes",
                bytes,
                "quota-size",
                ByteSizes.format(bytes));
    }
}
