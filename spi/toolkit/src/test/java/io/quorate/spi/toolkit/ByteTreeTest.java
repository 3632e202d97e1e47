package io.quorate.spi.toolkit;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;

class ByteTreeTest {
    private static final int SEEDS = 40;

    private static byte[] key(long number) {
        return ByteBuffer.allocate(8).putLong(number).array();
    }

    private static byte[] randomKey(Random random, int alphabetSize) {
        byte[] key = new byte[random.nextInt(3)];
        for (int i = 0; i < key.length; i++) key[i] = (byte) (random.nextInt(alphabetSize) * 11);
        return key;
    }

    private static void assertEntries(
            NavigableMap<byte[], Integer> expected, ByteTree.RangeIterator<Integer> iterator) {
        for (Map.Entry<byte[], Integer> entry : expected.entrySet()) {
            assertTrue(iterator.next());
            assertArrayEquals(entry.getKey(), iterator.key());
            assertEquals(entry.getValue(), iterator.value());
        }
        assertFalse(iterator.next());
        assertFalse(iterator.next());
    }

    @Test
    void randomOperationsMatchTreeMap() {
        long firstSeed = Long.getLong("storage.seed", new Random().nextLong() >>> 16);
        for (long seed = firstSeed; seed < firstSeed + SEEDS; seed++) {
            try {
                runRandomOperations(new Random(seed));
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("replay with -Dstorage.seed=" + seed, e);
            }
        }
    }

    private static void runRandomOperations(Random random) {
        int alphabetSize = 1 + random.nextInt(23);
        TreeMap<byte[], Integer> model = new TreeMap<>(Arrays::compareUnsigned);
        ByteTree<Integer> tree = ByteTree.empty();
        List<ByteTree<Integer>> versions = new ArrayList<>();
        List<TreeMap<byte[], Integer>> models = new ArrayList<>();
        for (int batch = 0; batch < 60; batch++) {
            ByteTree.Editor<Integer> editor = tree.edit();
            // Alternate between growing the tree and shrinking it until it is empty.
            boolean growing = batch / 15 % 2 == 0;
            for (int i = random.nextInt(80); i >= 0; i--) {
                byte[] key = randomKey(random, alphabetSize);
                boolean isPut = random.nextInt(10) < (growing ? 8 : 2);
                Integer expected = isPut ? model.put(key, i) : model.remove(key);
                assertEquals(expected, isPut ? editor.put(key, i) : editor.remove(key));
            }
            tree = editor.build();
            versions.add(tree);
            models.add(new TreeMap<>(model));
        }
        for (int i = 0; i < versions.size(); i++) {
            assertMatches(models.get(i), versions.get(i), random);
        }
    }

    private static void assertMatches(
            TreeMap<byte[], Integer> model, ByteTree<Integer> tree, Random random) {
        assertEquals(model.size(), tree.size());
        assertEntries(model, tree.iterator(null, null, false));
        assertEntries(model.descendingMap(), tree.iterator(null, null, true));
        byte[] a = randomKey(random, 23);
        byte[] b = randomKey(random, 23);
        byte[] from = Arrays.compareUnsigned(a, b) < 0 ? a : b;
        byte[] to = from == a ? b : a;
        NavigableMap<byte[], Integer> range = model.subMap(from, true, to, false);
        assertEntries(range, tree.iterator(from, to, false));
        assertEntries(range.descendingMap(), tree.iterator(from, to, true));
        assertEquals(model.get(a), tree.get(a));
    }

    @Test
    void removingLowestKeysLeavesEarlierTreeIntact() {
        ByteTree<Long> tree = ByteTree.empty();
        for (long i = 0; i < 20_000; i += 100) {
            ByteTree.Editor<Long> editor = tree.edit();
            for (long j = i; j < i + 100; j++) editor.put(key(j), j);
            tree = editor.build();
        }
        ByteTree<Long> fullTree = tree;
        ByteTree.Editor<Long> editor = tree.edit();
        for (long i = 0; i < 19_990; i++) assertEquals(i, editor.remove(key(i)));
        ByteTree<Long> remainingTree = editor.build();
        assertEquals(10, remainingTree.size());
        assertNull(remainingTree.get(key(5)));
        assertEquals(19_995L, remainingTree.get(key(19_995)));
        assertEquals(20_000, fullTree.size());
        assertEquals(5L, fullTree.get(key(5)));
    }
}
