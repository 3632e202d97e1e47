package io.quorate.engine.state.command;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.engine.state.FakeStateStore;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.membership.MemberJson;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.DowngradeInfo;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.model.Permission;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.MetaStore;
import io.quorate.engine.v2store.V2Command;
import io.quorate.fuzz.FuzzInputs;
import io.quorate.fuzz.FuzzTarget;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.WriteBatch;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/** Fuzz target for the records of all keyspaces, as found in a snapshot or a data directory. */
class StateFuzzTest {
    private static final byte[] KEY = {'k'};
    private static final byte[] EMPTY_BYTES = {};
    private static final byte[] ZERO_BYTE_KEY = {0};

    /**
     * Each part of the input is a record: the index of its keyspace, the key length, the key and
     * the value.
     */
    @FuzzTarget(
            allowedExceptions = {
                StorageException.CorruptionException.class,
                StorageException.IncompatibleFormatException.class
            },
            saveGeneratedInputs = false)
    void records(byte[] input) {
        var batch = new WriteBatch();
        for (byte[] part : FuzzInputs.split(input)) {
            if (part.length < 3) continue;
            int keyEnd = Math.clamp(2 + part[1], 3, part.length);
            batch.put(
                    Keyspaces.ALL.get(Math.floorMod(part[0], Keyspaces.ALL.size())),
                    Arrays.copyOfRange(part, 2, keyEnd),
                    Arrays.copyOfRange(part, keyEnd, part.length));
        }
        var store = new FakeStateStore();
        store.commit(batch, new LogPosition(1, 1), StateStore.Durability.SYNC).join();
        try (StateWriter state = StateWriter.open(store)) {
            state.kv().range(RangeQuery.range(ZERO_BYTE_KEY, ZERO_BYTE_KEY));
            state.compactStep(100);
            state.membership().etcdReleaseLine();
            state.storage().hash();
            state.v2Store().hash();
            for (Member member : state.membership().members()) {
                byte[] json = MemberJson.write(member);
                assertEquals(member.id(), assertDoesNotThrow(() -> MemberJson.read(json)).id());
            }
        }
    }

    static List<byte[]> recordsSeeds() {
        var voter = new Member(1, "a", List.of("http://a:2380"), List.of("http://a:2379"), false);
        var learner = new Member(2, "", List.of("http://b:2380"), List.of(), true);
        return List.of(
                seedFromCommands(
                        new Command.LeaseGrant(7, 60),
                        new Command.Put(KEY, new byte[140], 7),
                        new Command.Put(KEY, KEY, 0),
                        new Command.DeleteRange(KEY, EMPTY_BYTES),
                        new Command.Compact(3, false)),
                seedFromCommands(
                        new Command.MemberAdd(voter),
                        new Command.MemberAdd(learner),
                        new Command.MemberRemove(2),
                        new Command.ClusterVersion("3.7.0"),
                        new Command.Downgrade(new DowngradeInfo(true, "3.6.0")),
                        new Command.RaiseAlarm(new Alarm(1, Alarm.NOSPACE))),
                seedFromCommands(
                        new AuthCommand.UserAdd("alice", "", true),
                        new AuthCommand.RoleAdd("reader"),
                        new AuthCommand.UserGrantRole("alice", "reader"),
                        new AuthCommand.RoleGrantPermission(
                                "reader", new Permission(0, KEY, EMPTY_BYTES))),
                seedFromCommands(
                        new Command.V2Write(new V2Command.Set("/1/a/b", "c", false, 0, false, 1))));
    }

    @Test
    void fixedSizeRecordsWithTrailingByteAreCorruption() {
        Map<String, Keyspace> keyspacesByKey =
                Map.of(ClusterProtocol.META_KEY, Keyspaces.META, "authRevision", Keyspaces.AUTH);
        keyspacesByKey.forEach((key, keyspace) -> {
            var batch = new WriteBatch();
            batch.put(keyspace, MetaStore.key(key), new byte[Long.BYTES + 1]);
            var store = new FakeStateStore();
            store.commit(batch, new LogPosition(1, 1), StateStore.Durability.SYNC).join();
            assertThrows(StorageException.CorruptionException.class, () -> StateWriter.open(store));
        });
    }

    private static byte[] seedFromCommands(Command... commands) {
        try (StateWriter state = StateWriter.open(new FakeStateStore())) {
            for (int i = 0; i < commands.length; i++) {
                state.apply(commands[i], new LogPosition(i + 1, 1));
            }
            state.putMeta(ClusterProtocol.META_KEY, state.protocol().encode());
            state.commit(StateStore.Durability.SYNC).join();
            List<byte[]> parts = new ArrayList<>();
            try (ReadView view = state.storage().view()) {
                for (Keyspace keyspace : Keyspaces.ALL) addRecords(view, keyspace, parts);
            }
            return FuzzInputs.join(parts);
        }
    }

    private static void addRecords(ReadView view, Keyspace keyspace, List<byte[]> parts) {
        try (Cursor cursor = view.cursor(keyspace, null, null, false)) {
            while (cursor.next()) {
                ByteBuffer part =
                        ByteBuffer.allocate(2 + cursor.key().length + cursor.value().length);
                part.put((byte) Keyspaces.ALL.indexOf(keyspace)).put((byte) cursor.key().length);
                parts.add(part.put(cursor.key()).put(cursor.value()).array());
            }
        }
    }
}
