package io.quorate.engine.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.state.checkpoint.CheckpointFiles;
import io.quorate.engine.state.checkpoint.CheckpointOptions;
import io.quorate.engine.state.checkpoint.CheckpointStore;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.RevisionKey;
import io.quorate.spi.storage.BackupDecorator;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.spi.storage.tck.SimulatedDisk;

import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/** Tests that a member with an index checkpoint has the state of one that reads all records. */
class IndexCheckpointTest {
    private static final Path DIRECTORY = Path.of("/index");
    private static final int MIN_CHANGES = 100;

    private SimulatedDisk disk = new SimulatedDisk();
    private FakeStateStore store = new FakeStateStore();

    /** Runs before each block of a checkpoint is written. */
    private Runnable beforeBlock = () -> {};

    private StateWriter state = open(store, disk);

    @Test
    void loadedIndexEqualsRebuiltIndex() {
        long seed = Long.getLong("quorate.state.seed", new Random().nextLong());
        try {
            runRandomHistory(new Random(seed));
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("replay with -Dquorate.state.seed=" + seed, e);
        }
    }

    /** Writes, deletes and compacts before, during and after checkpoints, and crashes. */
    private void runRandomHistory(Random random) {
        beforeBlock = () -> changeRandomly(random);
        for (int round = 0; round < Integer.getInteger("quorate.state.rounds", 12); round++) {
            for (int i = 0; i < 600; i++) apply(Requests.put(randomKey(random), ""));
            for (int crash = 0; crash < 2; crash++) {
                changeRandomly(random);
                if (random.nextBoolean()) checkpoint();
                if (random.nextBoolean()) changeRandomly(random);
                state.commit(random.nextInt(4) == 0 ? Durability.LAZY : Durability.SYNC);
                crash();
                assertEqualsRebuiltState();
            }
        }
    }

    private void changeRandomly(Random random) {
        for (int i = random.nextInt(120); i > 0; i--) {
            int roll = random.nextInt(100);
            String key = randomKey(random);
            if (roll < 50) apply(Requests.put(key, ""));
            else if (roll < 75) apply(Requests.delete(key));
            else if (roll < 85) apply(Requests.delete(key, key.substring(0, 2) + "~"));
            else if (roll < 88) apply(Requests.compact(state.revision() - random.nextInt(8)));
            else {
                state.compactStep(1 + random.nextInt(200));
                state.commit(Durability.LAZY);
            }
        }
    }

    /** Returns a key from a set with hot ones, and with enough long ones to fill several blocks. */
    private static String randomKey(Random random) {
        int number = random.nextInt(random.nextInt(5) == 0 ? 3 : 4096);
        return "%03x".formatted(number) + "k".repeat(number % 4 == 1 ? 2000 : 0);
    }

    /** Loses each record in turn, as a backend might that still reports the right position. */
    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void lostRecordIsReportedAsCorruption(boolean hasCheckpoint, boolean isCompacted) {
        putKeys(MIN_CHANGES);
        apply(Requests.delete("k10", "k14"));
        if (isCompacted) compact(Requests.put("k7", ""));
        apply(Requests.delete("k20", "k23"));
        putKeys(3);
        if (hasCheckpoint) checkpoint();
        apply(Requests.delete("k30", "k33"));
        putKeys(3);
        state.commit(Durability.SYNC);

        List<String> undetected = new ArrayList<>();
        for (String key : recordKeys(store)) {
            FakeStateStore damaged = store.crash();
            var loss = new WriteBatch();
            loss.delete(Keyspaces.KEY, HexFormat.of().parseHex(key));
            damaged.commit(loss, damaged.applied(), Durability.SYNC);
            List<Throwable> failures = new ArrayList<>();
            try (StateWriter reopened = open(damaged, disk.copy())) {
                reopened.verifyRecords(Runnable::run, failures::add);
            } catch (StorageException.CorruptionException e) {
                failures.add(e);
            }
            if (failures.isEmpty()) undetected.add(key);
            assertEquals(0, damaged.openViews());
        }
        assertEquals(List.of(), undetected);
    }

    @Test
    void importedRecordsMayHaveGaps() {
        putKeys(5);
        state.commit(Durability.SYNC);
        var gap = new WriteBatch();
        gap.delete(Keyspaces.KEY, RevisionKey.of(4, 0, false));
        gap.clear(Keyspaces.CHECKPOINT);
        store.commit(gap, store.applied(), Durability.SYNC);
        crash();
        putKeys(MIN_CHANGES);
        checkpoint();
        crash();
        assertEqualsRebuiltState();
    }

    @Test
    void restartReadsOnlyLaterRecords() {
        putKeys(500);
        checkpoint();
        putKeys(7);
        state.commit(Durability.SYNC);
        crash();
        assertEquals(7, store.scannedRecords.get());
    }

    @Test
    void compactedDeletionSurvivesRestartAndUsesNoQuota() {
        putKeys(MIN_CHANGES);
        checkpoint();
        apply(Requests.delete("k5"));
        compact(Requests.put("other", ""));
        assertEquals(3, store.recordCount(Keyspaces.CHECKPOINT));
        crash();
        assertEqualsRebuiltState();
        finishCompaction(state);
        assertEquals(store.sizeInUse() - (18 + 4), state.storage().quotaBytes());

        putKeys(MIN_CHANGES);
        checkpoint();
        compact(Requests.put("other", ""));
        assertEquals(2, store.recordCount(Keyspaces.CHECKPOINT));
        assertEquals(store.sizeInUse(), state.storage().quotaBytes());
        assertEquals(1, disk.files().size());
    }

    @ParameterizedTest
    @ValueSource(strings = {"missing", "length", "checksum", "content", "foreign"})
    void unusableCheckpointIsRebuiltAndReplaced(String damage) throws IOException {
        putKeys(MIN_CHANGES);
        checkpoint();
        Path file = DIRECTORY.resolve("1.checkpoint");
        switch (damage) {
            case "missing" -> disk.delete(file);
            case "length" -> disk.flipBit(file, 0, 6);
            case "checksum" -> disk.flipBit(file, 5, 0);
            case "content" -> disk.flipBit(file, 100, 0);
            default -> {
                var other = new IndexCheckpointTest();
                other.putKeys(2 * MIN_CHANGES);
                other.checkpoint();
                disk = other.disk;
            }
        }
        crash();
        assertEquals(MIN_CHANGES, store.scannedRecords.get());
        assertEqualsRebuiltState();
        checkpoint();
        crash();
        assertEquals(0, store.scannedRecords.get());
    }

    @Test
    void fullDiskDropsTheCheckpoint() {
        putKeys(MIN_CHANGES);
        checkpoint();
        putKeys(MIN_CHANGES);
        disk.setCapacity(1 << 20);
        checkpoint();
        assertEquals(0, disk.files().size());
        assertEquals(1, store.recordCount(Keyspaces.CHECKPOINT), "only the inventory");
    }

    @Test
    void toolWithoutCheckpointsKeepsThemValid() {
        putKeys(MIN_CHANGES);
        checkpoint();
        state.close();
        state = StateWriter.open(store);
        apply(Requests.delete("k5"));
        compact(Requests.put("other", ""));
        crash();
        assertTrue(store.scannedRecords.get() < 5);
        assertEqualsRebuiltState();
    }

    @Test
    void snapshotCarriesTheCheckpoint() {
        putKeys(MIN_CHANGES);
        checkpoint();
        apply(Requests.delete("k5"));
        compact(Requests.put("other", ""));
        var receiverDisk = new SimulatedDisk();
        try (StateStore receiverStore = TestBackend.MEMORY.open(DIRECTORY, Runnable::run);
                StateWriter receiver = open(receiverStore, receiverDisk)) {
            receiveSnapshot(receiver).close();
            assertEquals(0, receiverDisk.files().size(), "an aborted snapshot leaves no file");
            try (SnapshotInstaller installer = receiveSnapshot(receiver)) {
                receiver.installSnapshot(installer);
            }
            assertTrue(receiver.kv().isCompactionPending(), "the checkpoint has the deleted key");
            finishCompaction(receiver);
            assertEquals(versions(state), versions(receiver));
            assertEquals(1, receiverDisk.files().size());
        }
    }

    private SnapshotInstaller receiveSnapshot(StateWriter receiver) {
        List<Keyspace> keyspaces = new ArrayList<>(Keyspaces.ALL);
        keyspaces.addFirst(Keyspaces.CHECKPOINT_BLOCKS);
        keyspaces.addLast(Keyspaces.CHECKPOINT);
        try (ReadView view = state.storage().snapshotView()) {
            SnapshotInstaller installer = receiver.beginInstall(view.applied());
            for (Keyspace keyspace : keyspaces) {
                try (Cursor cursor = view.cursor(keyspace, null, null, false)) {
                    while (cursor.next()) installer.put(keyspace, cursor.key(), cursor.value());
                }
            }
            return installer;
        }
    }

    @Test
    void unhashedCompactionReadsNoLiveRecords() {
        putKeys(500);
        compact(Requests.put("k1", ""));
        // The second compaction waits for the first, so it is not hashed.
        apply(Requests.put("k2", ""));
        apply(Requests.compact(state.revision()));
        apply(Requests.put("k3", ""));
        apply(Requests.compact(state.revision()));
        state.commit(Durability.LAZY);
        while (state.compactStep(100).isEmpty()) state.commit(Durability.LAZY);
        store.scannedRecords.set(0);
        finishCompaction(state);
        assertFalse(store.scannedRecords.get() > 2, store.scannedRecords + " records were read");
        assertEquals(500, store.recordCount(Keyspaces.KEY));
    }

    private void assertEqualsRebuiltState() {
        FakeStateStore loadedStore = store.crash();
        FakeStateStore rebuiltStore = store.crash();
        try (StateWriter loaded = open(loadedStore, disk.copy());
                StateWriter rebuilt = StateWriter.open(rebuiltStore)) {
            loaded.verifyRecords(Runnable::run, Assertions::fail);
            assertEquals(rebuilt.revision(), loaded.revision());
            if (rebuilt.kv().compactRevision() < rebuilt.revision()) {
                assertEquals(rebuilt.kv().hashKv(0), loaded.kv().hashKv(0));
            }
            finishCompaction(loaded);
            finishCompaction(rebuilt);
            assertEquals(versions(rebuilt), versions(loaded));
            assertEquals(recordKeys(rebuiltStore), recordKeys(loadedStore));
        }
    }

    private static List<String> versions(StateWriter writer) {
        List<String> versions = new ArrayList<>();
        KeyIndex.ascend(
                writer.state.snapshot.root(),
                null,
                null,
                newest -> {
                    for (IndexEntry entry = newest; entry != null; entry = entry.older()) {
                        versions.add(
                                List.of(
                                                Requests.text(entry.key)
                                                        .replace("k".repeat(2000), "..."),
                                                entry.mainRevision,
                                                entry.subRevision(),
                                                entry.tombstone(),
                                                entry.createRevision(),
                                                entry.version(),
                                                entry.recordBytes())
                                        .toString());
                    }
                    return true;
                });
        return versions;
    }

    private static List<String> recordKeys(StateStore source) {
        List<String> keys = new ArrayList<>();
        try (ReadView view = source.view();
                Cursor cursor = view.cursor(Keyspaces.KEY, null, null, false)) {
            while (cursor.next()) keys.add(HexFormat.of().formatHex(cursor.key()));
        }
        return keys;
    }

    private void putKeys(int count) {
        for (int i = 0; i < count; i++) apply(Requests.put("k" + i, ""));
    }

    private void apply(Command command) {
        try {
            state.apply(command, new LogPosition(state.applied().index() + 1, 1));
        } catch (EtcdException rejected) {
            // A compaction to a revision that is already compacted.
        }
    }

    /** Applies a command, and compacts to its revision. */
    private void compact(Command last) {
        apply(last);
        apply(Requests.compact(state.revision()));
        finishCompaction(state);
    }

    private static void finishCompaction(StateWriter writer) {
        writer.commit(Durability.SYNC);
        while (writer.kv().isCompactionPending()) {
            writer.compactStep(1000);
            writer.commit(Durability.SYNC);
        }
    }

    /** Takes a checkpoint through all its steps, if one is due. */
    private void checkpoint() {
        state.advanceIndexCheckpoint(Runnable::run);
        if (state.advanceIndexCheckpoint(Runnable::run)) state.commit(Durability.SYNC);
    }

    private void crash() {
        state.close();
        store = store.crash();
        state = open(store, disk);
    }

    private StateWriter open(StateStore stateStore, SimulatedDisk checkpointDisk) {
        var hook =
                new BackupDecorator() {
                    @Override
                    public byte[] encode(String name, byte[] content) {
                        beforeBlock.run();
                        return content;
                    }

                    @Override
                    public byte[] decode(String name, byte[] encoded) {
                        return encoded;
                    }
                };
        CheckpointStore files = new CheckpointFiles(checkpointDisk, DIRECTORY, Optional.of(hook));
        var options = new CheckpointOptions(files, MIN_CHANGES, 0);
        return StateWriter.open(
                stateStore, StateOptions.DEFAULT.withCheckpoints(Optional.of(options)));
    }
}
