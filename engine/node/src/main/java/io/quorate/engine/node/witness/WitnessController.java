package io.quorate.engine.node.witness;

import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.membership.WitnessClient;
import io.quorate.engine.node.raft.LogWriter;
import io.quorate.engine.node.raft.RaftEvent;
import io.quorate.engine.node.raft.RaftInbox;
import io.quorate.engine.node.raft.WitnessHooks;
import io.quorate.engine.raft.RawNode;
import io.quorate.engine.raft.protocol.Message;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * Runs a {@link WitnessSession} while this member is one of two voters, and a new one for each
 * configuration. Confined to the Raft thread, except where noted.
 */
public final class WitnessController implements WitnessHooks {
    private final long memberId;
    private final int electionTicks;
    private final WitnessClient client;
    private final TimelineGate timelines;
    private final Host host;
    private final RandomGenerator random;
    private final WitnessReporter reporter;

    private @Nullable WitnessSession session;
    private volatile @Nullable CompletableFuture<Void> releaseWaiter;

    /** The operations that the controller needs from its member. */
    public record Host(LogWriter log, RaftInbox inbox) {
        /**
         * Returns a future that completes when a restart cannot undo what Raft has applied, or
         * empty if the log cannot be written now.
         */
        Optional<CompletableFuture<Void>> saveCommit() {
            return log.saveCommit();
        }

        /** Makes the Raft thread call {@link #update} soon. Called on any thread. */
        void requestUpdate() {
            inbox.post(RaftEvent.Signal.WITNESS_UPDATE);
        }
    }

    /**
     * Creates a controller, and registers its metrics.
     *
     * @param random the source of nonces
     */
    public WitnessController(
            long memberId,
            int electionTicks,
            WitnessClient client,
            TimelineGate timelines,
            Host host,
            RandomGenerator random,
            MetricRegistry metrics) {
        this.memberId = memberId;
        this.electionTicks = electionTicks;
        this.client = client;
        this.timelines = timelines;
        this.host = host;
        this.random = random;
        this.reporter = new WitnessReporter(memberId, electionTicks, metrics);
    }

    /** Returns the status as of the last tick. Thread-safe. */
    public WitnessStatus status() {
        return reporter.status();
    }

    @Override
    public void onMessage(Message message) {
        if (session != null) session.peer.onMessage(message);
    }

    @Override
    public void updateTimeline(RawNode raft) {
        timelines.updateTimeline(raft);
    }

    @Override
    public void onMemberDown(RawNode raft, long downMemberId) {
        if (session != null) session.peer.onMemberDown(downMemberId);
        update(raft);
    }

    @Override
    public void tick(RawNode raft) {
        if (session != null) session.tick(raft);
        update(raft);
        reporter.tick();
    }

    @Override
    public void update(RawNode raft) {
        boolean diverged = timelines.hasDiverged();
        VoterPair pair = diverged ? null : timelines.voterPair().orElse(null);
        if (session != null && !session.pair.equals(pair)) {
            raft.setAlone(false);
            session = null;
        }
        if (session == null && pair != null) {
            session =
                    new WitnessSession(
                            memberId, pair, electionTicks, client, timelines, host, random);
            reporter.publish(WitnessReporter.STARTING);
        }
        if (diverged) reporter.publish(WitnessReporter.DIVERGED);
        else if (session == null) reporter.publish(WitnessReporter.INACTIVE);
        else session.update(raft).ifPresent(reporter::publish);
        CompletableFuture<Void> waiter = releaseWaiter;
        if (waiter != null && (session == null || !session.isReleasing())) waiter.complete(null);
    }

    /**
     * Waits until a claim that this member no longer needs is released, so that its peer can
     * continue after this member has stopped. Called by the thread that stops the member.
     */
    public void awaitRelease(Duration timeout) {
        var waiter = new CompletableFuture<Void>();
        releaseWaiter = waiter;
        host.requestUpdate();
        waiter.completeOnTimeout(null, timeout.toNanos(), TimeUnit.NANOSECONDS).join();
    }
}
