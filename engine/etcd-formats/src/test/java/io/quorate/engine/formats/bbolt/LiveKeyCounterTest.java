package io.quorate.engine.formats.bbolt;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.Random;
import java.util.Set;

class LiveKeyCounterTest {
    @Test
    void countMatchesHashSet() {
        long seed = Long.getLong("seed", new Random().nextLong());
        Random random = new Random(seed);
        LiveKeyCounter counter = new LiveKeyCounter(1 << 30);
        Set<String> expectedKeys = new HashSet<>();
        for (int i = 0; i < 200_000; i++) {
            // Grow beyond the initial table size, shrink, and grow again.
            boolean shouldAdd = random.nextInt(100) < (i / 50_000 == 1 ? 30 : 70);
            String key = "key" + random.nextInt(20_000);
            byte[] bytes = key.getBytes(StandardCharsets.UTF_8);
            if (shouldAdd) {
                counter.add(bytes);
                expectedKeys.add(key);
            } else {
                counter.remove(bytes);
                expectedKeys.remove(key);
            }
            assertEquals(expectedKeys.size(), counter.count(), "replay with -Dseed=" + seed);
        }
    }

    @Test
    void keysThatExceedTheTableAreCountedInSeveralPasses() {
        LiveKeyCounter counter = new LiveKeyCounter(0);
        int passes = 0;
        do {
            passes++;
            for (int i = 0; i < 9000; i++) counter.add(key(i % 6000));
            for (int i = 0; i < 7000; i += 3) counter.remove(key(i));
        } while (counter.nextPass());
        assertEquals(4000, counter.count());
        assertEquals(8, passes);
    }

    private static byte[] key(int number) {
        return ("key" + number).getBytes(StandardCharsets.UTF_8);
    }
}
