package io.quorate.engine.node.maintenance;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.QuotaCost;

import java.util.function.LongSupplier;

/**
 * Keeps the replicated state within its share of the memory budget. Like {@link BackendQuota}, it
 * never changes the effect of a command: it only rejects proposals and triggers the NOSPACE alarm,
 * which stops growth on all members. Thread-safe, except where noted.
 */
public final class StateMemoryLimit {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.node");

    /** What compaction can do to reduce the state. */
    public enum Compaction {
        /** There are revisions after the compact revision. */
        POSSIBLE,
        /** A compaction has records left to delete. */
        RUNNING,
        /** The store is compacted to its current revision. */
        COMPLETE
    }

    private final long shareBytes;
    private final LongSupplier usedBytes;

    /** The share, or a little more after a complete compaction; see {@link #update}. */
    private volatile long maxBytes;

    /** Confined to the apply thread. */
    private long previousBytes;

    private volatile Compaction compaction = Compaction.POSSIBLE;

    /**
     * Creates the limit, and logs a warning if the state already exceeds it.
     *
     * @param shareBytes the state's share of the heap
     * @param usedBytes supplies the heap that the state retains
     */
    public StateMemoryLimit(long shareBytes, LongSupplier usedBytes) {
        this.shareBytes = shareBytes;
        this.maxBytes = shareBytes;
        this.usedBytes = usedBytes;
        this.previousBytes = usedBytes.getAsLong();
        if (previousBytes > maxBytes) warn("state exceeds its memory share; writes are rejected");
    }

    /** Returns whether a command may be proposed: the state has room, or the command needs none. */
    public boolean admits(Command command) {
        return usedBytes.getAsLong() <= maxBytes || !mayGrowState(command);
    }

    private static boolean mayGrowState(Command command) {
        return switch (command) {
            case AuthCommand.UserAdd _,
                    AuthCommand.UserChangePassword _,
                    AuthCommand.UserGrantRole _,
                    AuthCommand.RoleAdd _,
                    AuthCommand.RoleGrantPermission _ ->
                    true;
            default -> QuotaCost.of(command) > 0;
        };
    }

    /** Returns whether a running compaction may make room without the operator's help. */
    public boolean isCompacting() {
        return compaction == Compaction.RUNNING;
    }

    /**
     * Checks the state after entries were applied. This protects a member that has less memory than
     * the proposing one. Apply thread only.
     *
     * <p>The state may exceed its share by a quarter while the excess may be temporary. Otherwise a
     * member that replays its log would raise an alarm that the operator has already resolved.
     *
     * <p>The same margin keeps the cluster recoverable. Keys that were deleted at the compact
     * revision stay in the index until a later revision is compacted, and only a write creates one.
     * A complete compaction therefore leaves room for some writes. The limit returns to the share
     * as the state shrinks.
     *
     * @param caughtUp whether all committed entries are applied
     * @return whether to raise the alarm
     */
    public boolean update(boolean caughtUp, Compaction compaction) {
        long bytes = usedBytes.getAsLong();
        long ceilingBytes = shareBytes + shareBytes / 4;
        boolean justCompleted = compaction == Compaction.COMPLETE && this.compaction != compaction;
        long bytesWithRoom = Math.clamp(bytes + shareBytes / 8, shareBytes, ceilingBytes);
        if (justCompleted || bytesWithRoom < maxBytes) maxBytes = bytesWithRoom;
        this.compaction = compaction;
        boolean grew = bytes > previousBytes;
        previousBytes = bytes;
        return grew && bytes > (caughtUp && !isCompacting() ? maxBytes : ceilingBytes);
    }

    /** Logs the cause of the alarm, which tells it from an exceeded backend quota. */
    public void logAlarm() {
        warn("state exceeds its memory share; raising alarm");
    }

    private void warn(String message) {
        LOG.log(
                WARNING,
                message,
                LogFields.of(
                        "state-bytes",
                        usedBytes.getAsLong(),
                        "state-share-bytes",
                        shareBytes,
                        "resolution",
                        "delete keys and compact, or raise the memory limit; then disarm the"
                                + " NOSPACE alarm"));
    }
}
