package io.quorate.spi.storage.tck;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.WriteBatch;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * An immutable model of the expected content of a state store, used as the oracle in randomized
 * tests.
 */
record StateModel(LogPosition applied, Map<Keyspace, TreeMap<byte[], byte[]>> keyspaces) {
    static StateModel empty(LogPosition applied) {
        Map<Keyspace, TreeMap<byte[], byte[]>> keyspaces = new HashMap<>();
        for (Keyspace keyspace : StateStoreContract.KEYSPACES) keyspaces.put(keyspace, newMap());
        return new StateModel(applied, keyspaces);
    }

    /** Returns the keyspace with an ID. */
    static Keyspace keyspace(int id) {
        return StateStoreContract.KEYSPACES.stream()
                .filter(keyspace -> keyspace.id() == id)
                .findFirst()
                .orElseGet(() -> new Keyspace(id, "keyspace" + id));
    }

    private static TreeMap<byte[], byte[]> newMap() {
        return new TreeMap<>(Arrays::compareUnsigned);
    }

    static StateModel of(StateStore store) {
        Map<Keyspace, TreeMap<byte[], byte[]>> keyspaces = new HashMap<>();
        try (ReadView view = store.view()) {
            for (Keyspace keyspace : StateStoreContract.KEYSPACES) {
                keyspaces.put(keyspace, readRange(view, keyspace, null, null, false));
            }
            return new StateModel(view.applied(), keyspaces);
        }
    }

    private static TreeMap<byte[], byte[]> readRange(
            ReadView view,
            Keyspace keyspace,
            byte @Nullable [] from,
            byte @Nullable [] to,
            boolean descending) {
        TreeMap<byte[], byte[]> map = newMap();
        byte[] previousKey = null;
        try (Cursor cursor = view.cursor(keyspace, from, to, descending)) {
            while (cursor.next()) {
                int comparison =
                        previousKey == null ? 1 : Arrays.compareUnsigned(cursor.key(), previousKey);
                assertTrue(
                        previousKey == null || (descending ? comparison < 0 : comparison > 0),
                        "keys are out of order");
                previousKey = cursor.key();
                map.put(previousKey, cursor.value());
            }
        }
        return map;
    }

    /** Returns the records of a keyspace, which the caller must not modify. */
    TreeMap<byte[], byte[]> content(Keyspace keyspace) {
        return Objects.requireNonNull(keyspaces.get(keyspace));
    }

    private List<Keyspace> sortedKeyspaces() {
        return keyspaces.keySet().stream().sorted(Comparator.comparingInt(Keyspace::id)).toList();
    }

    private StateModel copyAt(LogPosition position) {
        Map<Keyspace, TreeMap<byte[], byte[]>> copy = new HashMap<>();
        keyspaces.forEach((keyspace, map) -> copy.put(keyspace, new TreeMap<>(map)));
        return new StateModel(position, copy);
    }

    /** Returns the model after committing a batch. */
    StateModel with(WriteBatch batch, LogPosition position) {
        Map<Keyspace, TreeMap<byte[], byte[]>> next = copyAt(position).keyspaces;
        for (WriteBatch.Op op : batch.ops()) {
            switch (op) {
                case WriteBatch.Put(Keyspace keyspace, byte[] key, byte[] value) ->
                        next.computeIfAbsent(keyspace, _ -> newMap()).put(key, value);
                case WriteBatch.Delete(Keyspace keyspace, byte[] key) ->
                        next.computeIfAbsent(keyspace, _ -> newMap()).remove(key);
                case WriteBatch.Clear(Keyspace keyspace) -> next.put(keyspace, newMap());
            }
        }
        return new StateModel(position, next);
    }

    /** Returns the model after committing one put at the next index. */
    StateModel withPut(Keyspace keyspace, byte[] key, byte[] value) {
        StateModel next = copyAt(new LogPosition(applied.index() + 1, applied.term()));
        next.content(keyspace).put(key, value);
        return next;
    }

    StateModel randomStep(Random random, StateStore store) {
        return randomStep(random, store, model -> {}, (future, model) -> future.join());
    }

    /**
     * Performs a random valid operation on the store and returns the updated model.
     *
     * @param onAttempt receives the updated model before the operation is attempted
     * @param onSync receives the future of a synced commit and the model as of that commit
     */
    StateModel randomStep(
            Random random,
            StateStore store,
            Consumer<StateModel> onAttempt,
            BiConsumer<CompletableFuture<Void>, StateModel> onSync) {
        int roll = random.nextInt(100);
        if (roll == 0) store.defragment();
        if (roll == 1) return installRandomSnapshot(random, store, onAttempt, onSync);
        LogPosition position =
                new LogPosition(applied.index() + 1 + random.nextInt(2), applied.term());
        WriteBatch batch = randomBatch(random);
        StateModel next = with(batch, position);
        boolean sync = random.nextInt(20) == 0;
        onAttempt.accept(next);
        CompletableFuture<Void> future =
                store.commit(batch, position, sync ? Durability.SYNC : Durability.LAZY);
        if (sync) onSync.accept(future, next);
        return next;
    }

    private static WriteBatch randomBatch(Random random) {
        WriteBatch batch = new WriteBatch();
        int count = random.nextInt(12);
        for (int i = 0; i < count; i++) {
            Keyspace keyspace =
                    StateStoreContract.KEYSPACES.get(
                            random.nextInt(StateStoreContract.KEYSPACES.size()));
            byte[] key = randomKey(random);
            int roll = random.nextInt(200);
            if (roll == 0) {
                batch.clear(keyspace);
            } else if (roll < 70) {
                batch.delete(keyspace, key);
            } else {
                byte[] value = new byte[random.nextInt(random.nextInt(20) == 0 ? 5000 : 60)];
                random.nextBytes(value);
                batch.put(keyspace, key, value);
            }
        }
        return batch;
    }

    private static byte[] randomKey(Random random) {
        byte[] key = new byte[random.nextInt(4)];
        for (int i = 0; i < key.length; i++) key[i] = (byte) (random.nextInt(6) * 51);
        return key;
    }

    private StateModel installRandomSnapshot(
            Random random,
            StateStore store,
            Consumer<StateModel> onAttempt,
            BiConsumer<CompletableFuture<Void>, StateModel> onSync) {
        LogPosition position =
                new LogPosition(applied.index() + random.nextInt(10), applied.term() + 1);
        StateModel next = with(randomBatch(random), position);
        onAttempt.accept(next);
        next.installIn(store);
        onSync.accept(CompletableFuture.completedFuture(null), next);
        return next;
    }

    void installIn(StateStore store) {
        try (SnapshotInstaller installer = store.beginInstall(applied)) {
            putAll(installer);
            installer.commit();
        }
    }

    void putAll(SnapshotInstaller installer) {
        for (Keyspace keyspace : sortedKeyspaces()) {
            content(keyspace).forEach((k, v) -> installer.put(keyspace, k, v));
        }
    }

    /** Asserts that a store matches this model, whichever method reads it. */
    void assertReadBack(StateStore store, String when) {
        assertEquals(applied, store.applied(), when);
        try (ReadView view = store.view()) {
            assertEquals("", difference(view), when);
            assertReadBack(view);
        }
    }

    /** Reads every record in the ways that {@link #difference} does not. */
    void assertReadBack(ReadView view) {
        for (Keyspace keyspace : sortedKeyspaces()) {
            try (Cursor cursor = view.cursor(keyspace, null, null, /* descending= */ true)) {
                content(keyspace)
                        .descendingMap()
                        .forEach((key, value) -> {
                            assertTrue(cursor.next(), "a descending scan ends early");
                            assertArrayEquals(key, cursor.key(), "descending scan");
                            StateStoreContract.assertPrefixAndSuffix(value, cursor, 128, 16);
                            assertArrayEquals(value, view.get(keyspace, key), "get");
                        });
                assertFalse(cursor.next(), "a descending scan has too many records");
            }
        }
    }

    void assertMatches(StateStore store, Random random) {
        assertEquals(applied, store.applied());
        assertEquals("", difference(store));
        byte[] a = randomKey(random);
        byte[] b = randomKey(random);
        byte[] from = Arrays.compareUnsigned(a, b) <= 0 ? a : b;
        byte[] to = from == a ? b : a;
        try (ReadView view = store.view()) {
            for (Keyspace keyspace : StateStoreContract.KEYSPACES) {
                NavigableMap<byte[], byte[]> expected =
                        content(keyspace).subMap(from, true, to, false);
                for (boolean descending : new boolean[] {false, true}) {
                    String difference =
                            difference(expected, readRange(view, keyspace, from, to, descending));
                    assertEquals("", difference);
                }
                byte[] key = randomKey(random);
                assertTrue(Arrays.equals(content(keyspace).get(key), view.get(keyspace, key)));
            }
        }
    }

    /**
     * Describes the first difference between the store and this model, or returns an empty string.
     */
    String difference(StateStore store) {
        try (ReadView view = store.view()) {
            return difference(view);
        }
    }

    String difference(ReadView view) {
        if (!view.applied().equals(applied)) return view.applied() + ", not " + applied;
        for (Keyspace keyspace : sortedKeyspaces()) {
            String actual =
                    difference(content(keyspace), readRange(view, keyspace, null, null, false));
            if (!actual.isEmpty()) return keyspace + ": " + actual;
        }
        return "";
    }

    private static String difference(
            NavigableMap<byte[], byte[]> expected, NavigableMap<byte[], byte[]> actual) {
        for (Map.Entry<byte[], byte[]> entry : expected.entrySet()) {
            byte[] value = actual.get(entry.getKey());
            if (!Arrays.equals(value, entry.getValue())) {
                byte[] key = entry.getKey();
                return "wrong value for key "
                        + Arrays.toString(Arrays.copyOf(key, Math.min(key.length, 32)));
            }
        }
        return expected.size() == actual.size()
                ? ""
                : actual.size() + " keys, not " + expected.size();
    }
}
