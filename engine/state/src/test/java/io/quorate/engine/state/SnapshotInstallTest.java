package io.quorate.engine.state;

import static io.quorate.engine.state.Requests.bytes;
import static io.quorate.engine.state.Requests.put;
import static io.quorate.engine.state.Requests.range;
import static io.quorate.engine.state.Requests.text;
import static io.quorate.engine.state.Requests.txn;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.model.RangeResult;
import io.quorate.engine.state.schema.KeyValueCodec;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.watch.WatchClient;
import io.quorate.engine.state.watch.WatchEvent;
import io.quorate.engine.state.watch.WatchMessage;
import io.quorate.engine.state.watch.WatchQuery;
import io.quorate.engine.state.watch.WatchStream;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * Installs snapshots repeatedly while reads and watches are running. Each write sets ten keys to
 * the revision that it creates.
 */
@Timeout(120)
class SnapshotInstallTest {
    private static final long SEED = Long.getLong("seed", System.nanoTime());
    private static final int ROUNDS = Integer.getInteger("quorate.state.replacements", 40);
    private static final int KEY_COUNT = 10;

    /** Caching is disabled, so that readers always use the store. */
    private static final StateOptions NO_CACHE = new StateOptions(0, 0);

    @TempDir private Path directory;

    private volatile boolean finished;

    @ParameterizedTest
    @EnumSource(names = {"MEMORY", "FILE"})
    @Tag("T6")
    void readsAndWatchesStayConsistentAcrossInstalls(TestBackend backend) throws Exception {
        System.out.println("replay with -Dseed=" + SEED);
        try (ExecutorService executor = Executors.newCachedThreadPool();
                StateStore leaderStore = backend.open(subdirectory("ahead"), Runnable::run);
                StateStore followerStore = backend.open(subdirectory("behind"), executor);
                StateWriter leader = StateWriter.open(leaderStore, NO_CACHE);
                StateWriter follower =
                        StateWriter.open(followerStore, NO_CACHE, task -> executor.execute(task))) {
            Semaphore available = new Semaphore(0);
            try (WatchStream stream = follower.watches().open(available::release)) {
                List<Future<?>> tasks = new ArrayList<>();
                for (int i = 0; i < 2; i++) {
                    Random random = new Random(SEED + i);
                    tasks.add(
                            executor.submit(
                                    (Callable<Void>) () -> readUntilFinished(follower, random)));
                }
                tasks.add(
                        executor.submit(
                                (Callable<Void>) () -> watchUntilFinished(stream, available)));
                try {
                    writeAndInstallSnapshots(leader, follower, leaderStore, new Random(SEED));
                } finally {
                    finished = true;
                    available.release();
                }
                for (Future<?> task : tasks) task.get(1, TimeUnit.MINUTES);
            }
            assertEquals(leader.kv().hashKv(0), follower.kv().hashKv(0));
            assertEquals(leader.leases().all(), follower.leases().all());
        }
    }

    private Path subdirectory(String name) throws IOException {
        return Files.createDirectories(directory.resolve(name));
    }

    private static void writeAndInstallSnapshots(
            StateWriter leader, StateWriter follower, StateStore leaderStore, Random random) {
        long index = 0;
        for (int round = 0; round < ROUNDS; round++) {
            long lastSharedIndex = index + 1 + random.nextInt(20);
            while (index < lastSharedIndex) {
                Command command = randomCommand(++index, leader, random);
                LogPosition position = new LogPosition(index, 1);
                leader.apply(command, position);
                follower.apply(command, position);
                if (random.nextInt(3) == 0) follower.commit(Durability.LAZY).join();
                maybeCompactStep(follower, random);
            }
            // The follower misses some commands, and may have uncommitted changes.
            long lastMissedIndex = index + 1 + random.nextInt(30);
            while (index < lastMissedIndex) {
                leader.apply(randomCommand(++index, leader, random), new LogPosition(index, 1));
                maybeCompactStep(leader, random);
            }
            leader.commit(Durability.LAZY).join();
            installSnapshot(leaderStore, follower);
            assertEquals(leader.applied(), follower.applied());
            assertEquals(leader.revision(), follower.revision());
        }
    }

    private static void maybeCompactStep(StateWriter state, Random random) {
        if (state.kv().isCompactionPending() && random.nextBoolean()) {
            state.compactStep(1 + random.nextInt(30));
            state.commit(Durability.LAZY).join();
        }
    }

    private static Command randomCommand(long index, StateWriter state, Random random) {
        if (random.nextInt(15) == 0) {
            long compactRevision = state.revision() - random.nextInt(20);
            if (compactRevision > state.kv().compactRevision() && compactRevision > 0) {
                return Requests.compact(compactRevision);
            }
        }
        if (random.nextInt(15) == 0) return new Command.LeaseGrant(index, 1000);
        List<Command.Op> puts = new ArrayList<>();
        // The revision that this command creates.
        String value = String.valueOf(state.revision() + 1);
        for (int i = 0; i < KEY_COUNT; i++) puts.add(put("k" + i, value));
        return txn(List.of(), puts, List.of());
    }

    private static void installSnapshot(StateStore sourceStore, StateWriter follower) {
        try (ReadView view = sourceStore.view()) {
            SnapshotInstaller installer = follower.beginInstall(view.applied());
            for (var keyspace : Keyspaces.ALL) {
                try (Cursor cursor = view.cursor(keyspace, null, null, false)) {
                    while (cursor.next()) installer.put(keyspace, cursor.key(), cursor.value());
                }
            }
            follower.installSnapshot(installer);
        }
    }

    private Void readUntilFinished(StateWriter state, Random random) {
        long lastRevision = 0;
        while (!finished) {
            long currentRevision = state.revision();
            assertTrue(currentRevision >= lastRevision, "the revision decreased");
            lastRevision = currentRevision;
            long requestedRevision =
                    random.nextBoolean() ? 0 : Math.max(1, currentRevision - random.nextInt(30));
            try {
                if (random.nextInt(4) == 0) state.kv().hashKv(requestedRevision);
                else assertRangeIsConsistent(state, requestedRevision, currentRevision);
            } catch (EtcdException e) {
                assertEquals(EtcdError.COMPACTED, e.error());
                assertTrue(requestedRevision > 0, "a read at the current revision was rejected");
            }
        }
        return null;
    }

    private static void assertRangeIsConsistent(
            StateWriter state, long requestedRevision, long minRevision) {
        RangeResult result =
                state.kv().range(range("k", "l").atRevision(requestedRevision).build());
        assertTrue(result.revision() >= minRevision);
        if (result.kvs().isEmpty()) return;
        assertEquals(KEY_COUNT, result.kvs().size());
        for (KeyValue kv : result.kvs()) {
            assertEquals(String.valueOf(kv.modRevision()), text(kv.value()));
            assertEquals(result.kvs().getFirst().modRevision(), kv.modRevision());
        }
    }

    /** Verifies that every uncompacted revision arrives exactly once, with its previous values. */
    private Void watchUntilFinished(WatchStream stream, Semaphore available)
            throws InterruptedException, TimeoutException {
        // Revision 1 is the empty store.
        long nextRevision = 2;
        long watchId = createWatch(stream, nextRevision);
        while (true) {
            WatchMessage message = stream.next();
            try {
                message = WatchClient.load(message);
            } catch (EtcdException compacted) {
                // An install has removed the message's revisions. Resume the watch, as a client
                // would.
                assertEquals(EtcdError.COMPACTED, compacted.error());
                stream.cancel(watchId);
                watchId = createWatch(stream, nextRevision);
                continue;
            }
            if (message == null) {
                if (finished) return null;
                if (!available.tryAcquire(1, TimeUnit.MINUTES)) {
                    throw new TimeoutException("no watch message arrived");
                }
            } else if (message instanceof WatchMessage.Compacted(long id, long compactRevision)
                    && id == watchId) {
                assertTrue(
                        compactRevision >= nextRevision,
                        "compacted to " + compactRevision + " before " + nextRevision);
                nextRevision = compactRevision;
                watchId = createWatch(stream, nextRevision);
            } else if (message instanceof WatchMessage.Events events
                    && events.watchId() == watchId) {
                for (int i = 0; i < events.events().size(); i++) {
                    WatchEvent event = events.events().get(i);
                    if (i % KEY_COUNT == 0) assertEquals(nextRevision, event.revision());
                    assertEventIsConsistent(event, i % KEY_COUNT);
                    nextRevision = event.revision() + 1;
                }
            }
        }
    }

    private static long createWatch(WatchStream stream, long startRevision) {
        return stream.create(
                0,
                new WatchQuery(
                        bytes("k"), bytes("l"), startRevision, false, false, true, false, false));
    }

    private static void assertEventIsConsistent(WatchEvent event, int keyIndex) {
        KeyValue current = event.decodedKeyValue();
        assertEquals("k" + keyIndex, text(current.key()));
        assertEquals(String.valueOf(event.revision()), text(current.value()));
        byte[] record = event.previousKeyValue();
        if (event.isCreate()) {
            assertEquals(null, record);
        } else if (record != null) {
            KeyValue previous = KeyValueCodec.decode(record);
            assertArrayEquals(current.key(), previous.key());
            assertEquals(String.valueOf(previous.modRevision()), text(previous.value()));
            assertEquals(current.version() - 1, previous.version());
        }
    }

    @Test
    void rangeStreamKeepsItsRevisionAcrossInstall() {
        try (StateStore store = TestBackend.MEMORY.open(directory, Runnable::run);
                StateStore leaderStore = TestBackend.MEMORY.open(directory, Runnable::run);
                StateWriter follower = StateWriter.open(store);
                StateWriter leader = StateWriter.open(leaderStore)) {
            for (int i = 1; i <= 40; i++) {
                Command put = put("key%02d".formatted(i), "old");
                follower.apply(put, new LogPosition(i, 1));
                leader.apply(put, new LogPosition(i, 1));
            }
            RangeStream stream = new RangeStream(follower.kv(), range("key", "kez").build(), 100);
            List<String> seenValues = new ArrayList<>();
            Consumer<RangeStream.Chunk> readValues =
                    chunk ->
                            follower.kv()
                                    .load(chunk.result(), () -> false)
                                    .kvs()
                                    .forEach(kv -> seenValues.add(text(kv.value())));
            readValues.accept(stream.next());
            for (int i = 1; i <= 40; i++) {
                leader.apply(put("key%02d".formatted(i), "new"), new LogPosition(40 + i, 1));
            }
            leader.commit(Durability.SYNC).join();
            installSnapshot(leaderStore, follower);
            stream.forEachRemaining(readValues);
            assertEquals(Collections.nCopies(40, "old"), seenValues);
        }
    }
}
