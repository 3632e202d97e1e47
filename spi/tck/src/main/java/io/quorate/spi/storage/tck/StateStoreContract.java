package io.quorate.spi.storage.tck;

import static io.quorate.spi.storage.tck.RaftLogContract.await;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.WriteBatch;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Functional tests of the {@link StateStore} contract, without crashes. Every provider of a state
 * store extends this class. The tests of overlapping calls and large writes also reopen a durable
 * store.
 */
public abstract class StateStoreContract {
    static final Keyspace KEYS = new Keyspace(0, "key");
    static final Keyspace META = new Keyspace(1, "meta");
    static final Keyspace LAST = new Keyspace(255, "last");
    static final List<Keyspace> KEYSPACES = List.of(KEYS, META, LAST);
    private static final long TIMEOUT_SECONDS = 60;

    @TempDir Path directory;
    private TestStorageEnv env;
    private StateStore store;
    private long lastIndex;

    /** Returns the provider under test. */
    protected abstract StorageProvider provider();

    /** Returns settings that keep files small, so that the tests span many files. */
    protected Map<String, String> smallFileSettings() {
        return Map.of();
    }

    @BeforeEach
    void openStore() {
        assumeTrue(
                provider().parts().contains(StorageProvider.Part.STATE),
                "the provider has no state store");
        open(TestStorageEnv.forDirectory(directory).with(smallFileSettings()));
    }

    private void open(TestStorageEnv newEnv) {
        if (store != null) store.close();
        env = newEnv;
        store = provider().openState(env);
    }

    /** Reopens a durable store, and asserts that it matches a model whose commits are synced. */
    private void assertSurvivesReopen(StateModel model, String operation) {
        if (provider().capabilities().durable()) open(env);
        model.assertReadBack(store, "after " + operation + " and a reopen");
    }

    @AfterEach
    void closeStore() {
        if (store != null) store.close();
    }

    static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    static byte[] key(int... values) {
        byte[] key = new byte[values.length];
        for (int i = 0; i < values.length; i++) key[i] = (byte) values[i];
        return key;
    }

    private void commit(WriteBatch batch) {
        CompletableFuture<Void> future =
                store.commit(batch, new LogPosition(++lastIndex, 1), Durability.LAZY);
        assertTrue(future.isDone(), "the future of a lazy commit must be complete");
        future.join();
    }

    private void sync() {
        sync(new LogPosition(++lastIndex, 1));
    }

    private void sync(LogPosition position) {
        store.commit(new WriteBatch(), position, Durability.SYNC)
                .orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .join();
    }

    private static WriteBatch singlePut(Keyspace keyspace, byte[] key, byte[] value) {
        WriteBatch batch = new WriteBatch();
        batch.put(keyspace, key, value);
        return batch;
    }

    private static List<byte[]> readKeys(
            ReadView view,
            Keyspace keyspace,
            byte @Nullable [] from,
            byte @Nullable [] to,
            boolean descending) {
        List<byte[]> keys = new ArrayList<>();
        try (Cursor cursor = view.cursor(keyspace, from, to, descending)) {
            while (cursor.next()) {
                keys.add(cursor.key());
                assertArrayEquals(view.get(keyspace, cursor.key()), cursor.value());
            }
        }
        return keys;
    }

    private static void assertKeys(List<byte[]> expected, List<byte[]> actual) {
        assertEquals(expected.size(), actual.size());
        for (int i = 0; i < expected.size(); i++) assertArrayEquals(expected.get(i), actual.get(i));
    }

    @Test
    void newStoreIsEmpty() {
        assertEquals(LogPosition.NONE, store.applied());
        assertEquals(LogPosition.NONE, store.durableApplied());
        assertTrue(store.sizeInUse() <= 1 << 20, "size in use: " + store.sizeInUse());
        try (ReadView view = store.view()) {
            assertNull(view.get(KEYS, bytes("a")));
            assertFalse(view.cursor(KEYS, null, null, false).next());
        }
    }

    @Test
    void orderIsUnsignedLexicographic() {
        List<byte[]> sortedKeys =
                List.of(
                        key(),
                        key(0),
                        key(0, 0),
                        key(0, 255),
                        key(1),
                        key(127),
                        key(128),
                        key(128, 0),
                        key(255),
                        key(255, 0),
                        key(255, 255));
        List<byte[]> shuffledKeys = new ArrayList<>(sortedKeys);
        java.util.Collections.shuffle(shuffledKeys, new Random(1));
        for (byte[] key : shuffledKeys) commit(singlePut(KEYS, key, key));
        for (int round = 0; round < 2; round++) {
            try (ReadView view = store.view()) {
                assertKeys(sortedKeys, readKeys(view, KEYS, null, null, false));
                assertKeys(sortedKeys.reversed(), readKeys(view, KEYS, null, null, true));
                assertKeys(
                        sortedKeys.subList(2, 6), readKeys(view, KEYS, key(0, 0), key(128), false));
                assertKeys(
                        sortedKeys.subList(2, 6).reversed(),
                        readKeys(view, KEYS, key(0, 0), key(128), true));
                assertKeys(List.of(), readKeys(view, KEYS, key(128), key(0), false));
            }
            sync();
        }
    }

    @Test
    void storesEmptyValues() {
        commit(singlePut(KEYS, bytes("k"), new byte[0]));
        sync();
        try (ReadView view = store.view()) {
            assertArrayEquals(new byte[0], view.get(KEYS, bytes("k")));
        }
    }

    @Test
    void acceptsLargeKeysAndValues() {
        assertTrue(provider().capabilities().maxKeyBytes() >= 32 << 10, "maxKeyBytes");
        assertTrue(provider().capabilities().maxValueBytes() >= 8 << 20, "maxValueBytes");
        byte[] key = new byte[32 << 10];
        byte[] value = new byte[8 << 20];
        new Random(3).nextBytes(value);
        commit(singlePut(KEYS, key, value));
        sync();
        try (ReadView view = store.view()) {
            assertArrayEquals(value, view.get(KEYS, key));
        }
    }

    /** Uses the default settings. A quick check only commits the batch. */
    @ParameterizedTest
    @EnumSource
    void largeWritesMatchModel(LargeWrites.Batch shape, @TempDir Path other) {
        open(TestStorageEnv.forDirectory(other));
        WriteBatch batch = new WriteBatch();
        batch.put(META, bytes("first"), key());
        LargeWrites.fill(batch, shape, provider().capabilities(), "firstlast".length());
        batch.put(META, bytes("last"), key());
        StateModel model = StateModel.empty(LogPosition.NONE).with(batch, new LogPosition(1, 1));
        Races.readWhile(
                List.of(Races.polling(this::assertFirstAndLastAreAtomic)), () -> commit(batch));
        model.assertReadBack(store, "after the commit");
        sync(model.applied());
        assertSurvivesReopen(model, "the commit");
        if (Seeds.isQuickCheck()) return;

        WriteBatch deletion = new WriteBatch();
        model.keyspaces()
                .forEach((keyspace, records) ->
                        records.keySet().forEach(key -> deletion.delete(keyspace, key)));
        await(store.commit(deletion, model.applied(), Durability.SYNC));
        assertSurvivesReopen(model.with(deletion, model.applied()), "a deletion");

        await(store.commit(batch, model.applied(), Durability.SYNC));
        store.defragment();
        assertSurvivesReopen(model, "a synced commit, a defragmentation");

        // The batch is larger than the first, which may have had the declared maximum size.
        WriteBatch move = LargeWrites.moveToOtherKeyspaces(model);
        CompletableFuture<Void> defragmentation = Races.enter(store::defragment);
        await(store.commit(move, model.applied(), Durability.SYNC));
        await(defragmentation);
        assertSurvivesReopen(
                model.with(move, model.applied()),
                "a large commit at an unchanged position during a defragmentation");

        StateModel snapshot = new StateModel(new LogPosition(2, 1), model.keyspaces());
        snapshot.installIn(store);
        assertSurvivesReopen(snapshot, "an install");
        store.verify();

        WriteBatch clears = new WriteBatch();
        model.keyspaces().keySet().forEach(clears::clear);
        await(store.commit(clears, snapshot.applied(), Durability.SYNC));
        assertSurvivesReopen(snapshot.with(clears, snapshot.applied()), "a clear");
    }

    /** The deadline spares a store that syncs every commit, and therefore has no backlog. */
    @Test
    @FullRunOnly
    void manyLazyCommitsSurviveOneSync(@TempDir Path other) {
        open(TestStorageEnv.forDirectory(other));
        StateModel empty = StateModel.empty(LogPosition.NONE);
        WriteBatch all = new WriteBatch();
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(10);
        try (ReadView oldView = store.view()) {
            for (int i = 0; i < 70_000 && System.nanoTime() - deadline < 0; i++) {
                byte[] key = WriterProcess.key(i);
                commit(singlePut(KEYS, key, key));
                all.put(KEYS, key, key);
            }
            assertEquals("", empty.difference(oldView), "the view has changed");
        }
        StateModel model = empty.with(all, new LogPosition(lastIndex, 1));
        sync(model.applied());
        assertSurvivesReopen(model, "many lazy commits");
    }

    private void assertFirstAndLastAreAtomic() {
        try (ReadView view = store.view()) {
            boolean committed = view.applied().index() > 0;
            assertEquals(committed, view.get(META, bytes("first")) != null, "partial batch");
            assertEquals(committed, view.get(META, bytes("last")) != null, "partial batch");
        }
    }

    /** A member commits a large command in several batches, all at the previous position. */
    @Test
    void commitsAtSamePositionSurviveReopen() {
        StateModel model = StateModel.empty(LogPosition.NONE);
        for (int i = 0; i < 6; i++) {
            LogPosition position = i < 3 ? LogPosition.NONE : new LogPosition(1, 1);
            WriteBatch batch = singlePut(KEYS, numberedKey(i), numberedValue(i));
            model = model.with(batch, position);
            await(store.commit(batch, position, i % 3 == 1 ? Durability.LAZY : Durability.SYNC));
            if (i % 3 == 1) sync(position);
            if (i % 3 > 0) assertSurvivesReopen(model, "commits at the same position");
        }
    }

    /** An offline tool rewrites a store in this way, without changing its position. */
    @Test
    void installsSnapshotFromOwnView() {
        await(Workload.SNAPSHOTS.commit(store, 1, Durability.SYNC));
        StateModel before = Workload.SNAPSHOTS.stateAfter(1);
        try (ReadView view = store.view();
                SnapshotInstaller installer = store.beginInstall(view.applied());
                Cursor cursor = view.cursor(KEYS, null, null, false)) {
            while (cursor.next()) installer.put(KEYS, cursor.key(), cursor.value());
            installer.commit();
        }
        WriteBatch omitted = new WriteBatch();
        omitted.clear(META);
        omitted.clear(LAST);
        assertSurvivesReopen(before.with(omitted, before.applied()), "the install");
    }

    private static byte[] randomBytes(int length) {
        byte[] bytes = new byte[length];
        new SplittableRandom(length).nextBytes(bytes);
        return bytes;
    }

    /**
     * Covers short and long values, before and after a sync, with buffers both shorter and longer
     * than the value.
     */
    @Test
    void readPrefixAndSuffixMatchesValue() {
        Random random = new Random(7);
        for (int length : new int[] {0, 1, 15, 16, 130, 143, 511, 512, 513, 5000, 5000, 70_000}) {
            byte[] value = new byte[length];
            random.nextBytes(value);
            commit(singlePut(KEYS, numberedKey(random.nextInt(1_000_000)), value));
        }
        for (int round = 0; round < 3; round++) {
            try (ReadView view = store.view();
                    Cursor cursor = view.cursor(KEYS, null, null, round == 1)) {
                while (cursor.next()) {
                    byte[] value = Objects.requireNonNull(view.get(KEYS, cursor.key()));
                    for (int bufferSize : new int[] {0, 16, 128, 1000}) {
                        assertPrefixAndSuffix(value, cursor, bufferSize, bufferSize / 8);
                        assertPrefixAndSuffix(value, cursor, bufferSize / 8, bufferSize);
                    }
                    assertArrayEquals(value, cursor.value());
                }
            }
            if (round == 0) sync();
            if (round == 1) store.defragment();
        }
    }

    static void assertPrefixAndSuffix(byte[] value, Cursor cursor, int prefixSize, int suffixSize) {
        byte[] prefix = new byte[prefixSize];
        byte[] suffix = new byte[suffixSize];
        assertEquals(value.length, cursor.readValuePrefixAndSuffix(prefix, suffix));
        int prefixLength = Math.min(prefixSize, value.length);
        int suffixLength = Math.min(suffixSize, value.length);
        assertTrue(Arrays.equals(prefix, 0, prefixLength, value, 0, prefixLength), "prefix");
        assertTrue(
                Arrays.equals(
                        suffix,
                        suffixSize - suffixLength,
                        suffixSize,
                        value,
                        value.length - suffixLength,
                        value.length),
                "suffix");
    }

    @Test
    void lastOperationInBatchWins() {
        WriteBatch batch = new WriteBatch();
        batch.put(KEYS, bytes("a"), bytes("1"));
        batch.delete(KEYS, bytes("a"));
        batch.put(KEYS, bytes("a"), bytes("2"));
        batch.put(KEYS, bytes("b"), bytes("1"));
        batch.delete(KEYS, bytes("b"));
        batch.put(META, bytes("m"), bytes("1"));
        batch.clear(META);
        batch.put(META, bytes("n"), bytes("2"));
        commit(batch);
        try (ReadView view = store.view()) {
            assertArrayEquals(bytes("2"), view.get(KEYS, bytes("a")));
            assertNull(view.get(KEYS, bytes("b")));
            assertNull(view.get(META, bytes("m")));
            assertArrayEquals(bytes("2"), view.get(META, bytes("n")));
        }
    }

    @Test
    void clearRemovesPreviouslySyncedKeys() {
        for (Keyspace keyspace : KEYSPACES) commit(singlePut(keyspace, bytes("old"), bytes("1")));
        sync();
        WriteBatch batch = new WriteBatch();
        batch.clear(KEYS);
        batch.put(KEYS, bytes("new"), bytes("2"));
        commit(batch);
        for (int round = 0; round < 3; round++) {
            try (ReadView view = store.view()) {
                assertNull(view.get(KEYS, bytes("old")));
                assertKeys(List.of(bytes("new")), readKeys(view, KEYS, null, null, false));
                assertKeys(List.of(bytes("old")), readKeys(view, LAST, null, null, true));
            }
            if (round == 0) sync();
            if (round == 1) store.defragment();
        }
    }

    @Test
    void commitRejectsDecreasingIndex() {
        commit(singlePut(KEYS, bytes("a"), bytes("1")));
        commit(singlePut(KEYS, bytes("a"), bytes("2")));
        assertThrows(
                IllegalArgumentException.class,
                () ->
                        store.commit(
                                singlePut(KEYS, bytes("a"), bytes("3")),
                                new LogPosition(1, 1),
                                Durability.LAZY));
        assertEquals(new LogPosition(2, 1), store.applied());
        await(
                store.commit(
                        singlePut(KEYS, bytes("same index"), bytes("4")),
                        store.applied(),
                        Durability.SYNC));
        try (ReadView view = store.view()) {
            assertArrayEquals(bytes("2"), view.get(KEYS, bytes("a")));
            assertArrayEquals(bytes("4"), view.get(KEYS, bytes("same index")));
        }
    }

    @Test
    void syncAdvancesDurablePosition() {
        commit(singlePut(KEYS, bytes("a"), bytes("1")));
        sync();
        assertEquals(new LogPosition(2, 1), store.durableApplied());
        assertEquals(new LogPosition(2, 1), store.applied());
    }

    @Test
    void viewIsIsolatedFromLaterChanges() {
        commit(singlePut(KEYS, bytes("a"), bytes("1")));
        try (ReadView oldView = store.view()) {
            commit(singlePut(KEYS, bytes("a"), bytes("2")));
            commit(singlePut(KEYS, bytes("b"), bytes("2")));
            sync();
            WriteBatch clearBatch = new WriteBatch();
            clearBatch.clear(KEYS);
            commit(clearBatch);
            sync();
            store.defragment();
            try (SnapshotInstaller installer =
                    store.beginInstall(new LogPosition(++lastIndex, 2))) {
                installer.put(KEYS, bytes("z"), bytes("9"));
                installer.commit();
            }
            store.defragment();
            assertEquals(new LogPosition(1, 1), oldView.applied());
            assertArrayEquals(bytes("1"), oldView.get(KEYS, bytes("a")));
            assertKeys(List.of(bytes("a")), readKeys(oldView, KEYS, null, null, false));
        }
        try (ReadView newView = store.view()) {
            assertKeys(List.of(bytes("z")), readKeys(newView, KEYS, null, null, false));
        }
    }

    /** Each view is opened and read by a different thread, and closed by a third. */
    @Test
    void supportsThousandOpenViews() {
        List<ReadView> views = new ArrayList<>();
        for (int i = 0; i < 1000; i++) {
            commit(singlePut(KEYS, bytes("k"), bytes("" + i)));
            views.add(Races.onOtherThread(store::view));
            if (i % 100 == 0) sync();
        }
        for (int i = 0; i < 1000; i++) {
            ReadView view = views.get(i);
            assertArrayEquals(bytes("" + i), Races.onOtherThread(() -> view.get(KEYS, bytes("k"))));
            view.close();
        }
    }

    @Test
    void viewClosedByAnotherThreadRejectsReads() {
        commit(singlePut(KEYS, bytes("a"), bytes("1")));
        sync();
        ReadView view = store.view();
        Cursor cursor = view.cursor(KEYS, null, null, false);
        CompletableFuture.runAsync(view::close).orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
        view.close();
        assertThrows(StorageException.ClosedException.class, () -> view.get(KEYS, bytes("a")));
        assertThrows(StorageException.ClosedException.class, cursor::next);
    }

    /**
     * The data exceeds any cache size under {@link #smallFileSettings}, so all threads read from
     * files.
     */
    @Test
    void supportsConcurrentReadsDuringCommits() {
        int recordCount = 20_000;
        for (int from = 0; from < recordCount; from += 1000) {
            WriteBatch batch = new WriteBatch();
            for (int i = from; i < from + 1000; i++) {
                batch.put(KEYS, numberedKey(i), numberedValue(i));
            }
            commit(batch);
        }
        sync();
        List<CompletableFuture<Void>> readers = new ArrayList<>();
        for (int thread = 0; thread < 4; thread++) {
            Random random = new Random(thread);
            CompletableFuture<Void> readerFuture = new CompletableFuture<>();
            readers.add(readerFuture);
            Thread.ofPlatform()
                    .start(() -> {
                        try {
                            for (int i = 0; i < 3000; i++) {
                                assertReadable(random.nextInt(recordCount));
                            }
                            readerFuture.complete(null);
                        } catch (Throwable e) {
                            readerFuture.completeExceptionally(e);
                        }
                    });
        }
        // Keep committing, so that views show many different versions and are opened concurrently
        // with commits.
        CompletableFuture<Void> allReaders =
                CompletableFuture.allOf(readers.toArray(CompletableFuture[]::new));
        for (int i = 0; !allReaders.isDone(); i++) {
            commit(singlePut(META, numberedKey(i % 100), numberedValue(i)));
        }
        for (CompletableFuture<Void> reader : readers) {
            reader.orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
        }
    }

    private void assertReadable(int number) {
        try (ReadView view = store.view();
                Cursor cursor =
                        view.cursor(KEYS, numberedKey(number), numberedKey(number + 3), false)) {
            assertArrayEquals(numberedValue(number), view.get(KEYS, numberedKey(number)));
            assertTrue(cursor.next());
            assertArrayEquals(numberedKey(number), cursor.key());
            assertArrayEquals(numberedValue(number), cursor.value());
        }
    }

    private static byte[] numberedKey(int number) {
        return bytes("%08d".formatted(number));
    }

    private static byte[] numberedValue(int number) {
        byte[] value = new byte[100 + number % 50];
        new Random(number).nextBytes(value);
        return value;
    }

    @Test
    void sizeInUseTracksLiveData() {
        long emptyInUse = store.sizeInUse();
        long emptyOnDisk = store.sizeOnDisk();
        long half = putRecords() / 2;
        assertTrue(store.sizeInUse() >= half, "size in use: " + store.sizeInUse());
        assertTrue(store.sizeOnDisk() >= half, "size on disk: " + store.sizeOnDisk());
        WriteBatch batch = new WriteBatch();
        for (int i = 0; i < 190; i++) batch.delete(KEYS, numberedKey(i));
        commit(batch);
        sync();
        assertSizeInUseBelow(emptyInUse + half);
        store.defragment();
        assertSizeInUseBelow(emptyInUse + half);
        assertTrue(store.sizeOnDisk() < emptyOnDisk + half, "size on disk: " + store.sizeOnDisk());
        store.verify();
    }

    @Test
    @FullRunOnly
    void sizeInUseExcludesOverwrittenAndClearedData() {
        long emptyInUse = store.sizeInUse();
        long bytes = putRecords();
        long fullInUse = store.sizeInUse();
        putRecords();
        putRecords();
        assertSizeInUseBelow(fullInUse + bytes);
        WriteBatch batch = new WriteBatch();
        batch.clear(KEYS);
        commit(batch);
        sync();
        assertSizeInUseBelow(emptyInUse + bytes / 2);
    }

    /** Writes and syncs 200 incompressible records, and returns their size. */
    private long putRecords() {
        WriteBatch batch = new WriteBatch();
        for (int i = 0; i < 200; i++) batch.put(KEYS, numberedKey(i), randomBytes(3000 + i));
        long bytes = batch.bytes();
        commit(batch);
        sync();
        return bytes;
    }

    private void assertSizeInUseBelow(long limit) {
        assertTrue(
                store.sizeInUse() < limit,
                "size in use: " + store.sizeInUse() + ", expected below " + limit);
    }

    @Test
    void installReplacesStateAtomically() {
        for (Keyspace keyspace : KEYSPACES) commit(singlePut(keyspace, bytes("old"), bytes("1")));
        sync();
        try (SnapshotInstaller installer = store.beginInstall(new LogPosition(900, 7))) {
            for (int i = 0; i < 5000; i++) {
                installer.put(KEYS, bytes("%05d".formatted(i)), bytes("v" + i));
            }
            installer.put(LAST, bytes("x"), bytes("y"));
            try (ReadView view = store.view()) {
                assertArrayEquals(bytes("1"), view.get(KEYS, bytes("old")));
            }
            installer.commit();
        }
        assertEquals(new LogPosition(900, 7), store.applied());
        assertEquals(new LogPosition(900, 7), store.durableApplied());
        try (ReadView view = store.view()) {
            assertNull(view.get(KEYS, bytes("old")));
            assertNull(view.get(META, bytes("old")));
            assertArrayEquals(bytes("v4999"), view.get(KEYS, bytes("04999")));
            assertEquals(5000, readKeys(view, KEYS, null, null, false).size());
        }
        store.commit(
                        singlePut(KEYS, bytes("zz"), bytes("1")),
                        new LogPosition(901, 7),
                        Durability.SYNC)
                .orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .join();
        store.verify();
    }

    @Test
    void installRejectsKeyspacesOutOfOrder() {
        try (SnapshotInstaller installer = store.beginInstall(new LogPosition(900, 7))) {
            installer.put(META, bytes("b"), bytes("1"));
            assertThrows(
                    IllegalArgumentException.class,
                    () -> installer.put(KEYS, bytes("c"), bytes("earlier keyspace")));
        }
    }

    @Test
    void installDiscardsConcurrentCommits() {
        commit(singlePut(KEYS, bytes("old"), bytes("1")));
        try (SnapshotInstaller installer = store.beginInstall(new LogPosition(900, 7))) {
            installer.put(KEYS, bytes("new"), bytes("2"));
            commit(singlePut(KEYS, bytes("lazy"), bytes("3")));
            sync();
            commit(singlePut(META, bytes("late"), bytes("4")));
            try (ReadView view = store.view()) {
                assertArrayEquals(bytes("3"), view.get(KEYS, bytes("lazy")));
            }
            installer.commit();
        }
        sync(new LogPosition(901, 7));
        assertEquals(new LogPosition(901, 7), store.durableApplied());
        try (ReadView view = store.view()) {
            assertKeys(List.of(bytes("new")), readKeys(view, KEYS, null, null, false));
            assertKeys(List.of(), readKeys(view, META, null, null, false));
        }
    }

    @Test
    void preparedInstallIsInvisibleUntilCommitted() {
        commit(singlePut(KEYS, bytes("old"), bytes("1")));
        SnapshotInstaller abandonedInstaller = store.beginInstall(new LogPosition(900, 7));
        abandonedInstaller.put(KEYS, bytes("new"), bytes("2"));
        abandonedInstaller.prepare();
        abandonedInstaller.close();
        try (SnapshotInstaller installer = store.beginInstall(new LogPosition(901, 7))) {
            installer.put(KEYS, bytes("new"), bytes("3"));
            installer.prepare();
            try (ReadView view = store.view()) {
                assertArrayEquals(bytes("1"), view.get(KEYS, bytes("old")));
            }
            installer.commit();
        }
        try (ReadView view = store.view()) {
            assertArrayEquals(bytes("3"), view.get(KEYS, bytes("new")));
            assertNull(view.get(KEYS, bytes("old")));
        }
        assertEquals(new LogPosition(901, 7), store.durableApplied());
    }

    @Test
    void uncommittedInstallHasNoEffect() {
        commit(singlePut(KEYS, bytes("old"), bytes("1")));
        try (SnapshotInstaller installer = store.beginInstall(new LogPosition(900, 7))) {
            installer.put(KEYS, bytes("new"), bytes("2"));
            assertThrows(
                    IllegalStateException.class, () -> store.beginInstall(new LogPosition(901, 7)));
            assertThrows(
                    IllegalArgumentException.class,
                    () -> installer.put(KEYS, bytes("new"), bytes("not ascending")));
        }
        assertEquals(new LogPosition(1, 1), store.applied());
        try (ReadView view = store.view()) {
            assertArrayEquals(bytes("1"), view.get(KEYS, bytes("old")));
            assertNull(view.get(KEYS, bytes("new")));
        }
        store.beginInstall(new LogPosition(902, 7)).close();
    }

    @Test
    void callsSucceedOnInterruptedThread() {
        Workload workload = Workload.SNAPSHOTS;
        for (long n = 1; n <= 5; n++) {
            long number = n;
            Races.whileInterrupted(() -> workload.write(store, number));
            Races.whileInterrupted(() -> workload.stateAfter(number).assertReadBack(store, "read"));
        }
        Races.whileInterrupted(() -> {
            try (SnapshotInstaller abandoned = store.beginInstall(Workload.position(9))) {
                workload.stateAfter(9).putAll(abandoned);
                abandoned.prepare();
            }
        });
        Races.whileInterrupted(store::close);
        if (provider().capabilities().durable()) {
            assertSurvivesReopen(workload.stateAfter(5), "interrupts");
        }
    }

    /**
     * A member can run its Raft event loop on the thread that completes a sync. That loop reads
     * views, discards snapshots, and takes locks whose holders call the store.
     */
    @Test
    void allowsCallsFromCompletionCallback() {
        for (long n = 1; n <= 10; n++) {
            StateModel model = Workload.SMALL_BATCHES.stateAfter(n);
            SnapshotInstaller stale = store.beginInstall(model.applied());
            model.putAll(stale);
            stale.prepare();
            await(
                    Workload.SMALL_BATCHES
                            .commit(store, n, Durability.SYNC)
                            .thenRun(() -> {
                                model.assertReadBack(store, "in a callback");
                                stale.close();
                                Races.assertNotLocked("the store", () -> store.view().close());
                            }));
        }
    }

    /** Runs each race with only lazy commits, and with synced ones. */
    @ParameterizedTest
    @EnumSource
    void overlappingCallsMatchModel(StateRace.Overlap overlap) {
        Seeds.forEachSeed(
                3,
                seed -> {
                    Random random = new Random(seed);
                    for (boolean syncs : new boolean[] {false, true}) {
                        StateRace race = new StateRace(store, random, syncs);
                        race.run(overlap);
                        open(env);
                        if (provider().capabilities().durable()) race.assertRecovered(store);
                        assertEquals(List.of(), env.reportedFailures());
                    }
                });
    }

    @Test
    void rejectsCallsAfterClose() {
        store.close();
        store.close();
        assertThrows(StorageException.ClosedException.class, () -> store.view());
        List<Executable> calls =
                List.of(
                        store::applied,
                        store::durableApplied,
                        store::sizeOnDisk,
                        store::sizeInUse,
                        store::defragment,
                        store::verify,
                        () -> store.beginInstall(new LogPosition(1, 1)));
        for (Executable call : calls) assertThrows(StorageException.ClosedException.class, call);
        assertThrows(
                StorageException.ClosedException.class,
                () -> store.commit(new WriteBatch(), new LogPosition(1, 1), Durability.LAZY));
    }

    @Test
    void randomOperationsMatchModel() {
        Seeds.forEachSeed(
                4,
                seed -> {
                    Random random = new Random(seed);
                    StateModel model = StateModel.of(store);
                    for (int step = 0; step < 400; step++) {
                        model = model.randomStep(random, store);
                        if (step % 10 == 0) model.assertMatches(store, random);
                    }
                    model.assertMatches(store, random);
                    store.verify();
                });
    }

    @Test
    @FullRunOnly
    void rejectsUnknownSetting(@TempDir Path other) {
        StorageEnv env = TestStorageEnv.forDirectory(other).with("no-such-setting", "1");
        assertThrows(RuntimeException.class, () -> provider().openState(env).close());
    }

    /** Engines with a lower limit on the key size must not order by a prefix or a hash. */
    @Test
    @FullRunOnly
    void longKeysWithCommonPrefixAreOrdered() {
        List<byte[]> keys = new ArrayList<>();
        WriteBatch batch = new WriteBatch();
        for (int length : new int[] {9, 256, 512, 2048, 32 << 10}) {
            for (int lastByte : new int[] {0, 1, 'k', 127, 128, 255}) {
                byte[] key = bytes("k".repeat(length));
                key[length - 1] = (byte) lastByte;
                batch.put(KEYS, key, numberedKey(keys.size()));
                keys.add(key);
            }
        }
        keys.sort(Arrays::compareUnsigned);
        commit(batch);
        for (int round = 0; round < 3; round++) {
            try (ReadView view = store.view()) {
                assertKeys(keys, readKeys(view, KEYS, null, null, false));
                assertKeys(keys.reversed(), readKeys(view, KEYS, null, null, true));
                for (int i = 0; i + 3 < keys.size(); i += 2) {
                    List<byte[]> range = keys.subList(i, i + 3);
                    assertKeys(range, readKeys(view, KEYS, keys.get(i), keys.get(i + 3), false));
                    assertKeys(
                            range.reversed(),
                            readKeys(view, KEYS, keys.get(i), keys.get(i + 3), true));
                }
            }
            WriteBatch deletion = new WriteBatch();
            deletion.delete(KEYS, keys.remove(keys.size() / 2));
            commit(deletion);
            sync();
        }
    }

    @Test
    @FullRunOnly
    void keyspacesAreIndependent() {
        List<Keyspace> keyspaces =
                Stream.of(0, 1, 2, 10, 16, 32, 64, 127, 128, 129, 254, 255)
                        .map(id -> new Keyspace(id, "keyspace" + id))
                        .toList();
        byte[] highKey = new byte[300];
        Arrays.fill(highKey, (byte) 255);
        WriteBatch batch = new WriteBatch();
        for (Keyspace keyspace : keyspaces) {
            batch.put(keyspace, key(), key(keyspace.id()));
            batch.put(keyspace, highKey, key());
        }
        commit(batch);
        sync();
        WriteBatch clears = new WriteBatch();
        keyspaces.stream().filter(keyspace -> keyspace.id() % 2 == 1).forEach(clears::clear);
        commit(clears);
        sync();
        try (ReadView view = store.view()) {
            for (Keyspace keyspace : keyspaces) {
                List<byte[]> keys = keyspace.id() % 2 == 1 ? List.of() : List.of(key(), highKey);
                assertKeys(keys, readKeys(view, keyspace, null, null, false));
                assertKeys(keys.reversed(), readKeys(view, keyspace, null, null, true));
                if (!keys.isEmpty()) {
                    assertArrayEquals(key(keyspace.id()), view.get(keyspace, key()));
                }
            }
        }
    }

    /** Synced data has left any write buffer. One view is first read after all the changes. */
    @Test
    @FullRunOnly
    void viewOfSyncedDataIsIsolatedFromLaterChanges() {
        Workload workload = Workload.SNAPSHOTS;
        await(workload.commit(store, 1, Durability.SYNC));
        StateModel expected = workload.stateAfter(1);
        try (ReadView unread = store.view();
                ReadView view = store.view();
                Cursor cursor = view.cursor(KEYS, null, null, false)) {
            ReadView closedTwice = store.view();
            closedTwice.close();
            closedTwice.close();
            await(workload.commit(store, 2, Durability.SYNC));
            for (long n = 1; n <= 4; n++) {
                assertEquals("", expected.difference(view), "the view has changed");
                assertTrue(cursor.next());
                assertArrayEquals(WriterProcess.key(n), cursor.key());
                assertArrayEquals(cursor.value(), view.get(KEYS, cursor.key()));
                if (n == 1) store.defragment();
                else workload.write(store, n + 1);
            }
            assertEquals("", expected.difference(unread), "the view has changed");
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"SMALL_BATCHES", "LARGE_BATCHES", "SNAPSHOTS"})
    @FullRunOnly
    void batchAndPositionBecomeVisibleAtomically(Workload workload) {
        int batches =
                switch (workload) {
                    case SMALL_BATCHES -> 100;
                    case SNAPSHOTS -> 12;
                    default -> 4;
                };
        workload.write(store, 1);
        Races.readWhile(
                () -> {
                    long applied = store.applied().index();
                    try (ReadView view = store.view()) {
                        long n = view.applied().index();
                        assertTrue(n >= applied, "a new view is behind applied()");
                        assertEquals("", workload.stateAfter(n).difference(view), "partial batch");
                    }
                },
                () -> {
                    for (long n = 2; n <= Seeds.repetitions(batches); n++) {
                        workload.write(store, n);
                    }
                });
    }

    @Test
    @FullRunOnly
    void viewIsThreadSafe() {
        await(Workload.SNAPSHOTS.commit(store, 1, Durability.SYNC));
        StateModel expected = Workload.SNAPSHOTS.stateAfter(1);
        try (ReadView view = store.view()) {
            Runnable read =
                    () -> {
                        assertEquals("", expected.difference(view));
                        readKeys(view, KEYS, null, null, true);
                    };
            Races.readWhile(
                    read,
                    () -> {
                        for (int i = 0; i < Seeds.repetitions(200); i++) read.run();
                    });
        }
    }

    @Test
    @FullRunOnly
    void emptySnapshotClearsStateAndClosedInstallerRejectsCalls() {
        commit(singlePut(KEYS, bytes("old"), bytes("1")));
        sync();
        SnapshotInstaller closed = store.beginInstall(new LogPosition(8, 2));
        closed.put(KEYS, bytes("abandoned"), bytes("2"));
        closed.prepare();
        closed.close();
        assertThrows(StorageException.ClosedException.class, closed::commit);
        try (SnapshotInstaller installer = store.beginInstall(new LogPosition(9, 2))) {
            installer.commit();
        }
        try (ReadView view = store.view()) {
            assertEquals(new LogPosition(9, 2), view.applied());
            assertKeys(List.of(), readKeys(view, KEYS, null, null, false));
        }
    }

    /** A scan that silently ends early would send an incomplete snapshot. */
    @Test
    @FullRunOnly
    void readDuringCloseOfViewIsCorrectOrRejected() {
        await(Workload.SNAPSHOTS.commit(store, 1, Durability.SYNC));
        StateModel expected = Workload.SNAPSHOTS.stateAfter(1);
        for (int i = 0; i < Seeds.scaled(50); i++) {
            ReadView view = store.view();
            CompletableFuture<Void> reading = new CompletableFuture<>();
            Races.readWhile(
                    () -> {
                        try {
                            assertEquals("", expected.difference(view), "read during close");
                        } catch (StorageException.ClosedException e) {
                            // Expected: the view was closed first.
                        } finally {
                            reading.complete(null);
                        }
                    },
                    () -> {
                        await(reading);
                        view.close();
                    });
        }
        assertEquals("", expected.difference(store));
    }
}
