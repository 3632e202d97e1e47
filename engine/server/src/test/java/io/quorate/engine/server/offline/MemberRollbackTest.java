package io.quorate.engine.server.offline;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.formats.datadir.EtcdMember;
import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.server.LiveMember;
import io.quorate.engine.server.config.ServerConfig.Storage;
import io.quorate.engine.server.storage.DataDirectory;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider.Part;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;

/** Checks the Raft state that a rollback hands to etcd. {@code InPlaceMigrationIT} runs etcd. */
@Timeout(120)
class MemberRollbackTest {
    private static final LogIdentity IDENTITY = new LogIdentity(-7, -1);
    private static final LogPosition APPLIED = new LogPosition(10, 2);

    @TempDir Path directory;

    private MemberLayout layout;

    @BeforeEach
    void useDefaultLayout() {
        layout = new MemberLayout(directory.resolve("data"), Optional.empty());
    }

    @Test
    void keepsIdentityVoteAndUnappliedEntriesInASeparateWalDirectory() throws IOException {
        layout = new MemberLayout(layout.dataDir(), Optional.of(directory.resolve("wal")));
        // Every frame padding, and more data than one read of the log returns.
        List<LogEntry> entries = new ArrayList<>();
        for (int i = 0; i < 8; i++) entries.add(new LogEntry(11 + i, 3, 0, new byte[i]));
        for (int i = 0; i < 6; i++) entries.add(new LogEntry(19 + i, 3, 0, new byte[1 << 20]));
        HardState hardState = new HardState(4, 9, 12);
        createMember(ClusterProtocol.ETCD, APPLIED, hardState, entries);

        assertEquals(Optional.of("3.5.0"), rollBack().orElseThrow().clusterVersion());

        try (EtcdMember etcd = openAsEtcd()) {
            assertEquals(IDENTITY, etcd.identity());
            assertEquals(hardState, etcd.hardState());
            assertEquals(APPLIED, etcd.snapshot());
            assertEquals(APPLIED, etcd.applied());
            List<LogEntry> read = new ArrayList<>();
            etcd.forEachEntry(APPLIED.index(), read::add);
            assertEquals(entries.size(), read.size());
            for (int i = 0; i < read.size(); i++) {
                assertArrayEquals(entries.get(i).data(), read.get(i).data());
            }
            var v2Store = etcd.readV2Snapshot(message -> {}).orElseThrow().content();
            assertEquals("3.5.0", v2Store.clusterNodes().get("/0/version"));
        }
        assertEquals(Optional.empty(), rollBack());
    }

    @Test
    void discardsTheLogThatAnInterruptedSnapshotInstallationSuperseded() throws IOException {
        createMember(
                ClusterProtocol.ETCD,
                new LogPosition(8, 1),
                new HardState(1, 9, 8),
                List.of(emptyEntry(9, 1), emptyEntry(10, 1), emptyEntry(11, 1)));

        rollBack();

        try (EtcdMember etcd = openAsEtcd()) {
            assertEquals(APPLIED.index(), etcd.lastIndex());
            assertEquals(new HardState(APPLIED.term(), 0, APPLIED.index()), etcd.hardState());
        }
    }

    @Test
    void appliesACommittedReturnToVersionZero() throws IOException {
        List<LogEntry> entries = List.of(protocolChange(ClusterProtocol.ETCD), emptyEntry(12, 2));
        createMember(ClusterProtocol.LATEST, APPLIED, new HardState(2, 0, 11), entries);

        rollBack();

        try (EtcdMember etcd = openAsEtcd()) {
            assertEquals(11, etcd.snapshot().index());
            assertEquals(12, etcd.lastIndex());
        }
    }

    @Test
    void rejectsAnUncommittedEntryThatLeavesVersionZero() throws IOException {
        List<LogEntry> entries = List.of(protocolChange(ClusterProtocol.LATEST));
        createMember(ClusterProtocol.ETCD, APPLIED, new HardState(2, 0, 10), entries);

        assertRejectedForItsProtocolVersion();
    }

    @Test
    void memberStillStartsAfterItWasRejected() throws Exception {
        try (var member = new LiveMember(layout.dataDir(), "file")) {
            member.put("key", "value");
            assertThrows(StorageException.LockedException.class, this::rollBack);
        }
        assertRejectedForItsProtocolVersion();
        try (var member = new LiveMember(layout.dataDir(), "file")) {
            assertEquals("value", member.get("key"));
        }
    }

    private void assertRejectedForItsProtocolVersion() {
        String message = assertThrows(ConfigException.class, this::rollBack).getMessage();
        assertTrue(message.contains("start the member with --transport=rafthttp"), message);
        Set<String> names = DataDirectory.listNames(layout.snapDir());
        assertTrue(Set.of(".touch").containsAll(names), names::toString);
    }

    private Optional<MemberRollback.Result> rollBack() throws IOException {
        return MemberRollback.run(
                new MemberRollback.Request(
                        layout.dataDir(), layout.configuredWalDir(), Storage.of("file")),
                (message, fields) -> {});
    }

    private EtcdMember openAsEtcd() throws IOException {
        return EtcdMember.open(layout.snapDir(), layout.walDir());
    }

    /** Creates a member of a 3.5 cluster, whose state store is at {@link #APPLIED}. */
    private void createMember(
            int protocolVersion, LogPosition logBase, HardState hardState, List<LogEntry> entries)
            throws IOException {
        Files.createDirectories(layout.stateDir());
        Path logDir = Files.createDirectories(layout.logDir());
        try (var stores = new OfflineStores(Storage.of("file"));
                RaftLog log = stores.openLog(stores.requireDurablePlugin(Part.LOG), logDir);
                StateStore store =
                        stores.openState(
                                stores.requireDurablePlugin(Part.STATE), layout.stateDir());
                StateWriter state = StateWriter.open(store)) {
            var self =
                    new Member(IDENTITY.memberId(), "a", List.of("http://a:1"), List.of(), false);
            state.apply(new Command.MemberAdd(self), new LogPosition(9, 2));
            state.apply(clusterVersion(protocolVersion), APPLIED);
            state.commit(StateStore.Durability.SYNC).join();
            log.initialize(IDENTITY);
            log.reset(logBase.index(), logBase.term());
            log.append(entries, hardState).join();
        }
    }

    private static Command clusterVersion(int protocolVersion) {
        return new Command.ClusterVersion("3.5.0", OptionalInt.of(protocolVersion));
    }

    private static LogEntry protocolChange(int version) {
        return new LogEntry(
                11, 2, 0, CommandCodec.encode(1, clusterVersion(version), Caller.ANONYMOUS));
    }

    private static LogEntry emptyEntry(long index, long term) {
        return new LogEntry(index, term, 0, new byte[0]);
    }
}
