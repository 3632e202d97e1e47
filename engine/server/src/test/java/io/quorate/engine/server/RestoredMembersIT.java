package io.quorate.engine.server;

import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER_TOKEN;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.offline.RestoredMember;
import io.quorate.engine.server.offline.SnapshotRestore;
import io.quorate.testing.CapturedLog;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** Tests the revision, the leases and the identity of restored clusters. */
class RestoredMembersIT extends ClusterTestBase {
    private static final OptionalLong PLAIN = OptionalLong.empty();
    private static final OptionalLong PLANNED_MOVE = OptionalLong.of(0);
    private static final long LEASE = 7;

    private Path older;
    private Path newer;
    private Path leased;
    private long clusterId;
    private long lastRevision;
    private int directories;

    @BeforeEach
    void saveSnapshots() throws Exception {
        LiveMember source = bootstrap("a").getFirst();

        older = putAndSave(source, "older");
        newer = putAndSave(source, "newer");
        source.leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(600).build());
        leased = save(source, "leased");
        lastRevision = source.put("key", "lost");
        clusterId = source.node().cluster().clusterId();
        source.close();
    }

    /** With rafthttp, the cluster stays at protocol version 0. */
    @ParameterizedTest
    @ValueSource(strings = {"tcp", "rafthttp"})
    @Tag("ci")
    void allMembersStartAtTheSameHigherRevision(String transportName) throws Exception {
        transport = transportName;
        reservePeerUrl("b");
        reservePeerUrl("c");
        LiveMember a = start(restore("a", newer, PLAIN));
        start(restore("b", newer, PLAIN)).awaitReady();
        long revision = a.awaitReady().node().state().revision();
        assertTrue(revision > lastRevision);
        assertEquals(revision, a.node().state().kv().compactRevision());

        ServerConfig late = restore("c", newer, PLAIN);
        for (int start = 0; start < 2; start++) {
            try (LiveMember c = start(late).awaitReady()) {
                assertEquals("newer", get(c, "key"));
                assertEquals(revision, c.node().state().revision());
                assertEquals(a.hashKv(), c.hashKv());
            }
        }
    }

    @Test
    void restoreOfARestoreAndOfAnOlderSnapshotBothRaiseTheRevision() throws Exception {
        Path ofRestored;
        try (LiveMember first = start(restore("a", newer, PLAIN)).awaitReady()) {
            ofRestored = save(first, "restored");
            assertRevisionHasRisen(first);
        }
        for (Path snapshot : List.of(ofRestored, older)) {
            try (LiveMember next = start(restore("a", snapshot, PLAIN)).awaitReady()) {
                assertRevisionHasRisen(next);
            }
        }
    }

    @Test
    @Tag("ci")
    void revisionRisesIfTheClockIsBehindIt() throws Exception {
        Path future;
        try (LiveMember ahead =
                start(restore("a", newer, OptionalLong.of(1L << 52))).awaitReady()) {
            future = save(ahead, "future");
            assertRevisionHasRisen(ahead);
        }
        for (int i = 0; i < 2; i++) {
            try (LiveMember next = start(restore("a", future, PLAIN)).awaitReady()) {
                assertRevisionHasRisen(next);
            }
        }
    }

    @Test
    @Tag("ci")
    void explicitBumpAddsToARevisionThatNoKeyHas() throws Exception {
        Path snapshot;
        try (LiveMember first = start(restore("a", newer, PLAIN)).awaitReady()) {
            snapshot = save(first, "restored");
            lastRevision = first.node().state().revision();
        }
        long bump = 1_000_000_000_000L;
        LiveMember second = start(restore("a", snapshot, OptionalLong.of(bump))).awaitReady();
        assertTrue(second.put("key", "value") > lastRevision + bump);
    }

    @Test
    void restoredLeaseStaysButCannotBeRenewed() throws Exception {
        ServerConfig config = restore("a", leased, PLAIN);
        long startNanos = System.nanoTime();
        for (int start = 0; start < 2; start++) {
            try (LiveMember member = start(config).awaitReady()) {
                // By now, a client with the default TTL has given up its locks of the old cluster.
                assertTrue(System.nanoTime() - startNanos >= TimeUnit.SECONDS.toNanos(10));
                assertEquals(0, member.node().leases().renew(LEASE).get());
                assertEquals(
                        600,
                        member.node().leases().timeToLive(LEASE).get().orElseThrow().grantedTtl());
            }
        }
    }

    @Test
    void plannedMoveKeepsTheClusterIdTheRevisionAndTheLeases() throws Exception {
        LiveMember member = start(restore("a", leased, PLANNED_MOVE)).awaitReady();

        assertEquals(clusterId, member.node().cluster().clusterId());
        assertEquals(600, member.node().leases().renew(LEASE).get());
        assertEquals(lastRevision, member.put("key", "value"));
    }

    @ParameterizedTest
    @CsvSource({
        "other snapshot, true",
        "other snapshot, false",
        "not restored, true",
        "not restored, false",
        "other bump, true"
    })
    void memberWithOtherDataIsRefused(String difference, boolean isPlannedMove) throws Exception {
        OptionalLong bump = isPlannedMove ? PLANNED_MOVE : PLAIN;
        reservePeerUrl("b");
        reservePeerUrl("c");
        ServerConfig odd =
                switch (difference) {
                    case "other snapshot" -> restore("a", older, bump);
                    case "other bump" -> restore("a", newer, PLAIN);
                    default -> config("a", "empty", false);
                };
        try (CapturedLog log = new CapturedLog("io.quorate.engine.node")) {
            LiveMember a = start(odd);
            LiveMember b = start(restore("b", newer, bump));
            start(restore("c", newer, bump)).awaitReady();

            assertEquals("newer", get(b.awaitReady(), "key"));
            Wait.until(() ->
                    log.values("reason").stream()
                            .anyMatch(text -> text.contains("restored from the same snapshot")));
            assertEquals(0, a.node().cluster().leader());
            assertFalse(a.server.ready().isDone());
        }
    }

    private void assertRevisionHasRisen(LiveMember member) {
        assertTrue(member.node().state().revision() > lastRevision);
        lastRevision = member.put("key", "lost");
    }

    private Path putAndSave(LiveMember member, String value) throws IOException {
        put(member, "key", value);
        return save(member, value);
    }

    private Path save(LiveMember member, String name) throws IOException {
        Path file = directory.resolve(name + ".db");
        member.saveSnapshot(file);
        return file;
    }

    /** Restores a member into a new directory, and returns its configuration. */
    private ServerConfig restore(String name, Path snapshot, OptionalLong bump) throws IOException {
        ServerConfig config = config(name, "restored" + directories++, false);
        var member =
                new RestoredMember(
                        bump,
                        name,
                        peerUrlsByName.get(name).toString(),
                        peerUrlsByName.entrySet().stream()
                                .map(String::valueOf)
                                .collect(Collectors.joining(",")),
                        config.get(INITIAL_CLUSTER_TOKEN),
                        config.dataDir(),
                        Optional.empty(),
                        config.storage());
        SnapshotRestore.run(
                new SnapshotRestore.Request(snapshot, false, member), (message, fields) -> {});
        return config;
    }
}
