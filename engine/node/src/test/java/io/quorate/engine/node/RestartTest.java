package io.quorate.engine.node;

import static io.quorate.engine.node.testing.TestMember.await;
import static io.quorate.engine.node.testing.TestMember.text;
import static io.quorate.engine.settings.BackupSettings.BACKUP_MAX_LOG_SIZE;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.spi.toolkit.ForwardingStateStore;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/** Restarts a single member from the data that survives a crash. */
class RestartTest {
    /** Makes a simulated crash lose everything that is not durable. */
    private static final Random DURABLE_ONLY =
            new Random() {
                private static final long serialVersionUID = 1;

                @Override
                public int nextInt(int bound) {
                    return 0;
                }
            };

    @Test
    void replayRecoversUnflushedState() {
        var log = new SimulatedLog();
        var store = new SimulatedStore();
        try (var originalMember = new TestMember(log, store).awaitReady()) {
            for (int i = 0; i < 20; i++) {
                await(originalMember.put("k" + i % 3, "v" + i));
            }
            log = log.copyAfterCrash(DURABLE_ONLY);
            store = store.copyAfterCrash(DURABLE_ONLY);
        }
        assertEquals(0, store.applied().index());
        try (var restartedMember = new TestMember(log, store).awaitReady()) {
            assertEquals("v19", text(restartedMember.get("k1").value()));
            assertEquals(7, restartedMember.get("k1").version());
            assertEquals(21, restartedMember.node.state().revision());
            assertEquals(
                    3, restartedMember.node.cluster().term(), "each start begins with an election");
        }
    }

    @Test
    void slowEntryIsCheckpointedAtOnce() {
        var store = new SimulatedStore();
        try (var member = new TestMember(new SimulatedLog(), store).awaitReady()) {
            member.advanceClockOnEachRead(Duration.ofSeconds(5));
            long previousIndex = member.node.cluster().appliedIndex();
            await(member.put("k", "v"));
            assertTrue(store.durableApplied().index() > previousIndex);
        }
    }

    @Test
    void slowCommitsAreCheckpointedEveryFiveSeconds() {
        var onCommit = new AtomicReference<Consumer<Durability>>(_ -> {});
        var slowStore =
                new ForwardingStateStore(new SimulatedStore()) {
                    @Override
                    public CompletableFuture<Void> commit(
                            WriteBatch batch, LogPosition position, Durability durability) {
                        onCommit.get().accept(durability);
                        return super.commit(batch, position, durability);
                    }
                };
        List<Durability> commits = new CopyOnWriteArrayList<>();
        try (var member = new TestMember(new SimulatedLog(), slowStore).awaitReady()) {
            onCommit.set(durability -> {
                commits.add(durability);
                member.advanceClock(Duration.ofSeconds(1));
            });
            for (int i = 0; i < 12; i++) await(member.put("k", "v"));
        }
        var period = new ArrayList<>(Collections.nCopies(5, Durability.LAZY));
        period.add(Durability.SYNC);
        assertEquals(period, commits.subList(0, 6));
        assertEquals(period, commits.subList(6, 12));
    }

    @Test
    void gracefulShutdownLeavesNothingToReplay() {
        var log = new SimulatedLog();
        var store = new SimulatedStore();
        long appliedIndex;
        try (var originalMember = new TestMember(log, store).awaitReady()) {
            await(originalMember.put("k", "v"));
            appliedIndex = originalMember.node.cluster().appliedIndex();
        }
        var survivingStore = store.copyAfterCrash(DURABLE_ONLY);
        assertEquals(appliedIndex, survivingStore.applied().index());
        try (var restartedMember =
                new TestMember(log.copyAfterCrash(DURABLE_ONLY), survivingStore)) {
            assertEquals(
                    "v",
                    text(restartedMember.getLocally("k").value()),
                    "the key must be readable before any replay");
            restartedMember.awaitReady();
        }
    }

    @Test
    @Tag("CS-03")
    void restartIgnoresInitialCluster() {
        var log = new SimulatedLog();
        var store = new SimulatedStore();
        long id;
        try (var originalMember = new TestMember(log, store).awaitReady()) {
            await(originalMember.put("k", "v"));
            id = originalMember.node.cluster().memberId();
        }
        NodeConfig otherConfig =
                TestMember.memberConfig(
                        "renamed", Map.of("x", List.of("http://elsewhere:1")), "other");
        try (var restartedMember =
                new TestMember(
                                otherConfig,
                                log.copyAfterCrash(DURABLE_ONLY),
                                store.copyAfterCrash(DURABLE_ONLY))
                        .awaitReady()) {
            assertEquals(id, restartedMember.node.cluster().memberId());
            assertEquals(
                    "renamed",
                    restartedMember.node.maintenance().status().members().getFirst().name());
            assertEquals("v", text(restartedMember.get("k").value()));
        }
    }

    @Test
    void rejectsStateOlderThanLog() {
        var log = new SimulatedLog();
        try (var originalMember =
                new TestMember(TestMember.configWithSnapshotCount(10, 0), log, new SimulatedStore())
                        .awaitReady()) {
            while (log.baseIndex() < 20) {
                await(originalMember.put("k", "v"));
            }
        }
        var survivingLog = log.copyAfterCrash(DURABLE_ONLY);
        var emptyStore = new SimulatedStore();
        var exception =
                assertThrows(
                        StorageException.CorruptionException.class,
                        () -> new TestMember(survivingLog, emptyStore));
        assertTrue(exception.getMessage().contains("log and state store from the same backup"));
        assertTrue(
                survivingLog.isClosed() && emptyStore.isClosed(),
                "a failed start must close the log and the store");
    }

    @Test
    void rejectsStateWithoutLog() {
        var store = new SimulatedStore();
        try (var originalMember = new TestMember(new SimulatedLog(), store).awaitReady()) {
            await(originalMember.put("k", "v"));
        }
        var exception =
                assertThrows(
                        StorageException.CorruptionException.class,
                        () ->
                                new TestMember(
                                        new SimulatedLog(), store.copyAfterCrash(DURABLE_ONLY)));
        assertTrue(
                exception.getMessage().contains("the Raft log is empty"), exception.getMessage());
    }

    @Test
    void rejectsLogOfAnotherMember() {
        var store = new SimulatedStore();
        var log = new SimulatedLog();
        var otherLog = new SimulatedLog();
        try (var originalMember = new TestMember(log, store).awaitReady()) {
            await(originalMember.put("k", "v"));
        }
        NodeConfig config = TestMember.memberConfig("x", Map.of("x", List.of("http://x:1")), "t");
        try (var restartedMember =
                new TestMember(config, otherLog, new SimulatedStore()).awaitReady()) {
            await(restartedMember.put("k", "v"));
        }
        var exception =
                assertThrows(
                        StorageException.CorruptionException.class,
                        () ->
                                new TestMember(
                                        otherLog.copyAfterCrash(DURABLE_ONLY),
                                        store.copyAfterCrash(DURABLE_ONLY)));
        assertTrue(exception.getMessage().contains("is not a member"), exception.getMessage());
    }

    @Test
    void stateAheadOfLogResetsLog() {
        var log = new SimulatedLog();
        var store = new SimulatedStore();
        try (var originalMember = new TestMember(log, store).awaitReady()) {
            await(originalMember.put("k", "v"));
        }
        // Simulates a crash after a snapshot at index 100 was installed, before the log was reset.
        var installedStore = store.copyAfterCrash(DURABLE_ONLY);
        installedStore.commit(new WriteBatch(), new LogPosition(100, 5), Durability.SYNC);
        var staleLog = log.copyAfterCrash(DURABLE_ONLY);
        try (var restartedMember = new TestMember(staleLog, installedStore).awaitReady()) {
            assertEquals(100, staleLog.baseIndex());
            assertEquals("v", text(restartedMember.get("k").value()));
            await(restartedMember.put("k", "w"));
            assertTrue(restartedMember.node.cluster().appliedIndex() > 100);
        }
    }

    @Test
    void logSupersededBySnapshotIsReset() {
        var log = new SimulatedLog();
        var store = new SimulatedStore();
        try (var originalMember = new TestMember(log, store).awaitReady()) {
            await(originalMember.put("k", "v"));
        }
        // Uncommitted entries of term 7 cover the index at which a snapshot of term 8 ends.
        var staleLog = log.copyAfterCrash(DURABLE_ONLY);
        long snapshotIndex = staleLog.lastIndex() + 2;
        await(
                staleLog.append(
                        List.of(
                                new LogEntry(snapshotIndex - 1, 7, 0, new byte[0]),
                                new LogEntry(snapshotIndex, 7, 0, new byte[0]),
                                new LogEntry(snapshotIndex + 1, 7, 0, new byte[0])),
                        new HardState(8, 0, 0)));
        var installedStore = store.copyAfterCrash(DURABLE_ONLY);
        installedStore.commit(new WriteBatch(), new LogPosition(snapshotIndex, 8), Durability.SYNC);
        try (var restartedMember = new TestMember(staleLog, installedStore).awaitReady()) {
            assertEquals(snapshotIndex, staleLog.baseIndex());
            assertEquals(8, staleLog.baseTerm());
            assertEquals("v", text(restartedMember.get("k").value()));
        }
    }

    @Test
    void rejectsLogWithDifferentTermAtStateIndex() {
        var log = new SimulatedLog();
        var store = new SimulatedStore();
        try (var originalMember = new TestMember(log, store).awaitReady()) {
            await(originalMember.put("k", "v"));
        }
        var otherLog = new SimulatedLog();
        otherLog.initialize(log.identity());
        List<LogEntry> entries = new ArrayList<>();
        for (long index = 1; index <= log.lastIndex(); index++) {
            entries.add(new LogEntry(index, 9, 0, new byte[0]));
        }
        await(otherLog.append(entries, new HardState(9, 0, log.lastIndex())));
        var exception =
                assertThrows(
                        StorageException.CorruptionException.class,
                        () -> new TestMember(otherLog, store.copyAfterCrash(DURABLE_ONLY)));
        assertTrue(
                exception.getMessage().contains("but the log has term 9"), exception.getMessage());
    }

    @Test
    void recoversFromCrashBetweenIdentityAndFirstEntry() {
        var log = new SimulatedLog();
        log.initialize(new LogIdentity(0xcdf818194e3a8c32L, 0x8e9e05c52164694dL));
        try (var member = new TestMember(log, new SimulatedStore()).awaitReady()) {
            await(member.put("k", "v"));
        }
    }

    @Test
    void rejectsIdentityThatDiffersFromConfiguration() {
        var log = new SimulatedLog();
        log.initialize(new LogIdentity(1, 2));
        var exception =
                assertThrows(
                        IllegalArgumentException.class,
                        () -> new TestMember(log, new SimulatedStore()));
        assertTrue(
                exception.getMessage().contains("member 2 of cluster 1"), exception.getMessage());
    }

    @Test
    @Tag("EX-04")
    void initialClusterMustListThisMember() {
        NodeConfig config =
                TestMember.memberConfig("local", Map.of("peer", List.of("http://y:1")), "t");
        var exception =
                assertThrows(
                        IllegalArgumentException.class,
                        () -> new TestMember(config, new SimulatedLog(), new SimulatedStore()));
        assertEquals(
                "couldn't find local name \"local\" in the initial cluster configuration",
                exception.getMessage());
    }

    @Test
    void multipleMembersRequireTransport() {
        NodeConfig config =
                TestMember.memberConfig(
                        "a", Map.of("a", List.of("http://a:1"), "b", List.of("http://b:1")), "t");
        var exception =
                assertThrows(
                        IllegalArgumentException.class,
                        () -> new TestMember(config, new SimulatedLog(), new SimulatedStore()));
        assertTrue(exception.getMessage().contains("has 2 members"), exception.getMessage());
    }

    @Test
    void entryOfLaterReleaseStopsMember() {
        var log = new SimulatedLog();
        var store = new SimulatedStore();
        try (var originalMember = new TestMember(log, store).awaitReady()) {
            await(originalMember.put("k", "v"));
        }
        // Field 2000 of InternalRaftRequest, as an empty message.
        byte[] unknownRequest = {(byte) 0x82, 0x7d, 0};
        long nextIndex = log.lastIndex() + 1;
        var logWithUnknownEntry = log.copyAfterCrash(DURABLE_ONLY);
        await(
                logWithUnknownEntry.append(
                        List.of(new LogEntry(nextIndex, 2, 0, unknownRequest)),
                        new HardState(2, 0, nextIndex)));
        try (var restartedMember =
                new TestMember(logWithUnknownEntry, store.copyAfterCrash(DURABLE_ONLY))) {
            Throwable cause = await(restartedMember.failure);
            assertTrue(
                    cause.getMessage().contains("start the release that wrote it"),
                    cause::toString);
        }
    }

    @Test
    @Tag("FL-04")
    @Tag("FL-99")
    void logStaysBoundedUnderContinuousWrites() {
        var log = new SimulatedLog();
        long maxLogEntries = 0;
        try (var member =
                new TestMember(
                                TestMember.configWithSnapshotCount(200, 50),
                                log,
                                new SimulatedStore())
                        .awaitReady()) {
            for (int round = 0; round < 200; round++) {
                List<CompletableFuture<?>> writes = new ArrayList<>();
                for (int i = 0; i < 50; i++) {
                    writes.add(member.put("k" + i, "v" + round));
                }
                writes.forEach(TestMember::await);
                await(member.node.kv().readBarrier());
                maxLogEntries = Math.max(maxLogEntries, log.lastIndex() - log.baseIndex());
            }
            assertTrue(log.lastIndex() > 10_000);
            assertTrue(log.baseIndex() <= log.lastIndex() - 50);
            assertEquals("v199", text(member.get("k49").value()));
        }
        assertTrue(
                maxLogEntries <= 200 + 50 + 2 * 50, "the log held " + maxLogEntries + " entries");
    }

    @Test
    void oversizedLogIsCompactedEarly() {
        var log = new SimulatedLog();
        // The backup setting is the limit of the log, and is not validated here.
        NodeConfig base = TestMember.configWithSnapshotCount(1_000_000, 1_000_000);
        NodeConfig config =
                NodeConfig.of(
                        base.settings().with(BACKUP_MAX_LOG_SIZE, "1MiB"),
                        base.peerUrls(),
                        base.initialCluster());
        String value = "x".repeat(100_000);
        long maxLogBytes = 0;
        try (var member = new TestMember(config, log, new SimulatedStore()).awaitReady()) {
            for (int i = 0; i < 100; i++) {
                await(member.put("k", value));
                await(member.node.kv().readBarrier());
                maxLogBytes = Math.max(maxLogBytes, log.sizeOnDisk());
            }
        }
        assertTrue(maxLogBytes < 2 << 20, "the log held " + maxLogBytes + " bytes");
    }

    /**
     * Crashes and restarts the member at random while several clients write. Reproduce a failure
     * with {@code -Dcrash.seed=N}; set the number of restarts with {@code -Dcrash.restarts=N}.
     */
    @Test
    void noAcknowledgedWriteIsLostAndNoneAppliedTwice() throws Exception {
        long seed = Long.getLong("crash.seed", new Random().nextLong());
        int restartCount = Integer.getInteger("crash.restarts", 40);
        var random = new Random(seed);
        var acknowledgedRevisions = new ConcurrentHashMap<String, Long>();
        var log = new SimulatedLog();
        var store = new SimulatedStore();
        NodeConfig config =
                TestMember.configWithSnapshotCount(1 + random.nextInt(60), random.nextInt(20));
        for (int run = 0; run < restartCount; run++) {
            var member = new TestMember(config, log, store);
            List<Thread> clients = new ArrayList<>();
            for (int client = 0; client < 4; client++) {
                String prefix = run + "/" + client + "/";
                clients.add(
                        Thread.startVirtualThread(
                                () -> writeUntilStopped(member, prefix, acknowledgedRevisions)));
            }
            if (random.nextInt(5) > 0) {
                member.awaitReady();
            }
            int targetWriteCount = acknowledgedRevisions.size() + random.nextInt(200);
            // Spins, because the writers would run far past the crash point between two polls.
            while (acknowledgedRevisions.size() < targetWriteCount) Thread.onSpinWait();
            // Writes acknowledged before the crash must survive it.
            Map<String, Long> expectedRevisions = new HashMap<>(acknowledgedRevisions);
            var survivors = store.copyAfterCrash(log, random);
            member.close();
            for (Thread client : clients) {
                client.join();
            }
            log = survivors.log();
            store = survivors.store();
            acknowledgedRevisions.keySet().retainAll(expectedRevisions.keySet());
            assertRecovered(
                    new TestMember(
                            config, log.copyAfterCrash(DURABLE_ONLY), store.copyAfterCrash(random)),
                    expectedRevisions,
                    seed);
        }
        assertTrue(
                acknowledgedRevisions.size() > 100,
                "seed " + seed + ": too few writes were acknowledged");
    }

    private static void writeUntilStopped(
            TestMember member, String prefix, Map<String, Long> acknowledgedRevisions) {
        try {
            for (int i = 0; ; i++) {
                var result = await(member.put(prefix + i, "v" + i));
                acknowledgedRevisions.put(prefix + i, result.revision());
            }
        } catch (EtcdException e) {
            // The member has stopped.
        }
    }

    private static void assertRecovered(
            TestMember member, Map<String, Long> expectedRevisions, long seed) {
        try (member) {
            member.awaitReady();
            Map<String, Long> actualRevisions = new HashMap<>();
            for (var kv : member.getAll().kvs()) {
                actualRevisions.put(text(kv.key()), kv.modRevision());
                assertEquals(1, kv.version(), "seed " + seed + ": applied twice");
                assertTrue(text(kv.key()).endsWith("/" + text(kv.value()).substring(1)));
            }
            expectedRevisions.forEach((key, revision) ->
                    assertEquals(
                            revision, actualRevisions.get(key), "seed " + seed + ": lost " + key));
            assertEquals(
                    actualRevisions.size() + 1, member.node.state().revision(), "seed " + seed);
            assertNull(member.getLocally("never"));
        }
    }
}
