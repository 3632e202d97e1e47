package io.quorate.engine.v2store;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

class ChildMapTest {
    @Test
    void matchesTreeMapAndEarlierVersionsNeverChange() {
        long seed = new Random().nextLong();
        Random random = new Random(seed);
        Map<String, V2Node> model =
                new TreeMap<>(
                        Comparator.comparing(
                                name -> name.getBytes(StandardCharsets.UTF_8),
                                Arrays::compareUnsigned));
        ChildMap children = ChildMap.EMPTY;
        ChildMap snapshot = children;
        List<String> snapshotNames = List.of();
        for (int i = 0; i < 20_000; i++) {
            // These two ranges of code points sort differently in UTF-8 and UTF-16.
            String name =
                    Character.toString(
                            random.nextBoolean()
                                    ? 0xff00 + random.nextInt(200)
                                    : 0x1f600 + random.nextInt(200));
            if (random.nextInt(i % 4000 < 2000 ? 4 : 2) > 0) {
                V2Node node = new V2Node.File("" + i, 0, i, i);
                model.put(name, node);
                children = children.with(name, node);
            } else {
                model.remove(name);
                children = children.without(name);
            }
            assertEquals(model.get(name), children.get(name), "seed " + seed);
            if (i % 1000 == 0) {
                assertEquals(snapshotNames, names(snapshot), "seed " + seed);
                assertEquals(List.copyOf(model.keySet()), names(children), "seed " + seed);
                snapshot = children;
                snapshotNames = names(snapshot);
            }
        }
    }

    private static List<String> names(ChildMap children) {
        List<String> names = new ArrayList<>();
        children.forEach((name, node) -> names.add(name));
        return names;
    }
}
