package io.quorate.spi.storage.tck;

import static io.quorate.spi.storage.tck.RaftLogContract.await;
import static io.quorate.spi.storage.tck.StateStoreContract.KEYS;
import static io.quorate.spi.storage.tck.StateStoreContract.LAST;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.IoThread;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.WriteBatch;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * Makes overlapping calls to a state store as a member does, and compares every view with a {@link
 * StateModel}. The calling thread commits, while other threads read, defragment and stage
 * snapshots.
 *
 * <p>The calling thread commits for as long as another call lasts, so the overlap does not depend
 * on the speed of the machine. No assertion requires an overlap, because a store may serialize the
 * calls.
 */
final class StateRace {
    /** What overlaps with the commits, besides reads. */
    enum Overlap {
        PENDING_SYNCS,
        DEFRAGMENT,
        TWO_DEFRAGMENTS,
        INSTALL,
        INSTALL_AND_DEFRAGMENT,
        CLOSE
    }

    /** Hold most of the data, so that the small keyspaces are in the middle of a full scan. */
    private static final List<Keyspace> LARGE_KEYSPACES = List.of(KEYS, LAST);

    private static final List<Keyspace> SMALL_KEYSPACES =
            IntStream.rangeClosed(1, 6).mapToObj(StateModel::keyspace).toList();

    private static final int RECORDS_PER_LARGE_KEYSPACE = 300;
    private static final int MAX_PENDING_SYNCS = 4;

    /** How often a defragmentation is tried if it ends before three commits do. */
    private static final int MAX_ATTEMPTS = 5;

    /** Commits slow down after this many in one call, so that the call can catch up with them. */
    private static final int UNTHROTTLED_COMMITS = 500;

    private static final long CALL_TIMEOUT_SECONDS = 120;
    private static final String WENT_BACK = " went back during the overlapping calls";

    /** One state in the history of the store. It is linked before the store can reach it. */
    private static final class Version {
        final long number;
        final StateModel model;
        volatile @Nullable Version next;

        Version(long number, StateModel model) {
            this.number = number;
            this.model = model;
        }
    }

    private final StateStore store;
    private final Random random;
    private final boolean syncs;
    private final Deque<CompletableFuture<Void>> pendingSyncs = new ArrayDeque<>();

    /** The latest version whose commit has returned. */
    private volatile Version committed;

    /** The latest version that the store has reported as durable. */
    private volatile Version durable;

    private volatile boolean closing;
    private long lastKey;

    /**
     * Replaces the content of a store with a few MiB, half of which are garbage.
     *
     * @param syncs whether some commits are synced; otherwise only a last, empty one is
     */
    StateRace(StateStore store, Random random, boolean syncs) {
        this.store = store;
        this.random = random;
        this.syncs = syncs;
        committed = new Version(0, StateModel.empty(store.applied()));
        durable = committed;
        for (int i = 0; i < 2; i++) commit(newContent(), 1, Durability.SYNC);
        awaitSyncs();
    }

    /** Runs the race, and closes the store. */
    void run(Overlap overlap) {
        if (random.nextBoolean()) race(overlap);
        else raceWithOpenCursor(overlap);
        if (!closing) {
            committed.model.assertReadBack(store, "after the overlapping calls");
            // Another sync could repair what the overlapping ones have lost.
            if (!syncs) commit(new WriteBatch(), 0, Durability.SYNC);
        }
        awaitSyncs();
        store.close();
    }

    /** Asserts that the reopened store has every commit that was durable. */
    void assertRecovered(StateStore reopened) {
        Version oldest = durable;
        try (ReadView view = reopened.view()) {
            find(oldest, view, "after a reopen").assertReadBack(view);
        }
        reopened.verify();
    }

    /** Reads half of a keyspace before the race, and the other half on another thread after it. */
    private void raceWithOpenCursor(Overlap overlap) {
        StateModel model = committed.model;
        var records = List.copyOf(model.content(KEYS).entrySet());
        int half = records.size() / 2;
        try (ReadView view = store.view();
                Cursor cursor = view.cursor(KEYS, null, null, false)) {
            assertNext(records.subList(0, half), cursor);
            race(overlap);
            await(
                    start(() -> {
                        assertNext(records.subList(half, records.size()), cursor);
                        assertFalse(cursor.next(), "an old cursor has changed");
                        assertEquals("", model.difference(view), "an old view has changed");
                    }));
        }
    }

    private static void assertNext(List<Map.Entry<byte[], byte[]>> records, Cursor cursor) {
        for (Map.Entry<byte[], byte[]> record : records) {
            assertTrue(cursor.next(), "an old cursor has changed");
            assertArrayEquals(record.getKey(), cursor.key(), "an old cursor has changed");
            assertArrayEquals(record.getValue(), cursor.value(), "an old cursor has changed");
        }
    }

    private void race(Overlap overlap) {
        Races.readWhile(
                List.of(untilClosed(this::readAll), Races.polling(untilClosed(this::readStatus))),
                () -> {
                    switch (overlap) {
                        case PENDING_SYNCS -> commit(40);
                        case DEFRAGMENT -> commitDuringDefragmentations(1);
                        case TWO_DEFRAGMENTS -> commitDuringDefragmentations(2);
                        case INSTALL -> install();
                        case INSTALL_AND_DEFRAGMENT -> installDuringDefragmentation();
                        case CLOSE -> closeDuringOtherCalls();
                    }
                    if (!closing) commit(3);
                });
    }

    // ---- readers ----

    private void readAll() {
        Version oldest = committed;
        try (ReadView view = store.view()) {
            find(oldest, view, "during the overlapping calls").assertReadBack(view);
        }
    }

    /** Makes the cheap calls, which are frequent enough to hit short windows. */
    private void readStatus() {
        long durableIndex = durable.model.applied().index();
        long index = committed.model.applied().index();
        assertTrue(store.durableApplied().index() >= durableIndex, "durableApplied()" + WENT_BACK);
        assertTrue(store.applied().index() >= index, "applied()" + WENT_BACK);
        assertTrue(store.sizeInUse() > 0, "size in use");
        assertTrue(store.sizeOnDisk() >= 0, "size on disk");
        assertTrue(store.memoryBytes() >= 0, "memory in use");
        try (ReadView view = store.view()) {
            assertTrue(view.applied().index() >= index, "the position of a view" + WENT_BACK);
        }
    }

    /** Returns the model that a view shows, which must be that of a version or of a later one. */
    private static StateModel find(Version oldest, ReadView view, String when) {
        String difference = "the view is at " + view.applied();
        for (Version version = oldest; version != null; version = version.next) {
            if (!version.model.applied().equals(view.applied())) continue;
            difference = version.model.difference(view);
            if (difference.isEmpty()) return version.model;
        }
        throw new AssertionError(
                "%s, the state matches no commit since %s: %s"
                        .formatted(when, oldest.model.applied(), difference));
    }

    // ---- calls that overlap with commits ----

    private void commitDuringDefragmentations(int count) {
        int commits = 0;
        for (int attempt = 0; attempt < MAX_ATTEMPTS && commits < 3; attempt++) {
            commits =
                    commitUntil(
                            CompletableFuture.allOf(
                                    IntStream.range(0, count)
                                            .mapToObj(_ -> startDefragmentation())
                                            .toArray(CompletableFuture<?>[]::new)));
        }
    }

    /** A member defragments on the virtual thread of a request. */
    private CompletableFuture<Void> startDefragmentation() {
        return Races.start(Thread.ofVirtual(), untilClosed(store::defragment));
    }

    /** Measures a defragmentation in commits, and returns at a random point of a second one. */
    private CompletableFuture<Void> enterDefragmentation() {
        int length = commitUntil(startDefragmentation());
        CompletableFuture<Void> defragmentation = startDefragmentation();
        for (int i = random.nextInt(length); i > 0 && !defragmentation.isDone(); i--) commit(1);
        return defragmentation;
    }

    private void install() {
        StateModel snapshot = newSnapshot();
        try (SnapshotInstaller installer = stage(snapshot)) {
            commit(newChanges(), 1, Durability.SYNC);
            commit(installer, snapshot);
        }
        commitUntil(start(stage(newSnapshot())::close));
    }

    private void installDuringDefragmentation() {
        StateModel snapshot = newSnapshot();
        CompletableFuture<Void> defragmentation = startDefragmentation();
        try (SnapshotInstaller installer = stage(snapshot)) {
            commitUntil(defragmentation);
            defragmentation = enterDefragmentation();
            commit(installer, snapshot);
        }
        commitUntil(defragmentation);
    }

    /** Stages a snapshot on another thread, and commits meanwhile. */
    private SnapshotInstaller stage(StateModel snapshot) {
        CompletableFuture<SnapshotInstaller> staged = new CompletableFuture<>();
        commitUntil(
                start(() -> {
                    SnapshotInstaller installer = store.beginInstall(snapshot.applied());
                    snapshot.putAll(installer);
                    installer.prepare();
                    staged.complete(installer);
                }));
        return staged.join();
    }

    private void closeDuringOtherCalls() {
        StateModel snapshot = newSnapshot();
        try (SnapshotInstaller installer = store.beginInstall(snapshot.applied())) {
            CompletableFuture<Void> defragmentation = enterDefragmentation();
            CompletableFuture<Void> staging =
                    start(() -> {
                        snapshot.putAll(installer);
                        installer.prepare();
                    });
            commit(random.nextInt(4));
            closing = true;
            store.close();
            await(CompletableFuture.allOf(defragmentation, staging));
        }
    }

    private CompletableFuture<Void> start(Runnable task) {
        return Races.start(untilClosed(task));
    }

    private Runnable untilClosed(Runnable task) {
        return Races.untilClosed(() -> closing, task);
    }

    // ---- commits ----

    /** Commits at least once and until a call has ended, and returns the number of commits. */
    private int commitUntil(CompletableFuture<Void> call) {
        CompletableFuture<Void> bounded = call.orTimeout(CALL_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        int count = 0;
        do {
            commit(1);
            if (++count > UNTHROTTLED_COMMITS) {
                LockSupport.parkNanos(10_000L * (count - UNTHROTTLED_COMMITS));
            }
        } while (!bounded.isDone());
        bounded.join();
        return count;
    }

    private void commit(int count) {
        for (int i = 0; i < count; i++) {
            WriteBatch batch = random.nextInt(16) == 0 ? new WriteBatch() : newChanges();
            boolean sync = syncs && random.nextInt(4) == 0;
            commit(batch, random.nextInt(3), sync ? Durability.SYNC : Durability.LAZY);
        }
    }

    private void commit(WriteBatch batch, int entryCount, Durability durability) {
        LogPosition previous = committed.model.applied();
        LogPosition position = new LogPosition(previous.index() + entryCount, previous.term());
        Version version = link(committed.model.with(batch, position));
        CompletableFuture<Void> future = store.commit(batch, position, durability);
        committed = version;
        if (durability == Durability.LAZY) return;
        Runnable onSynced =
                untilClosed(() -> {
                    IoThread.await(future);
                    markDurable(version);
                    readStatus();
                });
        pendingSyncs.add(future.exceptionally(_ -> null).thenRun(onSynced));
        if (pendingSyncs.size() > MAX_PENDING_SYNCS) await(pendingSyncs.remove());
    }

    private void commit(SnapshotInstaller installer, StateModel snapshot) {
        Version version = link(snapshot);
        installer.commit();
        committed = version;
        markDurable(version);
    }

    private Version link(StateModel model) {
        Version version = new Version(committed.number + 1, model);
        committed.next = version;
        return version;
    }

    private synchronized void markDurable(Version version) {
        if (version.number > durable.number) durable = version;
    }

    private void awaitSyncs() {
        while (!pendingSyncs.isEmpty()) await(pendingSyncs.remove());
    }

    // ---- data ----

    /** Returns a snapshot that is ahead of all commits that can precede its installation. */
    private StateModel newSnapshot() {
        LogPosition applied = committed.model.applied();
        return committed.model.with(
                newContent(), new LogPosition(applied.index() + 1_000_000, applied.term() + 1));
    }

    private WriteBatch newContent() {
        WriteBatch batch = new WriteBatch();
        for (Keyspace keyspace : SMALL_KEYSPACES) {
            batch.clear(keyspace);
            batch.put(keyspace, newKey(keyspace), newValue());
        }
        for (Keyspace keyspace : LARGE_KEYSPACES) {
            batch.clear(keyspace);
            for (int i = 0; i < RECORDS_PER_LARGE_KEYSPACE; i++) {
                batch.put(keyspace, newKey(keyspace), newValue());
            }
        }
        return batch;
    }

    /** Returns changes that later ones rarely overwrite, so that a lost batch stays visible. */
    private WriteBatch newChanges() {
        WriteBatch batch = new WriteBatch();
        Keyspace large = LARGE_KEYSPACES.get(random.nextInt(LARGE_KEYSPACES.size()));
        List<byte[]> keys = List.copyOf(committed.model.content(large).keySet());
        batch.put(large, keys.get(random.nextInt(keys.size())), newValue());
        batch.delete(large, keys.get(random.nextInt(keys.size())));
        batch.put(large, newKey(large), newValue());
        Keyspace small = SMALL_KEYSPACES.get(random.nextInt(SMALL_KEYSPACES.size()));
        if (random.nextInt(4) == 0) batch.clear(small);
        else batch.put(small, newKey(small), new byte[random.nextInt(10)]);
        return batch;
    }

    /** The keys of one keyspace ascend, as revisions do. All others are random. */
    private byte[] newKey(Keyspace keyspace) {
        return WriterProcess.key(keyspace.equals(KEYS) ? ++lastKey : random.nextLong());
    }

    private byte[] newValue() {
        byte[] value = new byte[random.nextInt(random.nextInt(200) == 0 ? 200_000 : 4000)];
        new SplittableRandom(random.nextLong()).nextBytes(value);
        return value;
    }
}
