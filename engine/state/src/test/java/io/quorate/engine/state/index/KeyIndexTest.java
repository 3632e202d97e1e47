package io.quorate.engine.state.index;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.quorate.engine.state.Requests;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;

/** Compares the index with a {@link TreeMap}, and verifies that frozen trees never change. */
class KeyIndexTest {
    private static final HexFormat HEX = HexFormat.of();

    private KeyIndex index = new KeyIndex();
    private final NavigableMap<byte[], IndexEntry> model = new TreeMap<>(Arrays::compareUnsigned);

    private record FrozenTree(KeyIndex.Node root, NavigableMap<byte[], IndexEntry> model) {}

    @Test
    void frozenTreesMatchModelAndNeverChange() {
        long seed = Long.getLong("quorate.state.seed", new Random().nextLong());
        try {
            runRandomOperations(new Random(seed));
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("replay with -Dquorate.state.seed=" + seed, e);
        }
    }

    private void runRandomOperations(Random random) {
        List<FrozenTree> frozenTrees = new ArrayList<>();
        for (int phase = 0; phase < 12; phase++) {
            if (phase % 5 == 4) index = bulkLoad();
            // Alternate between growing and shrinking, so that nodes are split, merged and removed.
            int putPercent = phase % 3 == 2 ? 15 : 70;
            for (int i = 0; i < 6000; i++) {
                if (random.nextInt(100) < putPercent) {
                    put(randomKey(random, phase), i, random.nextInt(4) == 0);
                } else removeRandomKey(random);
                if (random.nextInt(5) == 0) index.freeze();
            }
            frozenTrees.add(freeze());
            assertMatchesModel(frozenTrees.getLast(), random);
        }
        while (!model.isEmpty()) removeRandomKey(random);
        frozenTrees.add(freeze());
        for (FrozenTree snapshot : frozenTrees) assertMatchesModel(snapshot, random);
    }

    /** Returns a bulk-loaded index with the same keys, as after a restart. */
    private KeyIndex bulkLoad() {
        return KeyIndex.bulkLoad(model.values().toArray(IndexEntry[]::new), model.size());
    }

    private FrozenTree freeze() {
        NavigableMap<byte[], IndexEntry> copy = new TreeMap<>(Arrays::compareUnsigned);
        copy.putAll(model);
        return new FrozenTree(index.freeze(), copy);
    }

    /**
     * Returns a random key. Depending on the phase, it is a number under one of two prefixes, or
     * comes from a small alphabet, so that keys are short, share long prefixes or contain zero
     * bytes.
     */
    private static byte[] randomKey(Random random, int phase) {
        if (phase % 4 == 3) {
            byte[] key = new byte[random.nextInt(14)];
            for (int i = 0; i < key.length; i++) key[i] = (byte) (random.nextInt(5) / 2 - 1);
            return random.nextBoolean() ? key : Requests.bytes("a" + HEX.formatHex(key));
        }
        int number = phase % 2 == 0 ? random.nextInt(20_000) : random.nextInt(2_000);
        return Requests.bytes((phase % 4 == 1 ? "b" : "a") + number);
    }

    private void put(byte[] key, long mainRevision, boolean tombstone) {
        IndexEntry entry =
                tombstone
                        ? IndexEntry.tombstone(key, mainRevision, 0, null, null)
                        : IndexEntry.put(key, mainRevision, 0, mainRevision, 1, 0, null, null);
        index.put(key, newest -> entry);
        model.put(key, entry);
    }

    private void removeRandomKey(Random random) {
        byte[] ceiling = model.ceilingKey(randomKey(random, random.nextInt(4)));
        if (ceiling == null && model.isEmpty()) return;
        byte[] key = ceiling == null ? model.firstKey() : ceiling;
        model.remove(key);
        index.remove(key);
    }

    private static void assertMatchesModel(FrozenTree frozenTree, Random random) {
        assertSameEntries(frozenTree.model, scan(frozenTree.root, null, null, false));
        for (int i = 0; i < 200; i++) {
            byte[] from = random.nextInt(10) == 0 ? null : randomKey(random, i);
            byte[] to = random.nextInt(10) == 0 ? null : randomKey(random, i / 3);
            NavigableMap<byte[], IndexEntry> subMap = subMap(frozenTree.model, from, to);
            assertSameEntries(subMap, scan(frozenTree.root, from, to, false));
            assertSameEntries(subMap.descendingMap(), scan(frozenTree.root, from, to, true));
            long liveCount = subMap.values().stream().filter(entry -> !entry.tombstone()).count();
            assertEquals(liveCount, KeyIndex.count(frozenTree.root, from, to));
            if (from != null) {
                assertSame(frozenTree.model.get(from), KeyIndex.get(frozenTree.root, from));
            }
        }
    }

    private static NavigableMap<byte[], IndexEntry> subMap(
            NavigableMap<byte[], IndexEntry> model, byte[] from, byte[] to) {
        if (from != null && to != null && Arrays.compareUnsigned(from, to) > 0) {
            return Collections.emptyNavigableMap();
        }
        NavigableMap<byte[], IndexEntry> subMap = from == null ? model : model.tailMap(from, true);
        return to == null ? subMap : subMap.headMap(to, false);
    }

    private static List<IndexEntry> scan(
            KeyIndex.Node root, byte[] from, byte[] to, boolean descending) {
        List<IndexEntry> visitedEntries = new ArrayList<>();
        if (descending) KeyIndex.descend(root, from, to, visitedEntries::add);
        else KeyIndex.ascend(root, from, to, visitedEntries::add);
        return visitedEntries;
    }

    private static void assertSameEntries(
            NavigableMap<byte[], IndexEntry> expected, List<IndexEntry> actual) {
        assertEquals(List.copyOf(expected.values()), actual);
    }

    @Test
    void scanStopsWhenVisitorReturnsFalse() {
        for (int i = 0; i < 1000; i++) put(Requests.bytes("%04d".formatted(i)), i, false);
        KeyIndex.Node root = index.freeze();
        int[] visitCount = {0};
        KeyIndex.ascend(root, null, null, entry -> ++visitCount[0] < 130);
        assertEquals(130, visitCount[0]);
        KeyIndex.descend(root, Requests.bytes("0500"), null, entry -> ++visitCount[0] < 260);
        assertEquals(260, visitCount[0]);
    }
}
