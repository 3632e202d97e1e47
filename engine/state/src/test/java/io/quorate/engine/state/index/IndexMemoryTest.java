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

/**
 * Verifies that the index uses no more heap than the README states, because tens of millions of
 * keys must fit in a few GiB. Sizes are computed for HotSpot's layout with compressed oops: a
 * 12-byte header, 4-byte references and 8-byte alignment.
 */
class IndexMemoryTest {
    private static final int KEY_COUNT = 50_000;

    @Test
    void entrySizeDependsOnFieldsInUse() {
        byte[] key = Requests.bytes("k");
        IndexEntry first = IndexEntry.put(key, 2, 0, 2, 1, 0, null, null);
        assertEquals(40, shallowSize(first));
        assertEquals(40, shallowSize(IndexEntry.tombstone(key, 3, 0, first, null)));
        assertEquals(56, shallowSize(IndexEntry.put(key, 3, 0, 2, 2, 0, first, null)));
        assertEquals(64, shallowSize(IndexEntry.put(key, 3, 0, 2, 2, 7, first, null)));
    }

    @Test
    void overheadPerKeyIsBelowSixtyBytes() {
        List<IndexEntry> entries = new ArrayList<>();
        for (int i = 0; i < KEY_COUNT; i++) {
            byte[] key = Requests.bytes("/registry/pods/%08d".formatted(i));
            entries.add(IndexEntry.put(key, i, 0, i, 1, 0, null, null));
        }
        KeyIndex bulkLoadedIndex = KeyIndex.bulkLoad(entries.toArray(IndexEntry[]::new), KEY_COUNT);
        assertBytesPerKeyBelow(55, bulkLoadedIndex);

        KeyIndex incrementalIndex = new KeyIndex();
        Collections.shuffle(entries, new Random(1));
        for (IndexEntry entry : entries) incrementalIndex.put(entry.key, newest -> entry);
        assertBytesPerKeyBelow(60, incrementalIndex);
    }

    private static void assertBytesPerKeyBelow(int limit, KeyIndex index) {
        double bytesPerKey = (double) retainedSize(index.root()) / KEY_COUNT;
        assertTrue(bytesPerKey < limit, bytesPerKey + " bytes per key");
    }

    /** Returns the size of all objects reachable from {@code root}, excluding the keys. */
    private static long retainedSize(Object root) {
        Set<Object> visitedObjects = Collections.newSetFromMap(new IdentityHashMap<>());
        ArrayDeque<Object> pendingObjects = new ArrayDeque<>(List.of(root));
        long bytes = 0;
        while (!pendingObjects.isEmpty()) {
            Object object = pendingObjects.pop();
            if (object instanceof byte[] || !visitedObjects.add(object)) continue;
            bytes += shallowSize(object);
            if (object instanceof Object[] array) {
                for (Object element : array) if (element != null) pendingObjects.push(element);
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
