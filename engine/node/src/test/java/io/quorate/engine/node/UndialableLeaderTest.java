package io.quorate.engine.node;

import static io.quorate.engine.node.testing.TestMember.await;
import static io.quorate.engine.node.testing.TestMember.errorOf;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.node.TestCluster.Replica;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.Member;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;

/** The members of a {@link TestCluster} share a transport, but cannot send HTTP requests. */
class UndialableLeaderTest {
    @Test
    void followerRenewsAndQueriesLeases() {
        try (TestCluster cluster = TestCluster.of(3)) {
            Node follower = cluster.followers().getFirst().node;
            await(follower.kv().propose(new Command.LeaseGrant(7, 600)));
            assertEquals(600, await(follower.leases().renew(7)));
            assertEquals(600, await(follower.leases().timeToLive(7)).orElseThrow().grantedTtl());

            await(follower.kv().propose(new Command.LeaseRevoke(7)));
            assertEquals(0, await(follower.leases().renew(7)));
            assertEquals(Optional.empty(), await(follower.leases().timeToLive(7)));
        }
    }

    @Test
    void deposedLeaderForwardsItsPendingRenewalWithoutWaitingForATimeout() {
        try (TestCluster cluster = TestCluster.unstarted(3)) {
            cluster.nanoTime = () -> 0;
            for (String name : List.of("a", "b", "c")) {
                cluster.start(name, TestCluster.memoryProvider(), null);
            }
            cluster.awaitReady();
            Replica oldLeader = cluster.leader();
            await(oldLeader.node.kv().propose(new Command.LeaseGrant(7, 600)));
            cluster.network.isolate(oldLeader.id());
            var renewal = oldLeader.node.leases().renew(7);
            cluster.leaderOtherThan(oldLeader);
            cluster.network.rejoin(oldLeader.id());
            assertEquals(600, await(renewal));
        }
    }

    @Test
    void followerPromotesOnlyALearnerThatHasCaughtUp() {
        try (TestCluster cluster = TestCluster.of(3)) {
            Cluster follower = cluster.followers().getFirst().node.cluster();
            Replica leader = cluster.leader();
            Member learner = leader.addMember("http://member:200", true);
            var promotion = new Command.MemberPromote(learner.id());
            cluster.awaitTicks(2);
            assertEquals(EtcdError.LEARNER_NOT_READY, errorOf(follower.reconfigure(promotion)));

            await(cluster.join(learner, "d", TestCluster.memoryProvider(), null).node.ready());
            cluster.awaitTicks(2);
            await(follower.reconfigure(promotion));
            assertTrue(follower.membership().members().stream().noneMatch(Member::learner));
        }
    }
}
