package io.quorate.spi.toolkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;

/** Compares {@link ByteTree} with a {@link TreeMap} under different insertion orders. */
class ByteTreeOrderTest {
    private final ByteTree.Editor<Integer> editor = ByteTree.<Integer>empty().edit();
    private final NavigableMap<byte[], Integer> model = new TreeMap<>(Arrays::compareUnsigned);

    private void put(int number) {
        assertEquals(model.put(key(number), number), editor.put(key(number), number));
    }

    private void remove(int number) {
        assertEquals(model.remove(key(number)), editor.remove(key(number)));
    }

    private static byte[] key(int number) {
        return "%05d".formatted(number).getBytes(StandardCharsets.UTF_8);
    }

    private void assertMatchesModel() {
        ByteTree<Integer> snapshot = editor.build();
        assertEquals(model.size(), snapshot.size());
        ByteTree.RangeIterator<Integer> iterator = snapshot.iterator(null, null, false);
        for (var entry : model.entrySet()) {
            assertEquals(entry.getValue(), snapshot.get(entry.getKey()));
            assertTrue(iterator.next());
            assertEquals(entry.getValue(), iterator.value());
        }
        assertFalse(iterator.next());
    }

    @Test
    void findsKeysInsertedInDescendingOrder() {
        for (int i = 3000; i > 0; i--) put(i);
        assertMatchesModel();
    }

    @Test
    void findsKeysInsertedInAscendingOrder() {
        for (int i = 0; i < 3000; i++) put(i);
        assertMatchesModel();
    }

    @Test
    void matchesModelWhileGrowingAndShrinking() {
        long seed = Long.getLong("storage.seed", new Random().nextLong());
        Random random = new Random(seed);
        try {
            for (int phase = 0; phase < 20; phase++) {
                int keyRange = 1 + random.nextInt(20_000);
                int putPercent = 10 + random.nextInt(80);
                for (int i = 0; i < 3000; i++) {
                    if (random.nextInt(100) < putPercent) put(random.nextInt(keyRange));
                    else remove(random.nextInt(keyRange));
                }
                assertMatchesModel();
            }
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("replay with -Dstorage.seed=" + seed, e);
        }
    }
}
