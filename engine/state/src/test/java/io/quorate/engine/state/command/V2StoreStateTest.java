package io.quorate.engine.state.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.engine.state.Requests;
import io.quorate.engine.state.StateMachineFixture;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.TestBackend;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.v2store.V2Command;
import io.quorate.engine.v2store.V2Node;
import io.quorate.engine.v2store.V2Result;
import io.quorate.engine.v2store.V2Store;
import io.quorate.engine.v2store.V2StoreEvent;
import io.quorate.engine.v2store.V2Watcher;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.WriteBatch;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;

/** Tests the v2 store as part of the state machine. */
class V2StoreStateTest {
    private final StateMachineFixture fixture = new StateMachineFixture();

    @AfterEach
    void close() {
        fixture.close();
    }

    private static Command set(String path, String value) {
        return new Command.V2Write(new V2Command.Set(path, value, false, 0, false, 0));
    }

    private static Command delete(String path) {
        return new Command.V2Write(new V2Command.Delete(path, false, true, 0));
    }

    private static String valueWithIndex(StateWriter state, String path) {
        return state.v2Store().get(path) instanceof V2Result.Found(var found, var node, var index)
                ? ((V2Node.File) node).value() + " @" + index
                : "";
    }

    @Test
    @Tag("V2-51")
    void committedV2WritesSurviveRestartWithoutChangingRevision() {
        fixture.apply(set("/1/a", "x"));
        fixture.apply(set("/1/a", "y"));
        fixture.restart();
        assertEquals("y @2", valueWithIndex(fixture.state, "/1/a"));
        assertEquals(1, fixture.state.revision());
        fixture.apply(set("/1/a", "lost"));
        fixture.crash();
        assertEquals("y @2", valueWithIndex(fixture.state, "/1/a"));
        var watcher = (V2Watcher) fixture.state.v2Store().watch("/1/a", false, false, 1, () -> {});
        assertEquals(1, watcher.poll().map(V2StoreEvent::index).orElseThrow());
    }

    @Test
    void snapshotInstallReplacesV2Store(@TempDir Path directory) {
        fixture.apply(set("/1/a", "x"));
        fixture.commit();
        try (StateStore store = TestBackend.MEMORY.open(directory, Runnable::run);
                StateWriter follower = StateWriter.open(store);
                ReadView view = fixture.store.view()) {
            var watcher = (V2Watcher) follower.v2Store().watch("/1/a", false, false, 0, () -> {});
            SnapshotInstaller installer = follower.beginInstall(view.applied());
            for (var keyspace : Keyspaces.ALL) {
                try (Cursor cursor = view.cursor(keyspace, null, null, false)) {
                    while (cursor.next()) installer.put(keyspace, cursor.key(), cursor.value());
                }
            }
            follower.installSnapshot(installer);
            assertEquals("x @1", valueWithIndex(follower, "/1/a"));
            assertEquals(fixture.state.v2Store().hash(), follower.v2Store().hash());
            assertEquals("/1/a", watcher.poll().orElseThrow().path());
        }
    }

    @Test
    void openRejectsCorruptV2Records() {
        fixture.apply(set("/1/a", "x"));
        fixture.commit();
        WriteBatch corruptingBatch = new WriteBatch();
        corruptingBatch.delete(Keyspaces.V2_NODES, Requests.bytes("/1/a"));
        fixture.store.commit(corruptingBatch, fixture.nextPosition(), StateStore.Durability.LAZY);
        assertThrows(
                StorageException.CorruptionException.class, () -> StateWriter.open(fixture.store));
    }

    @Test
    @Tag("V2-42")
    void firstKeyOfSingleMemberClusterHasIndex4() {
        fixture.apply(
                new Command.MemberAdd(
                        new Member(1, "", List.of("http://a:2380"), List.of(), false)));
        fixture.apply(new Command.MemberAttributes(1, "a", List.of("http://a:2379")));
        fixture.apply(new Command.ClusterVersion("3.7.0"));
        fixture.apply(set("/1/a", "x"));
        assertEquals("x @4", valueWithIndex(fixture.state, "/1/a"));
    }

    @Test
    void v2WritesRequireRootWhileAuthIsEnabled() {
        fixture.apply(new AuthCommand.UserAdd("root", "", true));
        fixture.apply(new AuthCommand.RoleAdd("root"));
        fixture.apply(new AuthCommand.UserGrantRole("root", "root"));
        fixture.apply(new AuthCommand.Enable());
        fixture.assertRejected(EtcdError.USER_EMPTY, set("/1/a", "x"));
        fixture.state.apply(set("/1/a", "x"), fixture.state.auth().root(), fixture.nextPosition());
        assertEquals("x @1", valueWithIndex(fixture.state, "/1/a"));
    }

    @Test
    void noSpaceAlarmRejectsV2SetButAllowsDelete() {
        fixture.apply(set("/1/a", "x"));
        fixture.apply(new Command.RaiseAlarm(new Alarm(6, Alarm.NOSPACE)));
        fixture.assertRejected(EtcdError.NO_SPACE, set("/1/b", "x"));
        fixture.apply(delete("/1/a"));
        assertEquals("", valueWithIndex(fixture.state, V2Store.KEYS_ROOT + "/a"));
    }
}
