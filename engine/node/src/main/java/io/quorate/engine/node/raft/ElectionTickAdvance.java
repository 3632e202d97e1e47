package io.quorate.engine.node.raft;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.runtime.Ticker;

import java.time.Duration;
import java.util.function.IntConsumer;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;

/**
 * Shortens the first election timeout, like etcd's {@code --initial-election-tick-advance}. Once
 * several peers are connected, an existing leader would be noticed within one heartbeat, so all but
 * two ticks of the timeout are skipped. The remaining two give such a leader time to send its
 * heartbeat, so a restarted member does not disrupt it. If the peers do not connect within five
 * seconds, the full timeout applies.
 */
public final class ElectionTickAdvance implements AutoCloseable {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    /** How often the peer connections are polled. */
    public static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    public static final Duration MAX_WAIT = Duration.ofSeconds(5);

    private static final int REMAINING_TICKS = 2;

    private final String memberIdHex;
    private final int electionTicks;
    private final IntSupplier activePeers;
    private final IntConsumer advanceTicks;
    private final LongSupplier nanoTime;
    private final long deadline;
    private final Ticker.Handle pollHandle;

    /**
     * Starts polling.
     *
     * @param activePeers supplies the number of connected peers
     * @param advanceTicks receives the number of ticks to skip; called at most once
     */
    public ElectionTickAdvance(
            long memberId,
            int electionTicks,
            IntSupplier activePeers,
            IntConsumer advanceTicks,
            LongSupplier nanoTime,
            Ticker ticker) {
        this.memberIdHex = Long.toHexString(memberId);
        this.electionTicks = electionTicks;
        this.activePeers = activePeers;
        this.advanceTicks = advanceTicks;
        this.nanoTime = nanoTime;
        this.deadline = nanoTime.getAsLong() + MAX_WAIT.toNanos();
        LOG.log(
                INFO,
                "starting initial election tick advance",
                LogFields.of("election-ticks", electionTicks));
        // The lock delays the first poll until the handle is assigned.
        synchronized (this) {
            this.pollHandle = ticker.start(POLL_INTERVAL, this::poll);
        }
    }

    private synchronized void poll() {
        int activePeerCount = activePeers.getAsInt();
        if (activePeerCount > 1) {
            pollHandle.close();
            int ticks = electionTicks - REMAINING_TICKS;
            LOG.log(
                    INFO,
                    "initialized peer connections; fast-forwarding election ticks",
                    LogFields.of(
                            "local-member-id",
                            memberIdHex,
                            "forward-ticks",
                            ticks,
                            "election-ticks",
                            electionTicks,
                            "active-remote-members",
                            activePeerCount));
            advanceTicks.accept(ticks);
        } else if (nanoTime.getAsLong() - deadline >= 0) {
            pollHandle.close();
        }
    }

    /** Stops polling. */
    @Override
    public synchronized void close() {
        pollHandle.close();
    }
}
