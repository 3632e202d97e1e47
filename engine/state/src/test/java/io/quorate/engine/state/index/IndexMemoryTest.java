package io.quorate.engine.state.index;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.state.Requests;

import org.junit.jupiter.api.Test;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Verifies that the index uses no more heap than it reports and than the README states. Sizes are
 * computed for HotSpot's layout with compressed oops: a 12-byte header, 4-byte references and
 * 8-byte alignment.
 */
class IndexMemoryTest {
    private static final int KEY_COUNT = 50_000;

    private final RecordCache cache = new RecordCache(0);
    private KeyIndex index = new KeyIndex(cache);
    private final Random random = new Random(1);

    /** Starts where revisions take as many bytes as in a store with millions of keys. */
    private long revision = 3_000_000;

    @Test
    void sequentialKeyTakesLessThanSixteenBytes() {
        for (int i = 0; i < KEY_COUNT; i++) put(Requests.bytes("/registry/pods/%08d".formatted(i)));
        assertRetainsLessThan(16L * KEY_COUNT);
    }

    @Test
    void randomKeyTakesLessThanTwelveBytesMoreThanItsLength() {
        for (int i = 0; i < KEY_COUNT; i++) put(randomKey(16));
        assertRetainsLessThan((16L + 12) * KEY_COUNT);
    }

    @Test
    void olderVersionTakesLessThanSixteenBytes() {
        for (int i = 0; i < KEY_COUNT; i++) put(Requests.bytes("key" + i % 100));
        assertRetainsLessThan(16L * KEY_COUNT);
    }

    @Test
    void restoresDoNotMakeKeysOrVersionsLarger() {
        long[] sizes = new long[2];
        for (int restores = 0; restores < 2; restores++) {
            index = new KeyIndex(cache);
            revision = 3_000_000;
            for (int i = 0; i < KEY_COUNT; i++) {
                if (i % 10_000 == 1000) revision += restores * 3_000_000_000_000L;
                put(Requests.bytes("/registry/pods/%08d".formatted(i)));
                put(Requests.bytes("/registry/leases/%08d".formatted(i % 100)));
            }
            sizes[restores] = index.root().heapBytes();
        }
        assertEquals(sizes[0], sizes[1]);
    }

    @Test
    void versionsOfLongKeyShareOneCopy() {
        for (int i = 0; i < 100; i++) {
            byte[] key = randomKey(10_000);
            for (int version = 0; version < 20; version++) put(key.clone());
        }
        assertRetainsLessThan(100 * 11_000);
    }

    @Test
    void compactionReleasesOlderVersions() {
        for (int i = 0; i < KEY_COUNT; i++) put(Requests.bytes("key" + i % 1000));
        for (int i = 0; i < 1000; i++) {
            index.removeBefore(Requests.bytes("key" + i), revision - 999, 0);
        }
        assertRetainsLessThan(30 * 1000);
    }

    @Test
    void deletingAllKeysFitsInReserveWhileOldRootIsPublished() {
        for (int i = 0; i < KEY_COUNT; i++) put(randomKey(16));
        KeyIndex.Node published = index.freeze();
        long reserved = published.heapBytes() + KeyIndex.deletionBytes(published, revision);
        int[] subRevision = {0};
        KeyIndex.ascend(
                published,
                null,
                null,
                live -> {
                    IndexEntry tombstone =
                            IndexEntry.tombstone(live.key, revision + 1, subRevision[0]++, null);
                    index.put(live.key, newest -> tombstone);
                    return true;
                });
        assertEquals(0, index.root().liveKeys);
        assertRetainsLessThan(reserved + 1);
        long bothRoots = retainedSize(new Object[] {published, index.root()});
        assertTrue(bothRoots < reserved * 1.05, bothRoots + " bytes, reserved " + reserved);
    }

    private byte[] randomKey(int length) {
        byte[] key = new byte[length];
        random.nextBytes(key);
        return key;
    }

    private void put(byte[] key) {
        revision++;
        index.put(
                key,
                newest -> {
                    long createRevision = newest == null ? revision : newest.createRevision();
                    long version = newest == null ? 1 : newest.version() + 1;
                    return IndexEntry.put(key, revision, 0, createRevision, version, 0, 140, null);
                });
    }

    /** Also checks that the reported size is at most 10% above the measured one. */
    private void assertRetainsLessThan(long limit) {
        long reported = index.root().heapBytes();
        long measured = retainedSize(index.root());
        String sizes = "reported %d, measured %d, limit %d".formatted(reported, measured, limit);
        assertTrue(measured <= reported && reported <= measured * 1.1 && reported < limit, sizes);
    }

    /** Returns the size of all objects reachable from {@code root}, except the shared context. */
    private long retainedSize(Object root) {
        Set<Object> visitedObjects = Collections.newSetFromMap(new IdentityHashMap<>());
        ArrayDeque<Object> pendingObjects = new ArrayDeque<>(List.of(root));
        long bytes = 0;
        while (!pendingObjects.isEmpty()) {
            Object object = pendingObjects.pop();
            if (object instanceof IndexContext || !visitedObjects.add(object)) continue;
            bytes += shallowSize(object);
            if (object instanceof Object[] array) {
                for (Object element : array) if (element != null) pendingObjects.push(element);
            } else if (object instanceof AtomicReference<?> reference) {
                pendingObjects.push(reference.get());
            } else if (!object.getClass().isArray()) {
                for (Field field : instanceFields(object.getClass())) {
                    Object next = field.getType().isPrimitive() ? null : readField(field, object);
                    if (next != null) pendingObjects.push(next);
                }
            }
        }
        return bytes;
    }

    private static long shallowSize(Object object) {
        long bytes = 12;
        if (object.getClass().isArray()) {
            int length = Array.getLength(object);
            bytes += 4 + (long) length * fieldSize(object.getClass().componentType());
        } else {
            for (Field field : instanceFields(object.getClass())) {
                bytes += fieldSize(field.getType());
            }
        }
        return bytes + 7 & ~7;
    }

    private static int fieldSize(Class<?> type) {
        if (type == byte.class) return 1;
        if (type == long.class) return 8;
        if (type == int.class || !type.isPrimitive()) return 4;
        throw new IllegalArgumentException("unsupported field type: " + type);
    }

    private static List<Field> instanceFields(Class<?> type) {
        List<Field> fields = new ArrayList<>();
        for (Class<?> current = type; current != Object.class; current = current.getSuperclass()) {
            for (Field field : current.getDeclaredFields()) {
                if (!Modifier.isStatic(field.getModifiers())) fields.add(field);
            }
        }
        return fields;
    }

    private static Object readField(Field field, Object object) {
        try {
            field.setAccessible(true);
            return field.get(object);
        } catch (IllegalAccessException e) {
            throw new AssertionError(e);
        }
    }
}
