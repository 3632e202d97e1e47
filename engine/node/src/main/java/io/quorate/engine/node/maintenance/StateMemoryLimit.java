package io.quorate.engine.node.maintenance;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.QuotaCost;
import io.quorate.engine.state.model.Alarm;

import java.util.List;
import java.util.function.LongSupplier;

/**
 * Keeps the replicated state within its share of the memory budget. Like {@link BackendQuota}, it
 * never changes the effect of a command: it only rejects proposals and triggers the NOSPACE alarm,
 * which stops growth on all members. Thread-safe, except where noted.
 */
public final class StateMemoryLimit {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    /** The heap size up to which users and roles may grow under the NOSPACE alarm. */
    private static final long AUTH_ALLOWANCE_BYTES = 4 << 20;

    private final long shareBytes;
    private final LongSupplier usedBytes;

    /** The size above which the state has grown. Confined to the apply thread. */
    private long baselineBytes;

    /**
     * Creates the limit, and logs a warning if the state already exceeds it.
     *
     * @param shareBytes the state's share of the heap
     * @param usedBytes supplies the heap that the state retains
     */
    public StateMemoryLimit(long shareBytes, LongSupplier usedBytes) {
        this.shareBytes = shareBytes;
        this.usedBytes = usedBytes;
        this.baselineBytes = usedBytes.getAsLong();
        if (baselineBytes > shareBytes) warn("state exceeds its memory share");
    }

    /** Returns whether a command may be proposed: the state has room, or the command needs none. */
    public boolean admits(Command command) {
        return usedBytes.getAsLong() <= shareBytes || !mayGrowState(command);
    }

    /**
     * Returns whether a command may be proposed in view of the other members' memory. As in etcd,
     * the NOSPACE alarm does not block auth changes when they are applied. Without this limit, they
     * could exhaust the heap of the member that raised it.
     *
     * @param authBytes the heap that users and roles retain
     */
    public static boolean admitsUnderAlarms(Command command, List<Alarm> alarms, long authBytes) {
        return authBytes <= AUTH_ALLOWANCE_BYTES
                || !(command instanceof AuthCommand && mayGrowState(command))
                || alarms.stream().noneMatch(alarm -> alarm.type() == Alarm.NOSPACE);
    }

    /** Returns whether a command may increase the memory usage of the state. */
    public static boolean mayGrowState(Command command) {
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

    /** Returns how far the state exceeds its share. */
    public SpacePressure pressure() {
        return SpacePressure.of(usedBytes.getAsLong(), shareBytes);
    }

    /**
     * Checks the state after entries were applied. This protects a member that has less memory than
     * the proposing one. Apply thread only.
     *
     * <p>A member that is catching up may exceed its share by a quarter. Otherwise a replay of the
     * log would raise an alarm that the operator has already resolved. Compacted history never
     * raises the alarm; the apply loop deletes it before the state grows beyond that quarter.
     *
     * @param caughtUp whether all committed entries are applied
     * @param compacting whether a compaction has records left to delete
     * @return whether to raise the alarm
     */
    public boolean update(boolean caughtUp, boolean compacting) {
        long bytes = usedBytes.getAsLong();
        if (compacting) {
            // Growth during a compaction must still count when the compaction has finished.
            baselineBytes = Math.min(baselineBytes, bytes);
            return false;
        }
        boolean grew = bytes > baselineBytes;
        baselineBytes = bytes;
        SpacePressure pressure = SpacePressure.of(bytes, shareBytes);
        return grew
                && (caughtUp ? pressure != SpacePressure.NONE : pressure == SpacePressure.CRITICAL);
    }

    /** Logs the cause of the alarm, which tells it from an exceeded backend quota. */
    public void logAlarm() {
        warn("state exceeds its memory share; raising alarm");
    }

    SpaceCompactor.Space space() {
        return new SpaceCompactor.Space("memory", shareBytes, usedBytes);
    }

    long shareBytes() {
        return shareBytes;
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
