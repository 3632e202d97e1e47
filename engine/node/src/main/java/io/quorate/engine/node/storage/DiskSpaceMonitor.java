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
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Whether the disk takes what this member writes. While it does not, the member refuses at once
 * what adds to the store, as everybody does under the alarm NOSPACE; and it raises that alarm,
 * which is an entry of the log like any other and so may have to wait for space itself. The alarm
 * stays until an operator clears it. Any thread.
 */
public final class DiskSpaceMonitor {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.node");

    /** A second: to find out that a disk is full can take a while, and others wait meanwhile. */
    public static final int RETRY_TICKS = 10;

    private final Alarm alarm;
    private final Supplier<List<Alarm>> activeAlarms;
    private final Function<Alarm, CompletableFuture<?>> proposeAlarm;
    private final Runnable retryCommit;
    private final Set<Component> fullComponents = EnumSet.noneOf(Component.class);
    private volatile boolean rejectingWrites;
    private volatile boolean alarmPending;
    private CompletableFuture<?> attempt = CompletableFuture.completedFuture(null);
    private int ticksWhileFull;

    /** What finds no space. */
    public enum Component {
        LOG("Raft log"),
        STATE("state"),
        /** Of another member. It says nothing about writes, which may need much less. */
        SNAPSHOT("snapshot of the leader");

        private final String description;

        Component(String description) {
            this.description = description;
        }
    }

    /**
     * @param activeAlarms the alarms of the cluster
     * @param proposeAlarm proposes one
     * @param retryCommit has the state tried again
     */
    public DiskSpaceMonitor(
            long memberId,
            Supplier<List<Alarm>> activeAlarms,
            Function<Alarm, CompletableFuture<?>> proposeAlarm,
            Runnable retryCommit) {
        this.alarm = new Alarm(memberId, Alarm.NOSPACE);
        this.activeAlarms = activeAlarms;
        this.proposeAlarm = proposeAlarm;
        this.retryCommit = retryCommit;
    }

    /** A write found no space; nothing of it was done, and it is tried again. */
    public void onNoSpace(Component component, StorageException.NoSpaceException cause) {
        alarmPending = true;
        if (setFull(component, true)) {
            LOG.log(
                    ERROR,
                    "no space left for the "
                            + component.description
                            + "; reads go on, writes are refused; free space on the disk of the"
                            + " data directory, then clear the alarm with etcdctl alarm disarm",
                    LogFields.of("local-member-id", memberHex(), "error", cause.getMessage()));
        }
    }

    /** All that was refused is written. */
    public void onSpaceAvailable(Component component) {
        // It may have come from after the alarm, and its end.
        if (component == Component.SNAPSHOT && !rejectingWrites) {
            alarmPending = false;
        }
        if (setFull(component, false)) {
            LOG.log(
                    INFO,
                    "there is space again for the " + component.description,
                    LogFields.of("local-member-id", memberHex()));
        }
    }

    private String memberHex() {
        return Long.toHexString(alarm.memberId());
    }

    private synchronized boolean setFull(Component component, boolean isFull) {
        boolean changed = isFull ? fullComponents.add(component) : fullComponents.remove(component);
        rejectingWrites =
                fullComponents.contains(Component.LOG) || fullComponents.contains(Component.STATE);
        return changed;
    }

    /** Whether the command may be proposed now: it adds nothing, or there is space. */
    public boolean admits(Command command) {
        return !rejectingWrites || QuotaCost.of(command) == 0;
    }

    /** The alarms of the cluster, with that of this member also while it waits for space. */
    public List<Alarm> alarms() {
        List<Alarm> all = activeAlarms.get();
        if (!rejectingWrites || all.contains(alarm)) {
            return all;
        }
        return Stream.concat(Stream.of(alarm), all.stream()).toList();
    }

    /** Raises the alarm that is owed, and looks for space now and then. The ticker's thread. */
    public void tick() {
        if (rejectingWrites && ++ticksWhileFull % RETRY_TICKS == 0) {
            retryCommit.run();
        }
        raiseAlarm();
    }

    private void raiseAlarm() {
        if (!alarmPending) {
            return;
        }
        // A snapshot may have brought it, and then nobody here hears of the attempt's end.
        if (activeAlarms.get().contains(alarm)) {
            alarmPending = false;
        } else if (attempt.isDone()) {
            attempt = proposeAlarm.apply(alarm).thenRun(() -> alarmPending = false);
        }
    }
}
