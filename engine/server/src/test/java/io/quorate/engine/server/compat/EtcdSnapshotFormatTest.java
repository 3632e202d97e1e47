package io.quorate.engine.server.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.Snapshot;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.v2store.V2Command;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.TestStorageEnv;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.ServiceLoader;

/**
 * Tests which data is stored in the JSON part of a snapshot and which in the bbolt file. {@code
 * MixedClusterSoakIT} exchanges snapshots with upstream etcd.
 */
final class EtcdSnapshotFormatTest {
    private static final long LEARNER_ID = -2;
    private static final ConfState CONF_STATE =
            new ConfState(List.of(1L), List.of(LEARNER_ID), List.of(), List.of(), false);

    @TempDir Path directory;
    private StateWriter sender;
    private StateWriter receiver;
    private EtcdSnapshotFormat format;

    @BeforeEach
    void populateSenderState() {
        format = newFormat(MemoryBudget.ofMaxHeap());
        sender = newStateMachine();
        receiver = newStateMachine();

        for (long id : new long[] {1, LEARNER_ID, 3}) addMember(id);
        apply(new Command.MemberRemove(3));
        apply(new Command.MemberAttributes(1, "one", List.of("http://c")));
        apply(new Command.LeaseGrant(7, 60));
        apply(new Command.Put(new byte[] {1}, new byte[] {2}, 7));
        apply(
                new Command.V2Write(
                        new V2Command.Create(
                                "/1/d/_k",
                                "old key",
                                false,
                                false,
                                1_900_000_000_000_000_001L,
                                0)));
    }

    @ParameterizedTest
    @CsvSource({"3.5.0,true", "3.6.0,false", "3.7.0,false"})
    void v2KeysAreInJsonUpToEtcd35(String version, boolean inJson) throws IOException {
        apply(new Command.ClusterVersion(version));

        transferSnapshot(sender.applied().index(), CONF_STATE, snapshotJson());

        assertEquals(
                inJson, new String(snapshotJson(), StandardCharsets.UTF_8).contains("old key"));
        assertEquals(sender.v2Store().hash(), receiver.v2Store().hash());
        assertEquals(sender.kv().hashKv(0), receiver.kv().hashKv(0));
        assertEquals(sender.leases().all(), receiver.leases().all());
        assertEquals(sender.membership().members(), receiver.membership().members());
        assertEquals(Optional.of(version), receiver.membership().clusterVersion());
        assertTrue(receiver.membership().isRemoved(3));
        try (ReadView view = receiver.storage().view()) {
            assertTrue(ClusterProtocol.load(view).isEtcdCompatible());
        }
        assertFalse(Files.exists(directory.resolve("incoming.db")));
    }

    @Test
    void v2StoreIsInstalledInKeyOrderWhereThatDiffersFromTreeOrder() throws IOException {
        apply(new Command.ClusterVersion("3.5.0"));
        String hashedPath = "/1/a/" + "n".repeat(1000);
        for (String path : List.of("/1/a/b", "/1/a-b/c", "/1/a.b", hashedPath + "/x", "/1/z")) {
            // Spans several chunks and read buffers, with surrogate pairs on their boundaries.
            String value = "<\uD83D\uDE00".repeat(10_000);
            apply(new Command.V2Write(new V2Command.Set(path, value, false, 0, false, 1)));
        }

        transferSnapshot(sender.applied().index(), CONF_STATE, snapshotJson());

        assertEquals(sender.v2Store().hash(), receiver.v2Store().hash());
        assertFalse(Files.exists(directory.resolve("incoming.db.v2.tmp")));
    }

    @Test
    void membersAreReadFromJsonUpToEtcd35() throws IOException {
        apply(new Command.ClusterVersion("3.5.0"));
        List<Member> members = sender.membership().members();
        byte[] json = snapshotJson();
        addMember(4);

        transferSnapshot(sender.applied().index(), CONF_STATE, json);

        assertEquals(members, receiver.membership().members());
    }

    @Test
    void inconsistentSnapshotIsRejected() {
        apply(new Command.ClusterVersion("3.7.0"));
        assertRejected("has a database file at the later index", sender.applied().index() - 1);
        addMember(4);
        assertRejected("the sender's Raft configuration is", sender.applied().index());
        apply(new Command.ClusterVersion("3.8.0"));
        assertRejected("upgrade this member", sender.applied().index());
    }

    @Test
    void v2StoreThatExceedsTheBudgetIsRejectedBySenderAndReceiver() throws IOException {
        apply(new Command.ClusterVersion("3.5.0"));
        // Each character takes six bytes in JSON.
        apply(
                new Command.V2Write(
                        new V2Command.Set("/1/a", "<".repeat(500_000), false, 0, false, 1)));
        byte[] json = snapshotJson();
        format = newFormat(MemoryBudget.ofHeap(25 << 20));

        for (Executable side :
                List.<Executable>of(
                        this::snapshotJson,
                        () -> transferSnapshot(sender.applied().index(), CONF_STATE, json))) {
            IOException thrown = assertThrows(IOException.class, side);
            assertTrue(thrown.getMessage().contains("raise its memory limit"), thrown::getMessage);
        }
        assertEquals(0, receiver.applied().index());
        assertFalse(Files.exists(directory.resolve("incoming.db.v2.tmp")));
    }

    private EtcdSnapshotFormat newFormat(MemoryBudget memory) {
        return new EtcdSnapshotFormat(directory.resolve("incoming.db"), memory);
    }

    private void assertRejected(String expectedMessage, long index) {
        IOException thrown =
                assertThrows(
                        IOException.class,
                        () -> transferSnapshot(index, CONF_STATE, snapshotJson()));
        assertTrue(thrown.getMessage().contains(expectedMessage), thrown.getMessage());
        assertEquals(0, receiver.applied().index());
    }

    private StateWriter newStateMachine() {
        StorageProvider memoryProvider =
                ServiceLoader.load(StorageProvider.class).stream()
                        .map(ServiceLoader.Provider::get)
                        .filter(plugin -> plugin.name().equals("memory"))
                        .findAny()
                        .orElseThrow();
        return StateWriter.open(memoryProvider.openState(TestStorageEnv.forDirectory(directory)));
    }

    private byte[] snapshotJson() throws IOException {
        try (ReadView view = sender.storage().view()) {
            return format.data(view);
        }
    }

    private void transferSnapshot(long index, ConfState confState, byte[] json) throws IOException {
        var body = new ByteArrayOutputStream();
        try (ReadView view = sender.storage().view();
                SnapshotInstaller installer = receiver.beginInstall(new LogPosition(index, 1))) {
            format.write(view, body);
            format.read(
                    new Snapshot(index, 1, confState, json),
                    new ByteArrayInputStream(body.toByteArray()),
                    installer);
            receiver.installSnapshot(installer);
        }
    }

    private void addMember(long id) {
        apply(
                new Command.MemberAdd(
                        new Member(id, "", List.of("http://p" + id), List.of(), id == LEARNER_ID)));
    }

    private void apply(Command command) {
        sender.apply(command, new LogPosition(sender.applied().index() + 1, 1));
        sender.commit(StateStore.Durability.SYNC).join();
    }
}
