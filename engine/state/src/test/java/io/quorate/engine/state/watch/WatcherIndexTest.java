package io.quorate.engine.state.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.state.Requests;
import io.quorate.engine.state.index.KeyRange;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

class WatcherIndexTest {
    private static final long SEED =
            Long.getLong("quorate.state.seed", new Random().nextLong(1_000_000));
    private static final int STEPS = 4000;

    private final Random random = new Random(SEED);
    private final WatcherIndex index = new WatcherIndex();
    private final List<Watcher> watchers = new ArrayList<>();

    /** Covers single keys, ranges, unbounded ranges and duplicates. */
    @Test
    @Tag("WA-05")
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
        Watcher watcher = new Watcher(null, 1, query, range);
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
