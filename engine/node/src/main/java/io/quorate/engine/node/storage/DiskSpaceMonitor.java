package io.quorate.engine.node.storage;

import static java.lang.System.Logger.Level.ERROR;
import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.LogFields;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.QuotaCost;
import io.quorate.spi.storage.StorageException;

import java.util.EnumSet;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Tracks whether the disk is full. {@code LocalSpace} decides what the member does meanwhile.
 * Thread-safe.
 */
public final class DiskSpaceMonitor {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    /**
     * The retry interval in ticks, which is one second by default. A write to a full disk can be
     * slow to fail and blocks other work meanwhile.
     */
    public static final int RETRY_TICKS = 10;

    /** For how long a snapshot counts as needed. The leader retries much sooner if it is. */
    static final int SNAPSHOT_EXPIRY_TICKS = 1200;

    private final long memberId;

    private final Set<Component> fullComponents = EnumSet.noneOf(Component.class);
    private volatile boolean rejectingWrites;
    private volatile long stateBufferBytes;
    private volatile boolean stateFull;
    private volatile boolean snapshotFull;
    private final AtomicInteger ticksSinceSnapshot = new AtomicInteger();
    private long lastAppliedIndex;
    private int ticksWhileFull;

    /** The component whose write failed. */
    public enum Component {
        LOG("Raft log"),
        STATE("state store"),
        /**
         * A received snapshot. Only the next attempt of the leader shows whether there is space
         * again.
         */
        SNAPSHOT("snapshot from the leader");

        private final String description;

        Component(String description) {
            this.description = description;
        }
    }

    public DiskSpaceMonitor(long memberId) {
        this.memberId = memberId;
    }

    /**
     * Reports that a write failed for lack of space. The write had no effect and will be retried.
     */
    public void onNoSpace(Component component, StorageException.NoSpaceException cause) {
        if (component == Component.SNAPSHOT) ticksSinceSnapshot.set(0);
        if (setFull(component, true)) {
            LOG.log(
                    ERROR,
                    "no space left for the "
                            + component.description
                            + "; free space on the disk of the data directory, and this member"
                            + " recovers by itself",
                    LogFields.of(
                            "local-member-id",
                            memberIdHex(),
                            "error",
                            String.valueOf(cause.getMessage())));
        }
    }

    /** Reports that all failed writes of a component have now succeeded. */
    public void onSpaceAvailable(Component component) {

        if (setFull(component, false)) {
            LOG.log(
                    INFO,
                    "disk space is available again for the " + component.description,
                    LogFields.of("local-member-id", memberIdHex()));
        }
    }

    private String memberIdHex() {
        return Long.toHexString(memberId);
    }

    private synchronized boolean setFull(Component component, boolean isFull) {
        boolean changed = isFull ? fullComponents.add(component) : fullComponents.remove(component);
        stateFull = fullComponents.contains(Component.STATE);
        rejectingWrites = stateFull || fullComponents.contains(Component.LOG);
        snapshotFull = fullComponents.contains(Component.SNAPSHOT);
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

    /** Returns whether this member needs a snapshot for which it had no space. */
    public boolean lacksSpaceForSnapshot() {
        return snapshotFull;
    }

    /**
     * Periodically retries the commit. Called by the ticker thread.
     *
     * @param retryCommit retries the commit of the state store
     */
    public void tick(long appliedIndex, Runnable retryCommit) {
        if (rejectingWrites && ++ticksWhileFull % RETRY_TICKS == 0) {
            retryCommit.run();
        }
        // Another leader may have the missing entries, and send no snapshot.
        if (snapshotFull
                && (appliedIndex > lastAppliedIndex
                        || ticksSinceSnapshot.incrementAndGet() >= SNAPSHOT_EXPIRY_TICKS)) {
            setFull(Component.SNAPSHOT, false);
        }
        lastAppliedIndex = appliedIndex;
    }
}
