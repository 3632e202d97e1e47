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
        List<FrozenTree> frozen = new ArrayList<>();
        for (int phase = 0; phase < 12; phase++) {
            if (phase % 5 == 4) index = bulkLoad();
            // Alternate between growing and shrinking, so that nodes are split, merged and removed.
            int putPercent = phase % 3 == 2 ? 15 : 70;
            for (int i = 0; i < 6000; i++) {
                if (random.nextInt(100) < putPercent) {
                    put(key(random, phase), i, random.nextInt(4) == 0);
                } else removeOne(random);
                if (random.nextInt(5) == 0) index.freeze();
            }
            frozen.add(freeze());
            assertMatches(frozen.getLast(), random);
        }
        while (!model.isEmpty()) removeOne(random);
        frozen.add(freeze());
        for (FrozenTree snapshot : frozen) assertMatches(snapshot, random);
    }

    /** Returns a bulk-loaded index with the same keys, as after a restart. */
    private KeyIndex bulkLoad() {
        return KeyIndex.of(model.values().toArray(IndexEntry[]::new), model.size());
    }

    private FrozenTree freeze() {
        NavigableMap<byte[], IndexEntry> copy = new TreeMap<>(Arrays::compareUnsigned);
        copy.putAll(model);
        return new FrozenTree(index.freeze(), copy);
    }

    /**
     * Returns numeric keys under two prefixes, or keys that have long common prefixes, are short,
     * or contain zeros.
     */
    private static byte[] key(Random random, int phase) {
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

    private void removeOne(Random random) {
        byte[] ceiling = model.ceilingKey(key(random, random.nextInt(4)));
        if (ceiling == null && model.isEmpty()) return;
        byte[] key = ceiling == null ? model.firstKey() : ceiling;
        model.remove(key);
        index.remove(key);
    }

    private static void assertMatches(FrozenTree frozen, Random random) {
        assertSameEntries(frozen.model, scan(frozen.root, null, null, false));
        for (int i = 0; i < 200; i++) {
            byte[] from = random.nextInt(10) == 0 ? null : key(random, i);
            byte[] to = random.nextInt(10) == 0 ? null : key(random, i / 3);
            NavigableMap<byte[], IndexEntry> subMap = subMap(frozen.model, from, to);
            assertSameEntries(subMap, scan(frozen.root, from, to, false));
            assertSameEntries(subMap.descendingMap(), scan(frozen.root, from, to, true));
            long liveCount = subMap.values().stream().filter(entry -> !entry.tombstone()).count();
            assertEquals(liveCount, KeyIndex.count(frozen.root, from, to));
            if (from != null) assertSame(frozen.model.get(from), KeyIndex.get(frozen.root, from));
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
        List<IndexEntry> seen = new ArrayList<>();
        if (descending) KeyIndex.descend(root, from, to, seen::add);
        else KeyIndex.ascend(root, from, to, seen::add);
        return seen;
    }

    private static void assertSameEntries(
            NavigableMap<byte[], IndexEntry> expected, List<IndexEntry> actual) {
        assertEquals(List.copyOf(expected.values()), actual);
    }

    @Test
    void scanStopsWhenVisitorReturnsFalse() {
        for (int i = 0; i < 1000; i++) put(Requests.bytes("%04d".formatted(i)), i, false);
        KeyIndex.Node root = index.freeze();
        int[] seen = {0};
        KeyIndex.ascend(root, null, null, entry -> ++seen[0] < 130);
        assertEquals(130, seen[0]);
        KeyIndex.descend(root, Requests.bytes("0500"), null, entry -> ++seen[0] < 260);
        assertEquals(260, seen[0]);
    }
}
