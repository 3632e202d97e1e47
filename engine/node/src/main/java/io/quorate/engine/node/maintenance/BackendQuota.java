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
 * The limit of the state's size (SE-44 to SE-47). It is this member's own, so it never decides what
 * a command does: it refuses proposals, and it raises the alarm that then binds all members. Any
 * thread.
 */
public final class BackendQuota {
    /** Above this the log warns. */
    private static final long MAX_SUGGESTED_BYTES = 8L << 30;

    private static final System.Logger LOG = System.getLogger("io.quorate.engine.node");

    private final long maxBytes;
    private final LongSupplier size;

    /**
     * @param size bytes of the state on disk
     */
    public BackendQuota(MaintenanceConfig config, LongSupplier size) {
        this.maxBytes = config.effectiveQuotaBytes();
        this.size = size;
        log(config.quotaBytes());
    }

    /** Whether there is room for what the command may add. */
    public boolean admits(Command command) {
        return admits(command, 0);
    }

    /**
     * As {@link #admits(Command)}.
     *
     * @param pendingBytes that are about to be added to the state
     */
    public boolean admits(Command command, long pendingBytes) {
        if (maxBytes < 0) {
            return true;
        }
        long cost = QuotaCost.of(command);
        return cost == 0 || size.getAsLong() + pendingBytes + cost < maxBytes;
    }

    /** The limit, negative for none. */
    public long maxBytes() {
        return maxBytes;
    }

    private static void log(long configuredBytes) {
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
                    fields(MaintenanceConfig.DEFAULT_QUOTA_BYTES));
            return;
        }
        if (configuredBytes > MAX_SUGGESTED_BYTES) {
            var fields = fields(configuredBytes);
            fields.put("quota-maximum-size-bytes", MAX_SUGGESTED_BYTES);
            fields.put("quota-maximum-size", ByteSizes.format(MAX_SUGGESTED_BYTES));
            LOG.log(WARNING, "quota exceeds the maximum value", fields);
        }
        LOG.log(INFO, "enabled backend quota", fields(configuredBytes));
    }

    private static Map<String, Object> fields(long bytes) {
        return LogFields.of(
                "quota-name",
                "kv",
                "quota-size-bytes",
                bytes,
                "quota-size",
                ByteSizes.format(bytes));
    }
}
