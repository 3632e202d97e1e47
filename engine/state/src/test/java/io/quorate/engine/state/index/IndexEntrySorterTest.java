package io.quorate.engine.state.index;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import io.quorate.engine.state.Requests;

import org.junit.jupiter.api.Test;

import java.util.Arrays;
import java.util.Random;
import java.util.function.Function;

/** Compares the sorter with {@link Arrays#sort}. */
class IndexEntrySorterTest {
    private static IndexEntry[] randomEntries(
            long seed, int count, Function<Random, byte[]> keyGenerator) {
        Random random = new Random(seed);
        IndexEntry[] entries = new IndexEntry[count];
        for (int i = 0; i < count; i++) {
            entries[i] = IndexEntry.put(keyGenerator.apply(random), i, 0, i, 1, 0, null, null);
        }
        return entries;
    }

    private static void assertSortMatchesJdk(
            long seed, int count, Function<Random, byte[]> keyGenerator) {
        IndexEntry[] sorted = randomEntries(seed, count, keyGenerator);
        IndexEntry[] expected = sorted.clone();
        Arrays.sort(expected, (a, b) -> Arrays.compareUnsigned(a.key, b.key));
        IndexEntrySorter.sort(sorted, count);
        assertArrayEquals(expected, sorted, () -> "seed " + seed + ", " + count + " entries");
    }

    @Test
    void sortsPathLikeKeys() {
        for (int count : new int[] {0, 1, 2, 33, 20_000}) {
            assertSortMatchesJdk(
                    count,
                    count,
                    random ->
                            Requests.bytes(
                                    "/registry/%s/default/name-%x"
                                            .formatted(
                                                    random.nextInt(4) == 0 ? "pods" : "events",
                                                    random.nextInt(2 * count))));
        }
    }

    @Test
    void sortIsStableForEqualKeys() {
        assertSortMatchesJdk(1, 10_000, random -> Requests.bytes("same key"));
        assertSortMatchesJdk(2, 10_000, random -> Requests.bytes("key " + random.nextInt(20)));
    }

    /**
     * Covers negative bytes, keys that are prefixes of other keys, and keys with trailing zeros.
     */
    @Test
    void sortsShortKeysFromSmallAlphabet() {
        for (long seed = 0; seed < 20; seed++) {
            assertSortMatchesJdk(
                    seed,
                    3000,
                    random -> {
                        byte[] key = new byte[random.nextInt(14)];
                        for (int i = 0; i < key.length; i++) {
                            key[i] = (byte) (random.nextInt(5) / 2 - 1);
                        }
                        return key;
                    });
        }
    }

    @Test
    void sortsKeysWithLongCommonPrefixes() {
        assertSortMatchesJdk(3, 5000, random -> Requests.bytes("a".repeat(random.nextInt(600))));
    }
}
