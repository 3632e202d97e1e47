package io.quorate.engine.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.node.TestCluster.Replica;
import io.quorate.engine.node.raft.ForwardedProposalBuffer;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;

class ForwardedProposalBufferTest {
    @Test
    @Tag("T20")
    void putsForwardedDuringTransferAreAppliedOnce() {
        try (TestCluster cluster = TestCluster.of(3)) {
            Replica oldLeader = cluster.leader();
            List<Replica> followers = cluster.followers();
            cluster.stopTicks();
            TestMember.await(oldLeader.put("key", "before"));
            assertTrue(cluster.hashesMatch());
            long revisionBefore = oldLeader.revision();
            CountDownLatch deliverToTransferee = new CountDownLatch(1);
            cluster.network.holdMessages(followers.getFirst().id(), deliverToTransferee);
            var transfer = oldLeader.node.cluster().moveLeader(followers.getFirst().id());

            var puts =
                    followers.stream().map(follower -> follower.put("key", "meanwhile")).toList();
            // The second status comes from an iteration after the one that forwarded the put.
            for (Replica follower : followers) {
                TestMember.await(follower.node.raftStatus());
                TestMember.await(follower.node.raftStatus());
            }
            cluster.network.awaitDelivery(oldLeader.id());
            deliverToTransferee.countDown();

            TestMember.await(transfer);
            puts.forEach(TestMember::await);
            TestMember.await(oldLeader.put("key", "after"));
            assertEquals(revisionBefore + 3, oldLeader.revision());
        }
    }

    @Test
    void putForwardedDuringFailedTransferIsAppliedOnce() {
        try (TestCluster cluster = TestCluster.of(3)) {
            Replica leader = cluster.leader();
            Replica transferee = cluster.followers().getFirst();
            Replica otherFollower = cluster.followers().getLast();
            cluster.stopTicks();
            TestMember.await(leader.put("key", "before"));
            assertTrue(cluster.hashesMatch());
            long revisionBefore = leader.revision();

            cluster.network.isolate(transferee.id());
            leader.node.cluster().moveLeader(transferee.id());
            var put = otherFollower.put("key", "meanwhile");
            TestMember.await(otherFollower.node.raftStatus());
            TestMember.await(otherFollower.node.raftStatus());
            cluster.network.awaitDelivery(leader.id());
            assertEquals(
                    transferee.id(), TestMember.await(leader.node.raftStatus()).leadTransferee());
            cluster.resumeTicks();

            TestMember.await(put);
            cluster.awaitTicks(2);
            TestMember.await(leader.put("key", "after"));
            assertEquals(revisionBefore + 2, leader.revision());
        }
    }

    @Test
    void bufferIsBoundedInBytesAndTime() {
        var entries = List.of(new Entry(0, 0, EntryType.NORMAL, new byte[500]));
        var halfLimitProposal =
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
        ForwardedProposalBuffer buffer = new ForwardedProposalBuffer(30, 1000);
        for (int i = 0; i < 3; i++) buffer.add(halfLimitProposal);
        assertEquals(2, drain(buffer));
        assertEquals(0, drain(buffer));

        buffer.add(halfLimitProposal);
        buffer.tick();
        buffer.add(halfLimitProposal);
        for (int i = 1; i < 60; i++) {
            buffer.retry(droppedAgain -> false);
            buffer.tick();
        }
        assertEquals(1, drain(buffer));
    }

    private static int drain(ForwardedProposalBuffer buffer) {
        List<Message> drained = new ArrayList<>();
        buffer.retry(drained::add);
        return drained.size();
    }
}
