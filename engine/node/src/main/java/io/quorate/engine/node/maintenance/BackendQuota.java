package io.quorate.engine.node.maintenance;

import static io.quorate.engine.settings.MemberSettings.QUOTA_BACKEND_BYTES;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.ByteSizes;
import io.quorate.api.common.LogFields;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.MemberSettings;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.QuotaCost;

import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Limits the live data in the state store. The quota is a local setting, so it never changes the
 * effect of a command. It only rejects proposals and triggers the NOSPACE alarm, which then applies
 * to all members. Thread-safe.
 *
 * <p>The size of compacted history is known only once it has been deleted. Until then the quota
 * admits every command, and the apply loop bounds the size by its {@link #pressure}.
 */
public final class BackendQuota {
    /** A larger quota is logged as a warning. */
    private static final long MAX_SUGGESTED_BYTES = 8L << 30;

    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    private final long maxBytes;
    private final LongSupplier stateSize;
    private final BooleanSupplier hasCompactedHistory;

    /**
     * Creates the quota and logs it.
     *
     * @param stateSize supplies the bytes that count against the quota
     * @param hasCompactedHistory whether those bytes may include compacted history
     */
    public BackendQuota(
            Configuration config, LongSupplier stateSize, BooleanSupplier hasCompactedHistory) {
        this.hasCompactedHistory = hasCompactedHistory;
        this.maxBytes = MemberSettings.effectiveQuotaBytes(config);
        this.stateSize = stateSize;
        logQuota(config.get(QUOTA_BACKEND_BYTES));
    }

    /**
     * Returns whether a command fits within the quota.
     *
     * @param pendingBytes bytes that are applied but not yet on disk
     */
    public boolean admits(Command command, long pendingBytes) {
        return admits(QuotaCost.of(command), pendingBytes);
    }

    /** Like {@link #admits(Command, long)}, given the {@link QuotaCost} of the command. */
    public boolean admits(long cost, long pendingBytes) {
        // Check for history first: a compaction that ends in between has then reduced the size.
        if (maxBytes < 0 || hasCompactedHistory.getAsBoolean()) {
            return true;
        }
        return cost == 0 || stateSize.getAsLong() + pendingBytes + cost < maxBytes;
    }

    /**
     * Returns how far the state exceeds the quota.
     *
     * @param pendingBytes bytes that are applied but not yet on disk
     */
    public SpacePressure pressure(long pendingBytes) {
        if (maxBytes < 0) return SpacePressure.NONE;
        return SpacePressure.of(stateSize.getAsLong() + pendingBytes, maxBytes);
    }

    /** Returns the quota in bytes, or a negative number if there is none. */
    public long maxBytes() {
        return maxBytes;
    }

    SpaceCompactor.Space space() {
        return new SpaceCompactor.Space("quota", maxBytes, stateSize);
    }

    private void logQuota(long configuredBytes) {
        if (configuredBytes < 0) {
            LOG.log(
                    INFO,
                    "disabled backend quota",
                    LogFields.of("quota-name", "kv", "quota-size-bytes", configuredBytes));
            return;
        }
        if (configuredBytes == 0) {
            LOG.log(INFO, "enabled backend quota with default value", logFields(maxBytes));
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
