package io.quorate.engine.state;

import static io.quorate.engine.state.Requests.EMPTY;
import static io.quorate.engine.state.Requests.bytes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.proto.PutRequest;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.ZeroCopyBytes;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.watch.WatchClient;
import io.quorate.engine.state.watch.WatchMessage;
import io.quorate.engine.state.watch.WatchQuery;
import io.quorate.engine.state.watch.WatchStream;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.StateStore.Durability;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Tests commands whose changes do not fit in one batch of the store. */
class LargeCommandTest {
    private static final int KEY_COUNT = 1500;
    private static final long LEASE_ID = 7;
    private static final String PADDING = "x".repeat(10_000);

    private final StateMachineFixture fixture = new StateMachineFixture();

    private static byte[] key(int number) {
        return bytes("k%04d".formatted(number) + PADDING);
    }

    static Stream<Command> commands() {
        List<Command.Op> puts =
                IntStream.range(0, KEY_COUNT)
                        .<Command.Op>mapToObj(i ->
                                new Command.Put(
                                        PutRequest.newBuilder()
                                                .setKey(ZeroCopyBytes.of(key(i)))
                                                .setIgnoreValue(true)
                                                .build()))
                        .toList();
        List<Command.Op> deletes = List.of(Requests.delete("k", "k07"), Requests.delete("k", "l"));
        return Stream.of(
                Requests.delete("k", "l"),
                new Command.LeaseRevoke(LEASE_ID),
                Requests.txn(List.of(), deletes, List.of()),
                Requests.txn(List.of(), puts, List.of()));
    }

    @BeforeEach
    void fill() {
        fixture.apply(new Command.LeaseGrant(LEASE_ID, 60));
        for (int i = 0; i < KEY_COUNT; i++) {
            fixture.apply(new Command.Put(key(i), bytes("v"), LEASE_ID));
        }
        fixture.commit();
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    private static List<Object> describe(StateWriter state) {
        return List.of(
                state.applied(),
                state.storage().hash(),
                state.kv().hashKv(0),
                state.kv().keyCount(),
                state.leases().all(),
                state.leases().keys(LEASE_ID).size());
    }

    /** Applies a command, and returns the store as a crash after each spill would leave it. */
    private List<FakeStateStore> applyAndCrashAtEachSpill(Command command, LogPosition position) {
        List<FakeStateStore> crashedStores = new ArrayList<>();
        List<Object> before = describe(fixture.state);
        fixture.state.setSpillAction(() -> {
            assertTrue(fixture.state.uncommittedHeapBytes() < WriteTxn.SPILL_BYTES + 50_000);
            fixture.commit();
            assertEquals(before.subList(0, 4), describe(fixture.state).subList(0, 4));
            crashedStores.add(fixture.store.crash());
        });
        fixture.state.apply(command, position);
        fixture.commit();
        assertTrue(crashedStores.size() > 2, crashedStores.size() + " spills");
        return crashedStores;
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("commands")
    @Tag("ci")
    void commandIsAtomicAcrossACrashAtAnySpill(Command command) {
        List<Object> before = describe(fixture.state);
        LogPosition position = fixture.nextPosition();

        List<FakeStateStore> crashedStores = applyAndCrashAtEachSpill(command, position);

        List<Object> after = describe(fixture.state);
        assertEquals(2 * KEY_COUNT, fixture.store.recordCount(Keyspaces.KEY));
        for (FakeStateStore store : crashedStores) {
            try (StateWriter recovered = StateWriter.open(store)) {
                assertEquals(before, describe(recovered));
                recovered.apply(command, position);
                recovered.commit(Durability.SYNC).join();
                assertEquals(after, describe(recovered));
            }
        }
        fixture.restart();
        assertEquals(after, describe(fixture.state));
    }

    @Test
    void partialRevisionIsDiscardedIfAnotherCommandTakesItsPlace() {
        fixture.store =
                applyAndCrashAtEachSpill(Requests.delete("k", "l"), fixture.nextPosition())
                        .getLast();
        fixture.crash();

        fixture.put("other", "v");
        fixture.restart();

        assertEquals(KEY_COUNT + 1, fixture.state.kv().keyCount());
        assertEquals(KEY_COUNT + 1, fixture.store.recordCount(Keyspaces.KEY));
    }

    @Test
    void watcherReceivesASpilledRevisionAndTheNextOne() {
        try (WatchStream stream = fixture.state.watches().open(() -> {})) {
            stream.create(0, WatchQuery.key(key(KEY_COUNT - 1), 0));
            long revision = fixture.state.revision();

            fixture.apply(new Command.LeaseRevoke(LEASE_ID));
            fixture.apply(new Command.Put(key(KEY_COUNT - 1), EMPTY, 0));

            List<Long> revisions = new ArrayList<>();
            for (WatchMessage message = stream.next(); message != null; message = stream.next()) {
                if (WatchClient.load(message) instanceof WatchMessage.Events events) {
                    WatchClient.events(events).forEach(event -> revisions.add(event.revision()));
                }
            }
            assertEquals(List.of(revision + 1, revision + 2), revisions);
        }
    }
}
