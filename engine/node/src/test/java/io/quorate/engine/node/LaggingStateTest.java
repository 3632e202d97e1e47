package io.quorate.engine.node;

import static io.quorate.engine.node.testing.TestMember.await;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.node.TestCluster.Replica;
import io.quorate.engine.node.apply.LogReplayer;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.compat.EtcdApplySettings;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.storage.StorageException;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;

/** Restarts from a state store that was last flushed at an arbitrary index of the log. */
@Timeout(120)
final class LaggingStateTest {
    /** Makes a simulated crash lose everything that is not durable. */
    private static final RandomGenerator DURABLE_ONLY =
            new RandomGenerator() {
                @Override
                public long nextLong() {
                    return 0;
                }

                @Override
                public int nextInt(int bound) {
                    return 0;
                }
            };

    @Test
    void learnerRestartsFromAStateFlushedAtAnyIndex() {
        try (TestCluster cluster = TestCluster.of(1)) {
            Replica leader = cluster.leader();
            await(leader.put("key", "before"));
            Member addedMember = leader.addMember("http://member:300", true);
            await(leader.put("key", "after"));
            var existingCluster =
                    new ExistingCluster(
                            leader.node.cluster().clusterId(),
                            leader.node.state().membership().members());
            var log = new SimulatedLog();
            try (Replica learner =
                    cluster.startAdded(
                            addedMember, log, new SimulatedStore(), Optional.of(existingCluster))) {
                await(learner.node.ready());
            }
            for (long index = 0, lastIndex = log.lastIndex(); index <= lastIndex; index++) {
                log = log.copyAfterCrash(DURABLE_ONLY);
                try (Replica learner =
                        cluster.startAdded(
                                addedMember, log, stateStoreAt(log, index), Optional.empty())) {
                    await(learner.node.ready());
                    assertEquals("after", learner.get("key"), "index " + index);
                    assertEquals(1, learner.metric("etcd_server_is_learner"), "index " + index);
                }
            }
        }
    }

    @Test
    void lastOfTwoMembersRestartsAloneAfterRemoval() {
        try (TestCluster cluster = TestCluster.unstarted(2)) {
            for (String name : List.of("a", "b")) {
                cluster.start(name, new SimulatedLog(), new SimulatedStore());
            }
            cluster.awaitReady();
            Replica survivor = cluster.leader();
            Replica removedReplica = cluster.followers().getFirst();
            await(survivor.node.kv().propose(new Command.MemberRemove(removedReplica.id())));
            long removalIndex = survivor.node.cluster().appliedIndex();
            removedReplica.close();
            // No further write follows that could carry the commit index.
            SimulatedLog log = (SimulatedLog) survivor.log;
            Wait.until(() -> log.copyAfterCrash(DURABLE_ONLY).hardState().commit() >= removalIndex);
            SimulatedLog crashedLog = log.copyAfterCrash(DURABLE_ONLY);
            survivor.close();

            Replica restartedReplica =
                    cluster.start(survivor.name, crashedLog, new SimulatedStore());
            await(restartedReplica.node.ready());
            await(restartedReplica.put("key", "value"));
        }
    }

    @Test
    void forceNewClusterIgnoresRejectedChangesAtAnyFlushedIndex() {
        try (TestCluster cluster = TestCluster.unstarted(1)) {
            var log = new SimulatedLog();
            try (Replica originalReplica = cluster.start("a", log, new SimulatedStore())) {
                await(originalReplica.node.ready());
                await(originalReplica.put("key", "value"));
                var removeLastVoter = new Command.MemberRemove(originalReplica.id());
                assertThrows(
                        EtcdException.class,
                        () -> await(originalReplica.node.kv().propose(removeLastVoter)));
                await(
                        originalReplica
                                .node
                                .kv()
                                .propose(
                                        new Command.MemberAdd(
                                                new Member(
                                                        7,
                                                        "",
                                                        List.of("http://member:7"),
                                                        List.of(),
                                                        false))));
                originalReplica.node.skipLeadershipTransfer();
            }
            for (long index = 0; index <= log.lastIndex(); index++) {
                SimulatedLog logCopy = log.copyAfterCrash(DURABLE_ONLY);
                try (Replica forcedReplica =
                        cluster.startForced("a", logCopy, stateStoreAt(logCopy, index))) {
                    await(forcedReplica.node.ready());
                    assertEquals("value", forcedReplica.get("key"), "index " + index);
                    assertEquals(
                            1,
                            forcedReplica.node.state().membership().members().size(),
                            "index " + index);
                }
            }
        }
    }

    @Test
    void stateOfAnotherMemberIsRejectedWithoutResettingLog() {
        var otherMembersStore = new SimulatedStore();
        try (var member = new TestMember(new SimulatedLog(), otherMembersStore).awaitReady()) {
            for (int i = 0; i < 10; i++) await(member.put("key", "value"));
        }
        NodeConfig config = TestMember.memberConfig("x", Map.of("x", List.of("http://x:1")), "t");
        var log = new SimulatedLog();
        try (var member = new TestMember(config, log, new SimulatedStore()).awaitReady()) {
            await(member.put("key", "value"));
        }
        SimulatedLog ownLog = log.copyAfterCrash(DURABLE_ONLY);
        var exception =
                assertThrows(
                        StorageException.CorruptionException.class,
                        () ->
                                new TestMember(
                                        config,
                                        ownLog,
                                        otherMembersStore.copyAfterCrash(DURABLE_ONLY)));
        assertTrue(exception.getMessage().contains("is not a member"), exception.getMessage());
        assertEquals(0, ownLog.copyAfterCrash(DURABLE_ONLY).baseIndex());
    }

    /** Returns a state store that has applied the log up to and including an index. */
    private static SimulatedStore stateStoreAt(SimulatedLog log, long index) {
        var store = new SimulatedStore();
        try (StateWriter state = StateWriter.open(store)) {
            state.setEtcdSettings(EtcdApplySettings.DEFAULT);
            LogReplayer.replay(log, index, state, command -> true);
        }
        return store;
    }
}
