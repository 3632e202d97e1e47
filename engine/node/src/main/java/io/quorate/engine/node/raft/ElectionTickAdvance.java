package io.quorate.engine.node.raft;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.runtime.Ticker;

import java.time.Duration;
import java.util.function.IntConsumer;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;

/**
 * Shortens the first wait for a leader (RA-06). A member that has reached several others would have
 * heard of a leader by the next heartbeat, if there were one; so once that is so, all ticks of an
 * election timeout but two are taken at once. The two are for the heartbeat of a leader that there
 * is: a member that comes back must not stand against it. A member that reaches nobody within five
 * seconds waits for its ticks as usual.
 */
public final class ElectionTickAdvance implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.node");

    /** How often the connections are looked at, and for how long. */
    public static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    public static final Duration MAX_WAIT = Duration.ofSeconds(5);

    private static final int REMAINING_TICKS = 2;

    private final String memberHex;
    private final int electionTicks;
    private final IntSupplier activePeers;
    private final IntConsumer advance;
    private final LongSupplier nanoTime;
    private final long deadline;
    private final Ticker.Handle polls;

    /**
     * @param activePeers how many others messages get through to; called at each look
     * @param advance takes the ticks that are not to be waited for; called once or never
     */
    public ElectionTickAdvance(
            long memberId,
            int electionTicks,
            IntSupplier activePeers,
            IntConsumer advance,
            LongSupplier nanoTime,
            Ticker ticker) {
        this.memberHex = Long.toHexString(memberId);
        this.electionTicks = electionTicks;
        this.activePeers = activePeers;
        this.advance = advance;
        this.nanoTime = nanoTime;
        this.deadline = nanoTime.getAsLong() + MAX_WAIT.toNanos();
        LOG.log(
                INFO,
                "starting initial election tick advance",
                LogFields.of("election-ticks", electionTicks));
        // The first look waits until there is a handle to close.
        synchronized (this) {
            this.polls = ticker.start(POLL_INTERVAL, this::poll);
        }
    }

    private synchronized void poll() {
        int active = activePeers.getAsInt();
        if (active > 1) {
            polls.close();
            int ticks = electionTicks - REMAINING_TICKS;
            LOG.log(
                    INFO,
                    "initialized peer connections; fast-forwarding election ticks",
                    LogFields.of(
                            "local-member-id",
                            memberHex,
                            "forward-ticks",
                            ticks,
                            "election-ticks",
                            electionTicks,
                            "active-remote-members",
                            active));
            advance.accept(ticks);
        } else if (nanoTime.getAsLong() - deadline >= 0) {
            polls.close();
        }
    }

    /** Looks no more. */
    @Override
    public synchronized void close() {
        polls.close();
    }
}
