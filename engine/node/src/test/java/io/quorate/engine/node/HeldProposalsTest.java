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
        HeldProposals held = new HeldProposals();
        for (int i = 0; i < 3; i++) held.add(half);
        assertEquals(2, held.take().size());
        assertEquals(0, held.take().size());

        for (int i = 0; i < 2; i++) held.add(half);
        for (int i = 0; i < HeldProposals.TICKS_MAX; i++) held.tick();
        held.add(half);
        assertEquals(1, held.take().size());
    }
}
