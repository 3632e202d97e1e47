package io.quorate.engine.node;

import static io.quorate.engine.settings.ClusteringSettings.PRE_VOTE;
import static io.quorate.engine.settings.MemberSettings.ELECTION_TIMEOUT;
import static io.quorate.engine.settings.MemberSettings.HEARTBEAT_INTERVAL;
import static io.quorate.engine.settings.MemberSettings.INITIAL_ELECTION_TICK_ADVANCE;
import static io.quorate.engine.settings.MemberSettings.NAME;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.membership.IdentityStore;
import io.quorate.engine.node.raft.ElectionTickAdvance;
import io.quorate.engine.node.runtime.NodeRuntime;
import io.quorate.engine.node.runtime.Ticker;
import io.quorate.engine.node.runtime.Workers;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.raft.RaftRole;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Tests when a member first campaigns, with manual clocks and the minimum election timeout on every
 * member.
 */
@Timeout(120)
final class ElectionTickAdvanceTest {
    private static final int ELECTION_TICKS = 10;

    private final TestNetwork network = new TestNetwork(System::nanoTime);
    private final Map<String, ManualMember> members = new TreeMap<>();
    private final Map<String, List<String>> initialCluster = new TreeMap<>();

    ElectionTickAdvanceTest() {
        for (String peer : List.of("a", "b", "c")) {
            initialCluster.put(peer, List.of("http://" + peer + ":2380"));
        }
    }

    @AfterEach
    void closeAll() {
        members.values().forEach(member -> member.node.close());
        network.close();
    }

    @Test
    @Tag("RA-06")
    @Tag("FL-07")
    void connectedMemberCampaignsAfterTwoTicks() {
        ManualMember a = start("a", true);
        start("b", true);
        start("c", true);
        a.poll();
        a.tick();
        assertEquals(RaftRole.FOLLOWER, a.role());
        a.tick();
        a.awaitLeadership();
        assertFalse(a.isPolling());
    }

    @Test
    void founderWaitsTwoSecondsForFormerPeers() {
        initialCluster.keySet().retainAll(List.of("a"));
        ManualMember a = start("a", true);
        a.tick(19);
        assertEquals(RaftRole.FOLLOWER, a.role());
        a.tick(2);
        a.awaitLeadership();
    }

    @ParameterizedTest
    @Tag("RA-06")
    @ValueSource(strings = {"http://localhost:2380", "http://127.0.0.2:1", "http://[::1]:2380"})
    void founderOnPlaintextLoopbackCampaignsWithoutATick(String peerUrl) {
        initialCluster.clear();
        initialCluster.put("a", List.of(peerUrl));
        start("a", true).awaitLeadership();
    }

    @Test
    @Tag("FL-07")
    void waitsFullTimeoutWhenDisabled() {
        ManualMember a = start("a", false);
        start("b", false);
        start("c", false);
        assertFalse(a.isPolling());
        a.tick(ELECTION_TICKS - 1);
        assertEquals(RaftRole.FOLLOWER, a.role());
        a.tick();
        a.awaitLeadership();
    }

    @ParameterizedTest
    @Tag("FL-05")
    @Tag("FL-06")
    @Tag("FL-52")
    @CsvSource({"true, PRE_CANDIDATE", "false, CANDIDATE"})
    void campaignFollowsConfiguredTimeoutAndPreVote(boolean preVote, RaftRole expectedRole) {
        ManualMember a =
                start(
                        config("a", false)
                                .with(HEARTBEAT_INTERVAL, 250)
                                .with(ELECTION_TIMEOUT, 1500)
                                .with(PRE_VOTE, preVote));
        assertTrue(a.tickCallbacksByPeriod.containsKey(Duration.ofMillis(250)));
        a.tick(5);
        assertEquals(RaftRole.FOLLOWER, a.role());
        a.tick();
        assertEquals(expectedRole, a.role());
    }

    @Test
    void oneConnectedPeerDoesNotAdvanceTicks() {
        ManualMember a = start("a", true);
        start("b", true);
        a.poll();
        a.tick(2);
        assertEquals(RaftRole.FOLLOWER, a.role());
        assertTrue(a.isPolling());
        start("c", true);
        a.poll();
        assertFalse(a.isPolling());
    }

    @Test
    void stopsPollingAfterFiveSecondsWithoutPeers() {
        ManualMember a = start("a", true);
        a.advanceClock(ElectionTickAdvance.MAX_WAIT.minusNanos(1));
        a.poll();
        assertTrue(a.isPolling());
        a.advanceClock(Duration.ofNanos(1));
        a.poll();
        assertFalse(a.isPolling());
        start("b", true);
        start("c", true);
        a.tick(ELECTION_TICKS - 1);
        assertEquals(RaftRole.FOLLOWER, a.role());
    }

    @Test
    void doesNotAdvanceTicksWhenLeaderIsKnown() {
        ManualMember a = start("a", true);
        ManualMember b = start("b", true);
        start("c", true);
        a.poll();
        a.tick(2);
        a.awaitLeadership();
        // From now on the leader sends only heartbeats, and only when it is ticked.
        members.values().forEach(member -> TestMember.await(member.node.ready()));
        a.tick();
        Wait.until(() -> b.node.cluster().appliedIndex() == a.node.cluster().committedIndex());
        network.awaitDelivery(b.node.cluster().memberId());
        long term = a.node.cluster().term();
        b.poll();
        assertFalse(b.isPolling());
        b.tick(ELECTION_TICKS - 1);
        assertEquals(RaftRole.FOLLOWER, b.role());
        assertEquals(term, b.node.cluster().term());
        assertEquals(RaftRole.LEADER, a.role());
    }

    private ManualMember start(String name, boolean tickAdvanceEnabled) {
        return start(config(name, tickAdvanceEnabled));
    }

    private ManualMember start(NodeConfig config) {
        ManualMember member = new ManualMember(config);
        members.put(config.get(NAME), member);
        return member;
    }

    private NodeConfig config(String name, boolean tickAdvanceEnabled) {
        return TestMember.memberConfig(name, initialCluster, "test")
                .with(INITIAL_ELECTION_TICK_ADVANCE, tickAdvanceEnabled);
    }

    /** One member of a three-member cluster. */
    private final class ManualMember {
        private final Map<Duration, Runnable> tickCallbacksByPeriod = new HashMap<>();
        private volatile long nanos = 1;
        private final Node node;
        private final Duration tickInterval;

        private ManualMember(NodeConfig config) {
            tickInterval = config.tick();
            var storage = TestCluster.memoryProvider();
            node =
                    Node.start(
                            config,
                            TestMember.environment(
                                    Optional.of(network.transportFactory()),
                                    Optional.empty(),
                                    IdentityStore.NONE),
                            TestCluster.openLog(storage, null),
                            TestCluster.openState(storage, null),
                            new MetricRegistry(),
                            cause -> {
                                throw new AssertionError(cause);
                            },
                            new NodeRuntime(
                                    () -> nanos,
                                    InstantSource.system(),
                                    this::schedule,
                                    () -> 0,
                                    Workers.threads()));
            // A member does not campaign before it has applied the initial configuration.
            Wait.until(
                    () -> TestMember.await(node.raftStatus()).applied() >= initialCluster.size());
        }

        private Ticker.Handle schedule(Duration period, Runnable tick) {
            tickCallbacksByPeriod.put(period, tick);
            return () -> tickCallbacksByPeriod.remove(period);
        }

        private void poll() {
            tickCallbacksByPeriod.get(ElectionTickAdvance.POLL_INTERVAL).run();
        }

        private boolean isPolling() {
            return tickCallbacksByPeriod.containsKey(ElectionTickAdvance.POLL_INTERVAL);
        }

        private void advanceClock(Duration time) {
            nanos += time.toNanos();
        }

        private void tick(int count) {
            for (int i = 0; i < count; i++) tick();
        }

        /** Ticks once and waits until Raft has processed the tick. */
        private void tick() {
            tickCallbacksByPeriod.get(tickInterval).run();
            role();
        }

        private RaftRole role() {
            return TestMember.await(node.raftStatus()).softState().role();
        }

        private void awaitLeadership() {
            Wait.until(() -> role() == RaftRole.LEADER);
        }
    }
}
