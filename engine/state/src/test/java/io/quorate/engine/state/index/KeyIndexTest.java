package io.quorate.engine.state.index;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.state.Requests;
import io.quorate.engine.state.schema.KeyValueCodec;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.Test;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Compares the index with a {@link TreeMap}, and verifies that frozen trees never change. */
class KeyIndexTest {
    private static final HexFormat HEX = HexFormat.of();

    /** Each range is scanned in full about ten times, which dominates the run time. */
    private static final int RANGES_PER_TREE = Integer.getInteger("quorate.state.ranges", 16);

    private final KeyIndex index = new KeyIndex(new RecordCache(0));

    /** The versions of each key, from newest to oldest. The lists are immutable. */
    private final NavigableMap<byte[], List<Version>> model =
            new TreeMap<>(Arrays::compareUnsigned);

    private long mainRevision = 1;
    private int subRevision;

    private record FrozenTree(KeyIndex.Node root, NavigableMap<byte[], List<Version>> model) {}

    private record Version(
            String key,
            long main,
            int sub,
            boolean tombstone,
            long createRevision,
            long version,
            long lease,
            int recordBytes) {
        static Version of(IndexEntry entry) {
            if (entry == null) return null;
            return new Version(
                    new String(entry.key, StandardCharsets.ISO_8859_1),
                    entry.mainRevision,
                    entry.subRevision(),
                    entry.tombstone(),
                    entry.createRevision(),
                    entry.version(),
                    entry.lease(),
                    entry.recordBytes());
        }

        boolean isBefore(long otherMain, int otherSub) {
            return main < otherMain || (main == otherMain && sub < otherSub);
        }
    }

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
        long emptyBytes = index.root().heapBytes();
        List<FrozenTree> frozenTrees = new ArrayList<>();
        for (int phase = 0; phase < 12; phase++) {
            // Alternate between growing and shrinking, so that nodes are split, merged and removed.
            int putPercent = phase % 3 == 2 ? 15 : 80;
            mainRevision += 1L << 5 * phase;
            for (int i = 0; i < 6000; i++) {
                if (random.nextInt(100) >= putPercent) removeRandomVersions(random);
                else if (random.nextInt(4) == 0) delete(existingKey(random));
                else put(randomKey(random, phase), random);
                if (random.nextInt(3) == 0) {
                    mainRevision++;
                    subRevision = 0;
                }
                if (random.nextInt(5) == 0) index.freeze();
                if (i % 200 == 0) KeyIndex.checkInvariants(index.root());
            }
            frozenTrees.add(freeze());
            assertMatchesModel(frozenTrees.getLast(), random);
            assertFindsGarbage(index.root(), random);
            KeyIndex.Node decoded = encodeAndDecode(index.root());
            KeyIndex.checkInvariants(decoded);
            assertFindsGarbage(decoded, random);
            if (phase % 4 == 1) assertMatchesModel(new FrozenTree(decoded, model), random);
        }
        mainRevision++;
        for (byte[] key : List.copyOf(model.keySet())) delete(key);
        frozenTrees.add(freeze());
        while (!model.isEmpty()) removeRandomVersions(random);
        frozenTrees.add(freeze());
        assertEquals(emptyBytes, index.root().heapBytes());
        for (FrozenTree snapshot : frozenTrees) assertMatchesModel(snapshot, random);
    }

    private void assertFindsGarbage(KeyIndex.Node root, Random random) {
        Map<byte[], Long> garbageRevisions = new LinkedHashMap<>();
        model.forEach((key, versions) -> {
            if (versions.getLast().tombstone) garbageRevisions.put(key, versions.getLast().main);
            else if (versions.size() > 1)
                garbageRevisions.put(key, versions.reversed().get(1).main);
        });
        List<Long> revisions = garbageRevisions.values().stream().sorted().toList();
        for (int rank = 0; rank < revisions.size(); rank += 1 + random.nextInt(1 + rank)) {
            for (long revision : List.of(revisions.get(rank) - 1, revisions.get(rank))) {
                List<Version> expected =
                        garbageRevisions.entrySet().stream()
                                .filter(entry -> entry.getValue() <= revision)
                                .map(entry -> model.get(entry.getKey()).getFirst())
                                .toList();
                List<Version> found =
                        KeyIndex.firstWithGarbage(root, revision).stream()
                                .map(Version::of)
                                .toList();
                assertEquals(!expected.isEmpty(), KeyIndex.hasGarbage(root, revision));
                assertEquals(expected.isEmpty(), found.isEmpty());
                assertEquals(expected.subList(0, found.size()), found);
            }
        }
    }

    private static KeyIndex.Node encodeAndDecode(KeyIndex.Node root) {
        try {
            var bytes = new ByteArrayOutputStream();
            IndexCodec.write(() -> root, new DataOutputStream(bytes));
            var in = new DataInputStream(new ByteArrayInputStream(bytes.toByteArray()));
            return IndexCodec.read(in, new RecordCache(0)).freeze();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private FrozenTree freeze() {
        return new FrozenTree(index.freeze(), new TreeMap<>(model));
    }

    /**
     * Returns a random key. A few are hot, and some are about as long as a page allows. Depending
     * on the phase, the others are a number under one of two prefixes, or come from a small
     * alphabet, so that keys are short, share long prefixes or contain zero bytes.
     */
    private static byte[] randomKey(Random random, int phase) {
        int kind = random.nextInt(20);
        if (kind == 0) return Requests.bytes("a" + random.nextInt(3));
        if (kind == 1) {
            return Requests.bytes("a5".repeat(125 + random.nextInt(4)) + random.nextInt(120));
        }
        if (phase % 4 == 3) {
            byte[] key = new byte[random.nextInt(14)];
            for (int i = 0; i < key.length; i++) key[i] = (byte) (random.nextInt(5) / 2 - 1);
            return random.nextBoolean() ? key : Requests.bytes("a" + HEX.formatHex(key));
        }
        int number = phase % 2 == 0 ? random.nextInt(20_000) : random.nextInt(2_000);
        return Requests.bytes((phase % 4 == 1 ? "b" : "a") + number);
    }

    private byte[] existingKey(Random random) {
        byte[] key = randomKey(random, random.nextInt(4));
        if (model.isEmpty()) return key;
        byte[] ceiling = model.ceilingKey(key);
        return ceiling == null ? model.firstKey() : ceiling;
    }

    private void put(byte[] key, Random random) {
        boolean creates = random.nextBoolean();
        add(
                IndexEntry.put(
                        key,
                        mainRevision,
                        subRevision++,
                        creates ? mainRevision : random.nextLong(mainRevision),
                        creates ? 1 : random.nextLong() >>> random.nextInt(1, 64),
                        random.nextInt(4) == 0 ? random.nextLong() : 0,
                        random.nextInt() >>> random.nextInt(1, 32),
                        null));
    }

    private void delete(byte[] key) {
        add(IndexEntry.tombstone(key, mainRevision, subRevision++, null));
    }

    private void add(IndexEntry entry) {
        List<Version> older = model.getOrDefault(entry.key, List.of());
        index.put(
                entry.key,
                newest -> {
                    assertEquals(older.isEmpty() ? null : older.getFirst(), Version.of(newest));
                    return entry;
                });
        model.put(entry.key, Stream.concat(Stream.of(Version.of(entry)), older.stream()).toList());
    }

    /** Removes the oldest version from some of the keys that follow a key, in several leaves. */
    private void trimRandomKeys(byte[] first, Random random) {
        List<IndexEntry> oldestKept = new ArrayList<>();
        for (byte[] key : model.tailMap(first).keySet().stream().limit(100).toList()) {
            if (random.nextBoolean()) continue;
            List<Version> versions = model.get(key);
            int kept = Math.max(1, versions.size() - 1);
            model.put(key, List.copyOf(versions.subList(0, kept)));
            IndexEntry version = KeyIndex.get(index.root(), key);
            for (int i = 1; i < kept; i++) version = version.older();
            oldestKept.add(version);
        }
        index.trim(oldestKept);
    }

    private void removeRandomVersions(Random random) {
        byte[] key = existingKey(random);
        if (random.nextInt(100) == 0) trimRandomKeys(key, random);
        List<Version> versions = model.getOrDefault(key, List.of());
        if (versions.isEmpty() || (versions.size() < 20 && random.nextInt(4) > 0)) {
            model.remove(key);
            index.remove(key);
            return;
        }
        // Keep most of a long history, so that it grows to several blocks.
        int kept = Math.max(1, versions.size() - random.nextInt(4));
        model.put(key, List.copyOf(versions.subList(0, kept)));
        index.removeBefore(key, versions.get(kept - 1).main, versions.get(kept - 1).sub);
    }

    private static void assertMatchesModel(FrozenTree tree, Random random) {
        List<IndexEntry> entries = scan(tree.root, null, null, false);
        assertSameEntries(tree.model, entries);
        int rank = 0;
        for (IndexEntry newest : entries) {
            assertSameVersions(tree.model.get(newest.key), newest);
            if (newest.tombstone()) continue;
            if (random.nextInt(10) == 0) {
                assertEquals(Version.of(newest), Version.of(KeyIndex.select(tree.root, rank)));
            }
            rank++;
        }
        for (int i = 0; i < RANGES_PER_TREE; i++) {
            byte[] from = random.nextInt(10) == 0 ? null : randomKey(random, i);
            byte[] to = random.nextInt(10) == 0 ? null : randomKey(random, i / 3);
            NavigableMap<byte[], List<Version>> subMap = subMap(tree.model, from, to);
            assertSameEntries(subMap, scan(tree.root, from, to, false));
            assertSameEntries(subMap.descendingMap(), scan(tree.root, from, to, true));
            long liveCount = subMap.values().stream().filter(v -> !v.getFirst().tombstone).count();
            assertEquals(liveCount, KeyIndex.count(tree.root, from, to));
            if (!entries.isEmpty()) {
                long revision = entries.get(random.nextInt(entries.size())).mainRevision;
                assertEquals(
                        subMap.values().stream().filter(v -> existedAt(v, revision)).count(),
                        KeyIndex.countAt(tree.root, from, to, revision));
                assertVisitsAllExistingKeys(tree.root, from, to, revision);
                assertVisitsAllExistingKeys(tree.root, from, to, KeyRange.NEWEST);
            }
            if (from != null) {
                assertSameVersions(
                        tree.model.getOrDefault(from, List.of()), KeyIndex.get(tree.root, from));
            }
        }
    }

    private static void assertVisitsAllExistingKeys(
            KeyIndex.Node root, byte[] from, byte[] to, long revision) {
        List<IndexEntry> ascending = new ArrayList<>();
        List<IndexEntry> descending = new ArrayList<>();
        KeyIndex.ascend(root, from, to, revision, ascending::add);
        KeyIndex.descend(root, from, to, revision, descending::add);
        List<Version> expected = existingAt(scan(root, from, to, false), revision);
        assertEquals(expected, existingAt(ascending, revision));
        assertEquals(expected, existingAt(descending, revision).reversed());
    }

    private static List<Version> existingAt(List<IndexEntry> entries, long revision) {
        return entries.stream()
                .filter(e -> e.visibleAt(revision) != null)
                .map(Version::of)
                .toList();
    }

    private static boolean existedAt(List<Version> versions, long revision) {
        for (Version version : versions) if (version.main <= revision) return !version.tombstone;
        return false;
    }

    private static void assertSameVersions(List<Version> expected, IndexEntry newest) {
        IndexEntry entry = newest;
        for (Version version : expected) {
            assertEquals(version, Version.of(entry));
            Version visible = version.tombstone ? null : version;
            assertEquals(visible, Version.of(newest.visibleAt(version.main, version.sub + 1)));
            assertEquals(
                    expected.stream()
                            .filter(v -> v.isBefore(version.main, 0))
                            .findFirst()
                            .orElse(null),
                    Version.of(entry.newestAt(version.main - 1)));
            entry = entry.older();
        }
        assertNull(entry);
    }

    private static <V> NavigableMap<byte[], V> subMap(
            NavigableMap<byte[], V> model, byte[] from, byte[] to) {
        if (from != null && to != null && Arrays.compareUnsigned(from, to) > 0) {
            return Collections.emptyNavigableMap();
        }
        NavigableMap<byte[], V> subMap = from == null ? model : model.tailMap(from, true);
        return to == null ? subMap : subMap.headMap(to, false);
    }

    private static List<IndexEntry> scan(
            KeyIndex.Node root, byte[] from, byte[] to, boolean descending) {
        List<IndexEntry> visitedEntries = new ArrayList<>();
        if (descending) KeyIndex.descend(root, from, to, Long.MIN_VALUE, visitedEntries::add);
        else KeyIndex.ascend(root, from, to, visitedEntries::add);
        return visitedEntries;
    }

    private static void assertSameEntries(
            NavigableMap<byte[], List<Version>> expected, List<IndexEntry> actual) {
        assertEquals(expected.size(), actual.size());
        Iterator<IndexEntry> entries = actual.iterator();
        expected.forEach((key, versions) -> {
            IndexEntry entry = entries.next();
            assertArrayEquals(key, entry.key);
            assertEquals(versions.getFirst().main, entry.mainRevision);
            assertEquals(versions.getFirst().sub, entry.subRevision());
        });
    }

    @Test
    void scanStopsWhenVisitorReturnsFalse() {
        for (int i = 0; i < 1000; i++) put(Requests.bytes("%04d".formatted(i)), new Random(i));
        KeyIndex.Node root = index.freeze();
        int[] visitCount = {0};
        KeyIndex.ascend(root, null, null, entry -> ++visitCount[0] < 130);
        assertEquals(130, visitCount[0]);
        KeyIndex.descend(
                root,
                Requests.bytes("0500"),
                null,
                KeyRange.NEWEST,
                entry -> ++visitCount[0] < 260);
        assertEquals(260, visitCount[0]);
    }

    @Test
    void scanSkipsDeletedKeysOnlyFromTheRevisionOfTheirDeletion() {
        int keyCount = 20_000;
        Random random = new Random(1);
        for (int i = 0; i < keyCount; i++) put(Requests.bytes("%05d".formatted(i)), random);
        mainRevision++;
        for (int i = 0; i < keyCount; i++) {
            if (i != keyCount / 2) delete(Requests.bytes("%05d".formatted(i)));
        }
        KeyIndex.Node root = index.freeze();

        int[] visitCount = {0};
        KeyIndex.ascend(root, null, null, mainRevision, _ -> ++visitCount[0] > 0);
        KeyIndex.descend(root, null, null, mainRevision, _ -> ++visitCount[0] > 0);
        assertTrue(visitCount[0] < keyCount / 20, visitCount[0] + " keys were visited");
        assertVisitsAllExistingKeys(root, null, null, mainRevision);
        assertVisitsAllExistingKeys(root, null, null, mainRevision - 1);
    }

    @Test
    void everyVersionOfHotKeyIsFoundBeforeAndAfterCompaction() {
        byte[] key = Requests.bytes("hot");
        int last = 200_000;
        for (int revision = 1; revision <= last; revision++) {
            IndexEntry entry = IndexEntry.put(key, revision, 0, 1, revision, 0, 20, null);
            index.put(key, newest -> entry);
        }
        for (int oldest : new int[] {1, 12_345, last - 30, last}) {
            index.removeBefore(key, oldest, 0);
            IndexEntry newest = KeyIndex.get(index.freeze(), key);
            assertNull(newest.newestAt(oldest - 1));
            for (int revision = oldest; revision <= last; revision++) {
                assertEquals(revision, newest.visibleAt(revision).version());
            }
        }
    }

    @Test
    void tombstoneHasLengthOfItsRecord() {
        for (int length : new int[] {1, 127, 128, 20_000}) {
            byte[] key = new byte[length];
            delete(key);
            assertEquals(
                    KeyValueCodec.encodeTombstone(key).length,
                    KeyIndex.get(index.root(), key).recordBytes());
        }
    }

    @Test
    void discardedIndexFailsReadsInsteadOfAppearingEmpty() {
        byte[] key = Requests.bytes("a");
        put(key, new Random(1));
        index.discard();
        KeyIndex.Node root = index.freeze();
        assertThrows(StorageException.CorruptionException.class, () -> KeyIndex.get(root, key));
        assertThrows(
                StorageException.CorruptionException.class, () -> scan(root, null, null, false));
    }

    @Test
    void discardedIndexWithOnlyDeletedKeysFailsReadsOfThePast() {
        put(Requests.bytes("a"), new Random(1));
        mainRevision++;
        delete(Requests.bytes("a"));
        index.discard();
        assertThrows(
                StorageException.CorruptionException.class,
                () -> KeyIndex.ascend(index.freeze(), null, null, mainRevision - 1, _ -> true));
    }
}
