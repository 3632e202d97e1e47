package io.quorate.engine.node;

import static io.quorate.engine.node.testing.TestMember.await;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.backend.file.FileStorageProvider;
import io.quorate.engine.node.TestCluster.Replica;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.testing.CapturedLog;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;

/** Tests recovery from a permanent loss of quorum. */
@Timeout(120)
final class ForceNewClusterTest {
    private final StorageProvider storageProvider = new FileStorageProvider();

    @TempDir private Path directory;

    @Test
    @Tag("RC-11")
    @Tag("FL-101")
    void survivorContinuesAloneWithItsData() {
        try (TestCluster cluster = TestCluster.unstarted(3)) {
            List.of("a", "b", "c")
                    .forEach(n -> cluster.start(n, storageProvider, directory.resolve(n)));
            cluster.awaitReady();
            Replica survivor = cluster.replicas.get("b");
            await(survivor.put("key", "value"));
            await(survivor.node.kv().propose(new Command.LeaseGrant(7, 600)));
            long revision = survivor.node.state().revision();
            long id = survivor.id();
            long clusterId = survivor.node.cluster().clusterId();
            List.copyOf(cluster.replicas.values()).forEach(Replica::close);

            Replica forcedReplica =
                    cluster.startForced("b", storageProvider, directory.resolve("b"));
            await(forcedReplica.node.ready());
            assertEquals("value", forcedReplica.get("key"));
            assertEquals(id, forcedReplica.id());
            // The other voters may have gone on without this member.
            assertTrue(forcedReplica.node.state().revision() > revision + 1_000_000_000);
            assertEquals(0, await(forcedReplica.node.leases().renew(7)));
            assertEquals(clusterId, forcedReplica.node.cluster().clusterId());
            assertEquals(
                    List.of(id),
                    forcedReplica.node.state().membership().members().stream()
                            .map(Member::id)
                            .toList());
            await(forcedReplica.put("key", "other"));
            forcedReplica.close();

            // The membership persists across restarts, with and without the flag.
            Replica restartedReplica = cluster.start("b", storageProvider, directory.resolve("b"));
            await(restartedReplica.node.ready());
            assertEquals("other", restartedReplica.get("key"));
            restartedReplica.close();
            Replica secondForcedReplica =
                    cluster.startForced("b", storageProvider, directory.resolve("b"));
            await(secondForcedReplica.node.ready());
            assertEquals("other", secondForcedReplica.get("key"));

            // The cluster can grow again.
            Member addedMember = secondForcedReplica.addMember("http://member:300", true);
            Replica joinedReplica =
                    cluster.join(addedMember, "z", storageProvider, directory.resolve("z"));
            await(joinedReplica.node.ready());
            assertEquals("other", joinedReplica.get("key"));
        }
    }

    @Test
    void promotionOfALearnerIsNotCountedAsARemoval() {
        try (TestCluster cluster = TestCluster.unstarted(1);
                CapturedLog log = new CapturedLog("io.quorate.engine.node")) {
            Replica voter = cluster.start("a", storageProvider, directory.resolve("a"));
            cluster.awaitReady();
            Member learner = voter.addMember("http://member:300", true);
            await(cluster.join(learner, "z", storageProvider, directory.resolve("z")).node.ready());
            List.copyOf(cluster.replicas.values()).forEach(Replica::close);

            await(cluster.startForced("a", storageProvider, directory.resolve("z")).node.ready());

            assertEquals(1, log.field("forcing restart member", "removed-members"));
        }
    }

    @Test
    @Tag("RC-11")
    void keepsUncommittedWrites() {
        try (TestCluster cluster = TestCluster.unstarted(3)) {
            List.of("a", "b", "c")
                    .forEach(n -> cluster.start(n, storageProvider, directory.resolve(n)));
            cluster.awaitReady();
            Replica leader = cluster.leader();
            await(leader.put("key", "value"));
            cluster.followers().forEach(other -> cluster.network.isolate(other.id()));
            long lastIndexBefore = leader.log.lastIndex();
            leader.put("late", "value");
            Wait.until(() -> leader.log.durableIndex() > lastIndexBefore);
            String name = leader.name;
            // Fail the member, so that it does not transfer leadership on shutdown.
            leader.node.fail(new AssertionError("killed"));
            List.copyOf(cluster.replicas.values()).forEach(Replica::close);
            Replica forcedReplica =
                    cluster.startForced(name, storageProvider, directory.resolve(name));
            await(forcedReplica.node.ready());
            assertEquals("value", forcedReplica.get("key"));
            assertEquals("value", forcedReplica.get("late"));
            assertEquals(1, forcedReplica.node.state().membership().members().size());
        }
    }
}
