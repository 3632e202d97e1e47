package io.quorate.engine.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.node.TestCluster.Replica;
import io.quorate.engine.raft.Entry;
import io.quorate.engine.raft.EntryType;
import io.quorate.engine.raft.Message;
import io.quorate.engine.raft.MessageType;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;

class HeldProposalsTest {
    @Test
    @Tag("RA-07")
    void putsThatReachALeaderWhileItHandsOverAreAppliedOnce() {
        try (TestCluster cluster = TestCluster.of(3)) {
            Replica old = cluster.leader();
            List<Replica> followers = cluster.followers();
            cluster.stopTicks();
            TestMember.await(old.put("key", "before"));
            assertTrue(cluster.allAgree());
            long before = old.revision();
            CountDownLatch heirHears = new CountDownLatch(1);
            cluster.network.holdMessages(followers.getFirst().id(), heirHears);
            var moved = old.node.moveLeader(followers.getFirst().id());

            var puts = followers.stream().map(one -> one.put("key", "meanwhile")).toList();
            // The second answer is of a turn after the one that forwarded the put.
            for (Replica follower : followers) {
                TestMember.await(follower.node.inspect());
                TestMember.await(follower.node.inspect());
            }
            cluster.network.awaitArrivals(old.id());
            heirHears.countDown();

            TestMember.await(moved);
            puts.forEach(TestMember::await);
            TestMember.await(old.put("key", "after"));
            assertEquals(before + 3, old.revision());
        }
    }

    @Test
    @Tag("RA-07")
    void aPutThatReachesALeaderWhoseHandoverFailsIsAppliedOnce() {
        try (TestCluster cluster = TestCluster.of(3)) {
            Replica leader = cluster.leader();
            Replica heir = cluster.followers().getFirst();
            Replica other = cluster.followers().getLast();
            cluster.stopTicks();
            TestMember.await(leader.put("key", "before"));
            assertTrue(cluster.allAgree());
            long before = leader.revision();

            cluster.network.isolate(heir.id());
            leader.node.moveLeader(heir.id());
            var put = other.put("key", "meanwhile");
            TestMember.await(other.node.inspect());
            TestMember.await(other.node.inspect());
            cluster.network.awaitArrivals(leader.id());
            assertEquals(heir.id(), TestMember.await(leader.node.inspect()).leadTransferee());
            cluster.resumeTicks();

            TestMember.await(put);
            cluster.awaitTicks(2);
            TestMember.await(leader.put("key", "after"));
            assertEquals(before + 2, leader.revision());
        }
    }

    @Test
    void whatIsHeldIsBoundedInBytesAndTime() {
        var entries =
                List.of(
                        new Entry(
                                0,
                                0,
                                EntryType.NORMAL,
                                new byte[(int) HeldProposals.BYTES_MAX / 2]));
        var half =
                new Message(
                        MessageType.PROP,
                        1,
                        2,
                        0,
                        0,
                        0,
                        entries,
                        0,
                        0,
                        null,
                        false,
                        0,
                        new byte[0],
                        List.of());
        HeldProposals held = new HeldProposals(30);
        for (int i = 0; i < 3; i++) held.add(half);
        assertEquals(2, takeAll(held));
        assertEquals(0, takeAll(held));

        held.add(half);
        held.tick();
        held.add(half);
        for (int i = 1; i < 60; i++) {
            held.offerTo(droppedAgain -> false);
            held.tick();
        }
        assertEquals(1, takeAll(held));
    }

    private static int takeAll(HeldProposals held) {
        List<Message> taken = new ArrayList<>();
        held.offerTo(taken::add);
        return taken.size();
    }
}
