package io.quorate.engine.node.storage;

import static java.lang.System.Logger.Level.ERROR;
import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.LogFields;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.QuotaCost;
import io.quorate.engine.state.model.Alarm;
import io.quorate.spi.storage.StorageException;

import java.util.EnumSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Tracks whether the disk is full. While it is, the member rejects commands that add data, as all
 * members do under the NOSPACE alarm, and proposes that alarm. The alarm is an ordinary log entry,
 * so it may itself have to wait for space. It stays active until an operator disarms it.
 * Thread-safe.
 */
public final class DiskSpaceMonitor {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.node");

    /**
     * The retry interval in ticks, which is one second by default. A write to a full disk can be
     * slow to fail and blocks other work meanwhile.
     */
    public static final int RETRY_TICKS = 10;

    private final Alarm alarm;
    private final Supplier<List<Alarm>> activeAlarms;

    private final Set<Component> fullComponents = EnumSet.noneOf(Component.class);
    private volatile boolean rejectingWrites;
    private volatile long stateBufferBytes;
    private volatile boolean stateFull;
    private volatile boolean alarmPending;
    private CompletableFuture<?> alarmProposal = CompletableFuture.completedFuture(null);
    private int ticksWhileFull;

    /** The component whose write failed. */
    public enum Component {
        LOG("Raft log"),
        STATE("state store"),
        /**
         * A received snapshot. A failure to store it does not block client writes, which may need
         * much less space.
         */
        SNAPSHOT("snapshot from the leader");

        private final String description;

        Component(String description) {
            this.description = description;
        }
    }

    /**
     * Creates a monitor.
     *
     * @param activeAlarms supplies the active alarms of the cluster
     */
    public DiskSpaceMonitor(long memberId, Supplier<List<Alarm>> activeAlarms) {
        this.alarm = new Alarm(memberId, Alarm.NOSPACE);
        this.activeAlarms = activeAlarms;
    }

    /**
     * Reports that a write failed for lack of space. The write had no effect and will be retried.
     */
    public void onNoSpace(Component component, StorageException.NoSpaceException cause) {
        alarmPending = true;
        if (setFull(component, true)) {
            LOG.log(
                    ERROR,
                    "no space left for the "
                            + component.description
                            + "; serving reads and rejecting writes; free space on the disk of the"
                            + " data directory, then clear the alarm with etcdctl alarm disarm",
                    LogFields.of(
                            "local-member-id",
                            memberIdHex(),
                            "error",
                            String.valueOf(cause.getMessage())));
        }
    }

    /** Reports that all failed writes of a component have now succeeded. */
    public void onSpaceAvailable(Component component) {
        // The snapshot may already include both the alarm and its disarming, so do not raise the
        // alarm again.
        if (component == Component.SNAPSHOT && !rejectingWrites) {
            alarmPending = false;
        }
        if (setFull(component, false)) {
            LOG.log(
                    INFO,
                    "disk space is available again for the " + component.description,
                    LogFields.of("local-member-id", memberIdHex()));
        }
    }

    private String memberIdHex() {
        return Long.toHexString(alarm.memberId());
    }

    private synchronized boolean setFull(Component component, boolean isFull) {
        boolean changed = isFull ? fullComponents.add(component) : fullComponents.remove(component);
        stateFull = fullComponents.contains(Component.STATE);
        rejectingWrites = stateFull || fullComponents.contains(Component.LOG);
        return changed;
    }

    /** Records how many more bytes of changes the apply loop can keep in memory. */
    public void setStateBufferBytes(long bytes) {
        stateBufferBytes = bytes;
    }

    /**
     * Returns the heap size of the changes that can be applied without waiting for disk space, or
     * empty if the state store has space.
     */
    public OptionalLong stateBufferBytes() {
        return stateFull ? OptionalLong.of(stateBufferBytes) : OptionalLong.empty();
    }

    /** Returns whether the log or the state store is waiting for space. */
    public boolean isDiskFull() {
        return rejectingWrites;
    }

    /** Returns whether a command may be proposed: it adds no data, or the disk has space. */
    public boolean admits(Command command) {
        return !rejectingWrites || QuotaCost.of(command) == 0;
    }

    /**
     * Returns the active alarms, including this member's NOSPACE alarm if the disk is full but the
     * alarm has not been replicated yet.
     */
    public List<Alarm> alarms() {
        List<Alarm> currentAlarms = activeAlarms.get();
        if (!rejectingWrites || currentAlarms.contains(alarm)) {
            return currentAlarms;
        }
        return Stream.concat(Stream.of(alarm), currentAlarms.stream()).toList();
    }

    /**
     * Proposes a pending alarm and periodically retries the commit. Called by the ticker thread.
     *
     * @param retryCommit retries the commit of the state store
     */
    public void tick(Function<Alarm, CompletableFuture<?>> proposeAlarm, Runnable retryCommit) {
        if (rejectingWrites && ++ticksWhileFull % RETRY_TICKS == 0) {
            retryCommit.run();
        }

        if (!alarmPending) {
            return;
        }
        // The alarm may have arrived in a snapshot, in which case the proposal does not complete
        // here.
        if (activeAlarms.get().contains(alarm)) {
            alarmPending = false;
        } else if (alarmProposal.isDone()) {
            alarmProposal = proposeAlarm.apply(alarm).thenRun(() -> alarmPending = false);
        }
    }
}
