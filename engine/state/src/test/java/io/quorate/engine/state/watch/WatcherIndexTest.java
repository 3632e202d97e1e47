package io.quorate.engine.state.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.state.Requests;
import io.quorate.engine.state.index.KeyRange;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;

class WatcherIndexTest {
    private static final long SEED =
            Long.getLong("quorate.state.seed", new Random().nextLong(1_000_000));
    private static final int STEPS = 4000;

    private final Random random = new Random(SEED);
    private final WatcherIndex index = new WatcherIndex();
    private final List<Watcher> watchers = new ArrayList<>();

    /** Covers single keys, ranges, unbounded ranges and duplicates. */
    @Test
    void lookupMatchesLinearScan() {
        for (int step = 0; step < STEPS; step++) {
            if (watchers.isEmpty() || random.nextInt(100) < 52) addRandomWatcher();
            else removeRandomWatcher();
            byte[] key = randomKey();
            Set<Watcher> expected = new HashSet<>();
            for (Watcher watcher : watchers) if (watcher.range.contains(key)) expected.add(watcher);
            List<Watcher> actual = new ArrayList<>();
            index.visit(key, actual::add);
            assertEquals(expected.size(), actual.size(), this::seedMessage);
            assertEquals(expected, new HashSet<>(actual), this::seedMessage);
            assertEquals(watchers.size(), index.size());
        }
        while (!watchers.isEmpty()) removeRandomWatcher();
        index.visit(randomKey(), watcher -> assertEquals(null, watcher));
    }

    /** A priority for each range that a client could predict would overflow the stack here. */
    @Test
    void staysBalancedWhenRangesFollowAPseudorandomSequence() {
        var sequence = new SplittableRandom(1);
        for (int i = 0; i < 50_000; i++) {
            // Flipping the sign bit makes the unsigned order of the keys the signed order.
            byte[] key =
                    ByteBuffer.allocate(4).putInt(sequence.nextInt() ^ Integer.MIN_VALUE).array();
            WatchQuery query = WatchQuery.range(key, Requests.UNBOUNDED_RANGE_END, 0);
            index.add(new Watcher(null, 1, query, KeyRange.of(key, query.rangeEnd()), -1));
        }
        List<Watcher> visited = new ArrayList<>();
        index.visit(new byte[] {-1, -1, -1, -1}, visited::add);
        assertEquals(index.size(), visited.size());
    }

    private String seedMessage() {
        return "seed " + SEED;
    }

    private void addRandomWatcher() {
        byte[] end =
                switch (random.nextInt(4)) {
                    case 0 -> Requests.UNBOUNDED_RANGE_END;
                    case 1 -> Requests.EMPTY;
                    default -> randomKey();
                };
        WatchQuery query = WatchQuery.range(randomKey(), end, 0);
        KeyRange range = KeyRange.of(query.key(), query.rangeEnd());
        Watcher watcher = new Watcher(null, 1, query, range, -1);
        watchers.add(watcher);
        index.add(watcher);
    }

    private void removeRandomWatcher() {
        Watcher watcher = watchers.remove(random.nextInt(watchers.size()));
        index.remove(watcher);
    }

    private byte[] randomKey() {
        byte[] key = new byte[1 + random.nextInt(2)];
        for (int i = 0; i < key.length; i++) key[i] = (byte) (random.nextInt(8) * 36 + 1);
        return key;
    }
}
