package io.quorate.engine.node;

import io.quorate.engine.node.apply.ApplyLoop;
import io.quorate.engine.node.lease.Lessor;
import io.quorate.engine.node.membership.ClusterVersionMonitor;
import io.quorate.engine.node.raft.RaftEvent;
import io.quorate.engine.node.raft.RaftInbox;
import io.quorate.engine.node.raft.RaftLoop;
import io.quorate.engine.node.runtime.NodeRuntime;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.state.StateReader;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Forwards the output of the Raft loop to the other components. */
record RaftCallbacks(
        long memberId,
        Duration tick,
        StateReader state,
        ApplyLoop applyLoop,
        Lessor lessor,
        ClusterVersionMonitor versionMonitor,
        RaftInbox inbox,
        Optional<PeerManager> peers,
        ShutdownCoordinator shutdown,
        NodeRuntime runtime)
        implements RaftLoop.Callbacks {
    /** Staggers the campaigns of an early election: 25 ms apart with the default heartbeat. */
    private static final int EARLY_CAMPAIGNS_PER_TICK = 4;

    @Override
    public void apply(List<Entry> entries, List<Message> responses) {
        applyLoop.apply(entries, responses);
    }

    @Override
    public void onLeaderReady(long term) {
        lessor.promote(term);
        versionMonitor.updateIfNeeded();
    }

    @Override
    public void onLeadershipLost() {
        lessor.demote();
    }

    @Override
    public void onHeartbeat() {
        lessor.onHeartbeat();
    }

    @Override
    public void onLeaderAppend(List<Entry> entries) {
        lessor.onAppended(entries);
    }

    @Override
    public boolean isNativeProtocol() {
        return !state.protocol().isEtcdCompatible();
    }

    @Override
    public void scheduleEarlyCampaign(int rank) {
        Runnable campaign = () -> inbox.post(RaftEvent.Signal.CAMPAIGN_EARLY);
        long delayNanos = rank * tick.toNanos() / EARLY_CAMPAIGNS_PER_TICK;
        if (rank == 0) campaign.run();
        else runtime.workers().executeAfter(delayNanos, "early-campaign", campaign);
    }

    @Override
    public void onMembershipChanged() {
        peers.ifPresent(present -> present.updatePeers(state.membership().members()));
        if (state.membership().isRemoved(memberId)) {
            shutdown.onRemoved();
        }
    }

    @Override
    public void onFailure(Throwable cause) {
        shutdown.fail(cause);
    }
}
