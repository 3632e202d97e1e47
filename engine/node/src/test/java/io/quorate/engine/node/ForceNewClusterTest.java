package io.quorate.engine.node;

import static io.quorate.engine.node.testing.TestMember.await;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.backend.file.FileStorageProvider;
import io.quorate.engine.node.TestCluster.Replica;
import io.quorate.engine.state.StateReader;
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
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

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

    /** A restart neither skips the wait nor loses it, and a member that joins waits too. */
    @Test
    void noMemberServesUntilTheLocksOfTheLostMembersHaveEnded() {
        var nanos = new AtomicLong();
        try (TestCluster cluster = TestCluster.unstarted(3)) {
            cluster.nanoTime = nanos::get;
            List.of("a", "b", "c")
                    .forEach(n -> cluster.start(n, storageProvider, directory.resolve(n)));
            cluster.awaitReady();
            List.copyOf(cluster.replicas.values()).forEach(Replica::close);
            cluster.startForced("b", storageProvider, directory.resolve("b")).close();
            Replica survivor = cluster.start("b", storageProvider, directory.resolve("b"));
            Wait.until(() -> survivor.node.cluster().leader() != 0);
            Member learner = survivor.addMember("http://member:300", true);
            Replica joined = cluster.join(learner, "z", storageProvider, directory.resolve("z"));
            var survivorReady = survivor.node.ready();
            var joinedReady = joined.node.ready();
            Wait.until(() -> joined.node.state().isRestorePending());

            nanos.addAndGet(TimeUnit.SECONDS.toNanos(10) - 1);
            cluster.awaitTicks(30);
            assertFalse(survivorReady.isDone());
            assertFalse(joinedReady.isDone());

            nanos.incrementAndGet();
            await(survivorReady);
            await(joinedReady);
            for (Replica member : List.of(survivor, joined)) {
                StateReader state = member.node.state();
                assertTrue(state.revision() > 1_000_000_000);
                assertTrue(state.v2Store().index() > 1_000_000_000);
                assertTrue(state.restoredAtMillis() > 0);
            }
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
