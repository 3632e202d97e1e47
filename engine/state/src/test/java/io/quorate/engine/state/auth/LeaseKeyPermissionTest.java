package io.quorate.engine.state.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.state.model.Permission;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Tests the check of all keys of a lease. */
final class LeaseKeyPermissionTest {
    private static final byte[] NO_RANGE_END = {};

    private static byte[] key(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    private static Permission range(int from, int to) {
        return new Permission(Permission.READWRITE, key(from), from == to ? NO_RANGE_END : key(to));
    }

    @Test
    void resultEqualsThatOfCheckingEachKey() {
        for (int seed = 0; seed < 20_000; seed++) {
            var random = new Random(seed);
            List<Permission> permissions = new ArrayList<>();
            random.ints(random.nextInt(8), 0, 16)
                    .forEach(from -> permissions.add(range(from, from + random.nextInt(8))));
            var allowed = new KeyRangeSet(permissions);
            List<byte[]> keys =
                    random.ints(1 + random.nextInt(6), 0, 20)
                            .distinct()
                            .sorted()
                            .mapToObj(LeaseKeyPermissionTest::key)
                            .toList();
            assertEquals(
                    keys.stream().allMatch(key -> allowed.contains(key, NO_RANGE_END)),
                    allowed.containsAll(keys),
                    "seed " + seed);
        }
    }

    @Test
    void fewOfAMillionKeysAreRead() {
        List<Integer> reads = new ArrayList<>();
        var keys =
                new AbstractList<byte[]>() {
                    @Override
                    public int size() {
                        return 1_000_000;
                    }

                    @Override
                    public byte[] get(int index) {
                        reads.add(index);
                        return key(2 * index);
                    }
                };
        assertTrue(
                new KeyRangeSet(List.of(range(0, 777_777), range(777_778, 2_000_000)))
                        .containsAll(keys));
        assertTrue(reads.size() < 100, reads.size() + " reads");
    }
}
