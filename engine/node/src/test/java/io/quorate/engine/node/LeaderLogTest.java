package io.quorate.engine.node;

import io.quorate.engine.node.TestCluster.Replica;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Test;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.logging.Level;
import java.util.logging.Logger;

/** Tests the messages for which operators search etcd's log after an election. */
class LeaderLogTest {
    private final Queue<String> messages = new ConcurrentLinkedQueue<>();

    @Test
    void followerLogsItsLeaderAndTheLossOfIt() {
        Logger logger = Logger.getLogger("io.quorate.engine.raft");
        Level originalLevel = logger.getLevel();
        logger.setLevel(Level.INFO);
        logger.setFilter(record -> messages.add(record.getMessage()));
        try (TestCluster cluster = TestCluster.of(3)) {
            Replica follower = cluster.followers().getFirst();
            awaitMessage(follower, "elected");

            messages.clear();
            cluster.network.isolate(follower.id());
            awaitMessage(follower, "lost");
        } finally {
            logger.setFilter(null);
            logger.setLevel(originalLevel);
        }
    }

    private void awaitMessage(Replica member, String verb) {
        String pattern =
                "raft.node: %x %s leader [1-9a-f][0-9a-f]* at term [1-9][0-9]*"
                        .formatted(member.id(), verb);
        Wait.until(() -> messages.stream().anyMatch(message -> message.matches(pattern)));
    }
}
