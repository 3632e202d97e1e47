package io.quorate.engine.state;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.engine.tree.TreeCommand;
import io.quorate.fuzz.FuzzInputs;
import io.quorate.fuzz.FuzzTarget;
import io.quorate.spi.storage.Applied;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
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
import java.util.Optional;

/** Fuzz target for the records of all keyspaces, as a snapshot or a data directory has them. */
class StateFuzzTest {
    private static final byte[] KEY = {'k'};
    private static final byte[] NONE = {};
    private static final byte[] ZERO = {0};

    /** Each part is a record: the position of its keyspace, the key's length, key and value. */
    @FuzzTarget(rejects = StorageException.Corruption.class, saveGenerated = false)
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
        store.commit(batch, new Applied(1, 1), StateStore.Durability.FORCE).join();
        try (StateMachine state = StateMachine.open(store)) {
            state.range(RangeQuery.range(ZERO, ZERO));
            state.compactStep(100);
            state.generation();
            state.hash();
            state.tree().hash();
            for (Member member : state.members()) {
                byte[] json = MemberJson.write(member);
                assertEquals(member.id(), assertDoesNotThrow(() -> MemberJson.read(json)).id());
            }
        }
    }

    static List<byte[]> recordsSeeds() {
        var voter = new Member(1, "a", List.of("http://a:2380"), List.of("http://a:2379"), false);
        var learner = new Member(2, "", List.of("http://b:2380"), List.of(), true);
        return List.of(
                recordsAfter(
                        new Command.LeaseGrant(7, 60),
                        new Command.Put(KEY, new byte[140], 7, false, false, false),
                        new Command.Put(KEY, KEY, 0, false, false, false),
                        new Command.DeleteRange(KEY, NONE, false),
                        new Command.Compact(3, false)),
                recordsAfter(
                        new Command.MemberAdd(voter),
                        new Command.MemberAdd(learner),
                        new Command.MemberRemove(2),
                        new Command.ClusterVersion("3.7.0"),
                        new Command.Downgrade(new DowngradeInfo(true, "3.6.0")),
                        new Command.RaiseAlarm(new Alarm(1, Alarm.NOSPACE))),
                recordsAfter(
                        new AuthCommand.UserAdd("alice", "", true),
                        new AuthCommand.RoleAdd("reader"),
                        new AuthCommand.UserGrantRole("alice", "reader"),
                        new AuthCommand.RoleGrantPermission(
                                "reader", Optional.of(new Permission(0, KEY, NONE)))),
                recordsAfter(
                        new Command.TreeChange(
                                new TreeCommand.Set("/1/a/b", "c", false, 0, false, 1))));
    }

    @Test
    void fixedSizeRecordsWithTrailingByteAreCorruption() {
        Map<String, Keyspace> records =
                Map.of(Rules.ROW, Keyspaces.META, "authRevision", Keyspaces.AUTH);
        records.forEach((key, keyspace) -> {
            var batch = new WriteBatch();
            batch.put(keyspace, Meta.name(key), new byte[Long.BYTES + 1]);
            var store = new FakeStateStore();
            store.commit(batch, new Applied(1, 1), StateStore.Durability.FORCE).join();
            assertThrows(StorageException.Corruption.class, () -> StateMachine.open(store));
        });
    }

    private static byte[] recordsAfter(Command... commands) {
        try (StateMachine state = StateMachine.open(new FakeStateStore())) {
            for (int i = 0; i < commands.length; i++) {
                state.apply(commands[i], new Applied(i + 1, 1));
            }
            state.follow(Optional.empty());
            state.commit(StateStore.Durability.FORCE).join();
            List<byte[]> parts = new ArrayList<>();
            try (ReadView view = state.view()) {
                for (Keyspace keyspace : Keyspaces.ALL) addRecords(view, keyspace, parts);
            }
            return FuzzInputs.join(parts);
        }
    }

    private static void addRecords(ReadView view, Keyspace keyspace, List<byte[]> parts) {
        try (Cursor rows = view.cursor(keyspace, null, null, false)) {
            while (rows.next()) {
                ByteBuffer part = ByteBuffer.allocate(2 + rows.key().length + rows.value().length);
                part.put((byte) Keyspaces.ALL.indexOf(keyspace)).put((byte) rows.key().length);
                parts.add(part.put(rows.key()).put(rows.value()).array());
            }
        }
    }
}
