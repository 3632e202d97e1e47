package io.quorate.engine.state.index;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.state.Requests;

import org.junit.jupiter.api.Test;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;

/** Tests that an index keeps its revisions, whatever gaps lie between them. */
class RevisionMapTest {
    private final KeyIndex index = new KeyIndex(new RecordCache(0));
    private final List<IndexEntry> added = new ArrayList<>();

    /** The revisions also fall into earlier gaps, and there are more gaps than the map keeps. */
    @Test
    void revisionsSurviveAnyGapsAndACheckpoint() throws IOException {
        long seed = Long.getLong("seed", new Random().nextLong());
        System.out.println("-Dseed=" + seed);
        var random = new Random(seed);
        long highest = 1;
        KeyIndex current = index;
        for (int i = 0; i < 3000; i++) {
            highest += random.nextInt(10) == 0 ? 1L << random.nextInt(52) : 1;
            long main = random.nextInt(5) == 0 ? 1 + random.nextLong(highest) : highest;
            long create =
                    switch (random.nextInt(3)) {
                        case 0 -> main;
                        case 1 -> Math.max(1, main - random.nextInt(3));
                        default -> 1 + random.nextLong(main);
                    };
            put(current, main, create);
            if (i % 100 == 99) current = read(write(current, () -> {}));
        }
        assertHasAll(current);
    }

    @Test
    void checkpointHasTheGapsThatBeginWhileItIsWritten() throws IOException {
        for (int i = 1; i <= 500; i++) put(index, i, i);
        long[] revision = {500};
        byte[] checkpoint =
                write(
                        index,
                        () -> {
                            if (added.size() < 505) put(index, revision[0] += 1L << 40, 7);
                        });
        assertHasAll(read(checkpoint));
    }

    @Test
    void checkpointOfFormat1Opens() throws IOException {
        // The key "k", created at revision 2 and changed at revision 2^40.
        byte[] checkpoint =
                HexFormat.of()
                        .parseHex(
                                "00000001"
                                        + "01"
                                        + "00000013"
                                        + "00010f6b"
                                        + "20808080808002"
                                        + "09"
                                        + "feffffffff1f"
                                        + "02"
                                        + "00000000"
                                        + "00");
        IndexEntry entry = KeyIndex.get(read(checkpoint).root(), Requests.bytes("k"));
        assertEquals(List.of(1L << 40, 2L), List.of(entry.mainRevision, entry.createRevision()));
    }

    private void put(KeyIndex target, long main, long create) {
        byte[] key = Requests.bytes("key%05d".formatted(added.size()));
        IndexEntry entry = IndexEntry.put(key, main, 0, create, 2, 0, 10, null);
        target.put(key, _ -> entry);
        added.add(entry);
    }

    private void assertHasAll(KeyIndex actual) {
        for (IndexEntry expected : added) {
            IndexEntry entry = KeyIndex.get(actual.root(), expected.key);
            assertEquals(expected.mainRevision, entry.mainRevision);
            assertEquals(expected.createRevision(), entry.createRevision());
        }
    }

    private static byte[] write(KeyIndex source, Runnable beforeEachLeaf) throws IOException {
        var bytes = new ByteArrayOutputStream();
        IndexCodec.write(
                () -> {
                    beforeEachLeaf.run();
                    return source.freeze();
                },
                new DataOutputStream(bytes));
        return bytes.toByteArray();
    }

    private static KeyIndex read(byte[] checkpoint) throws IOException {
        var in = new DataInputStream(new ByteArrayInputStream(checkpoint));
        return IndexCodec.read(in, new RecordCache(0));
    }
}
