package io.quorate.engine.node;

import static java.lang.System.Logger.Level.ERROR;
import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.runtime.FailureHandler;
import io.quorate.engine.raft.LostEntriesException;
import io.quorate.engine.state.compat.UnsupportedEntryException;
import io.quorate.spi.storage.StorageException;

import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Coordinates the three ways in which a member stops:
 *
 * <ul>
 *   <li>Gracefully: {@link Node#close} calls {@link #beginGracefulShutdown}.
 *   <li>On a fatal error: {@link #fail} halts the components and then notifies the listener.
 *   <li>On removal: {@link #onRemoved} notifies the listener after a delay, and the listener closes
 *       the node.
 * </ul>
 *
 * <p>Thread-safe, except that only the ticker thread may call {@link #tick()}.
 */
final class ShutdownCoordinator implements FailureHandler {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    /** How long a removed member keeps running, so that its last responses are delivered. */
    private static final Duration REMOVAL_DELAY = Duration.ofSeconds(1);

    private final String memberIdHex;
    private final boolean automatic;
    private final Duration tickInterval;
    private final NodeListener listener;
    private final Runnable halt;
    private final AtomicBoolean failureReported = new AtomicBoolean();
    private final AtomicBoolean removed = new AtomicBoolean();
    // Ticks until the listener is notified of the removal; negative if no notification is due.
    private final AtomicLong ticksUntilRemovalNotice = new AtomicLong(-1);
    private volatile boolean stopping;
    private volatile boolean failed;

    /**
     * Creates a coordinator.
     *
     * @param automatic whether the membership is automatic, so that members are replaced without an
     *     operator
     * @param tickInterval the interval between calls of {@link #tick()}
     * @param halt stops the components after a failure, without waiting for them
     */
    ShutdownCoordinator(
            long memberId,
            boolean automatic,
            Duration tickInterval,
            NodeListener listener,
            Runnable halt) {
        this.memberIdHex = Long.toHexString(memberId);
        this.automatic = automatic;
        this.tickInterval = tickInterval;
        this.listener = listener;
        this.halt = halt;
    }

    /** Returns whether the member is stopping. New requests then fail with STOPPED. */
    boolean isStopping() {
        return stopping;
    }

    @Override
    public boolean hasFailed() {
        return failed;
    }

    /** Returns whether the member is known to have been removed from the cluster. */
    boolean isRemoved() {
        return removed.get();
    }

    /** Begins a graceful shutdown. */
    void beginGracefulShutdown() {
        stopping = true;
    }

    @Override
    public void fail(Throwable cause) {
        if (!failureReported.compareAndSet(false, true)) {
            return;
        }
        failed = true;
        stopping = true;
        Throwable rootCause =
                cause instanceof CompletionException e && e.getCause() != null
                        ? e.getCause()
                        : cause;
        try {
            halt.run();
            LOG.log(
                    ERROR,
                    failureMessage(rootCause),
                    LogFields.of(
                            "local-member-id", memberIdHex, "error", String.valueOf(rootCause)));
        } finally {
            // Also if the heap is still exhausted.
            listener.failed(rootCause);
        }
    }

    /** Returns the log message for a fatal error, with the operator's next step. */
    private String failureMessage(Throwable cause) {
        return switch (cause) {
            case StorageException.NoSpaceException e ->
                    "no space left for the Raft log or the state store; free space on the disk"
                            + " of the data directory, then restart this member";
            case StorageException.CorruptionException e
                    when e.getCause() instanceof UnsupportedEntryException ->
                    "stopping before a log entry that this release cannot apply exactly as the"
                            + " other members do; the data is intact; see \"When a member stops\" in"
                            + " docs/operations/migrate-from-etcd.md";
            case StorageException.CorruptionException _, LostEntriesException _ when automatic ->
                    "the data is corrupt or has been rolled back; restart this member, and the"
                            + " cluster replaces it";
            case LostEntriesException _ ->
                    "the data directory lacks entries that this member has acknowledged, as an older copy does; see \"Replace a member\" in docs/operations/membership.md";
            case StorageException.CorruptionException e ->
                    "data corruption detected; replace this member, or restore the cluster from a backup";
            case StorageException e ->
                    "storage failure; check the disk of the data directory, then restart this"
                            + " member";
            default -> "stopping after a fatal error";
        };
    }

    /** Handles the removal of this member, as learned from the state machine or from a peer. */
    void onRemoved() {
        if (!removed.compareAndSet(false, true)) {
            return;
        }
        if (automatic) {
            LOG.log(
                    INFO,
                    "the member has been removed from the cluster",
                    LogFields.of("local-member-id", memberIdHex));
        } else {
            logManualRemoval();
        }
        ticksUntilRemovalNotice.set(Math.max(1, REMOVAL_DELAY.dividedBy(tickInterval)));
    }

    private void logManualRemoval() {
        LOG.log(
                WARNING,
                "server error",
                LogFields.of(
                        "local-member-id",
                        memberIdHex,
                        "error",
                        "the member has been permanently removed from the cluster"));
        LOG.log(
                WARNING,
                "data-dir used by this member must be removed",
                LogFields.of(
                        "hint",
                        "to rejoin, run \"etcdctl member remove\" for any member that has this"
                                + " member's peer URL, then \"etcdctl member add --learner\", and start"
                                + " this member with an empty data directory and the printed settings;"
                                + " if it is to vote, then run \"etcdctl member promote\""));
    }

    /** Advances the removal delay by one tick. */
    void tick() {
        if (ticksUntilRemovalNotice.get() >= 0 && ticksUntilRemovalNotice.getAndDecrement() == 0) {
            listener.removed();
        }
    }
}
