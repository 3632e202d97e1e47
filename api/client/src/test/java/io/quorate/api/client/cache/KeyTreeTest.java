package io.quorate.api.client.cache;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.quorate.api.client.Keys;
import io.quorate.api.proto.mvcc.KeyValue;

import org.junit.jupiter.api.Test;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

final class KeyTreeTest {
    @Test
    void everyVersionEqualsItsSortedMapAndIsBalanced() {
        long seed = Long.getLong("seed", System.nanoTime());
        System.out.println("seed " + seed);
        var random = new Random(seed);
        var model =
                new TreeMap<ByteString, CachedKey>(ByteString.unsignedLexicographicalComparator());
        Map<KeyTree, List<CachedKey>> versions = new HashMap<>();
        KeyTree tree = KeyTree.EMPTY;
        for (int i = 0; i < 5_000; i++) {
            // Ascending keys come first, because they unbalance a plain tree.
            ByteString key = Keys.of("%03d".formatted(i < 500 ? i : random.nextInt(500)));
            if (i < 500 || random.nextBoolean()) {
                model.put(
                        key,
                        new CachedKey(KeyValue.newBuilder().setKey(key).setVersion(i).build()));
                tree = tree.with(model.get(key));
            } else {
                model.remove(key);
                tree = tree.without(key);
            }
            assertEquals(model.get(key), tree.get(key));
            assertEquals(model.size(), tree.size());
            // The bound on the height of an AVL tree.
            assertTrue(tree.height() <= 1.45 * Math.log(model.size() + 2) / Math.log(2));
            if (i % 50 == 0) versions.put(tree, List.copyOf(model.values()));
        }
        versions.forEach((version, expected) -> assertEquals(expected, List.copyOf(version)));
    }
}
