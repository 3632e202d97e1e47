package io.quorate.spi.storage.tck;

import static io.quorate.spi.storage.tck.DirectoryImages.capture;
import static io.quorate.spi.storage.tck.DirectoryImages.delete;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.storage.WriteBatch;

import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Corruption and power-loss tests that work directly on a backend's files, so they also apply to
 * backends that do not use {@link io.quorate.spi.storage.FileIo}. They flip bits, and mix disk
 * blocks from before and after unsynced writes.
 */
public abstract class BlackBoxContract {
    private static final int BLOCK_BYTES = 4096;
    private static final int TRIALS = 100;

    @TempDir Path directory;

    /** Returns the provider under test, which must be durable. */
    protected abstract StorageProvider provider();

    /** Returns settings that keep the files of the given part small. */
    protected Map<String, String> smallFileSettings(Part part) {
        return Map.of();
    }

    private RaftLog openLog(Path path) {
        return provider()
                .openLog(TestStorageEnv.forDirectory(path).with(smallFileSettings(Part.LOG)));
    }

    private StateStore openState(Path path) {
        return provider()
                .openState(TestStorageEnv.forDirectory(path).with(smallFileSettings(Part.STATE)));
    }

    private Path writeImage(Map<String, byte[]> image) throws IOException {
        return DirectoryImages.write(image, directory);
    }

    // ---- corruption ----

    private static TreeMap<String, byte[]> flipRandomBit(
            TreeMap<String, byte[]> image, Random random) {
        List<String> names = new ArrayList<>();
        image.forEach((name, bytes) -> {
            if (bytes.length > 0) names.add(name);
        });
        String name = names.get(random.nextInt(names.size()));
        byte[] bytes = Objects.requireNonNull(image.get(name)).clone();
        bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
        TreeMap<String, byte[]> corruptedImage = new TreeMap<>(image);
        corruptedImage.put(name, bytes);
        return corruptedImage;
    }

    @Test
    @Tag("T21")
    void stateNeverReturnsCorruptedData() throws IOException {
        Assumptions.assumeTrue(
                provider().parts().contains(Part.STATE), "the provider has no state store");
        Path storeDirectory = Files.createDirectory(directory.resolve("store"));
        StateStore store = openState(storeDirectory);
        Random workloadRandom = new Random(21);
        StateModel model = StateModel.of(store);
        for (int i = 0; i < 120; i++) model = model.randomStep(workloadRandom, store);
        LogPosition position = new LogPosition(model.applied().index() + 1, model.applied().term());
        store.commit(new WriteBatch(), position, Durability.SYNC).join();
        StateModel expected = new StateModel(position, model.keyspaces());
        store.close();
        TreeMap<String, byte[]> image = capture(storeDirectory);
        AtomicInteger detectedCount = new AtomicInteger();
        Seeds.forEachSeed(
                TRIALS,
                seed -> {
                    Path path = writeImage(flipRandomBit(image, new Random(seed)));
                    try {
                        try (StateStore reopened = openState(path)) {
                            assertEquals("", expected.difference(reopened));
                            reopened.verify();
                        }
                    } catch (StorageException.CorruptionException e) {
                        detectedCount.incrementAndGet();
                    }
                    delete(path);
                });
        assertTrue(detectedCount.get() > 0 || Seeds.isQuickCheck(), "no corruption was detected");
    }

    @Test
    @Tag("T21")
    void logNeverReturnsCorruptedData() throws IOException {
        Assumptions.assumeTrue(
                provider().parts().contains(Part.LOG), "the provider has no Raft log");
        Path storeDirectory = Files.createDirectory(directory.resolve("store"));
        RaftLog log = openLog(storeDirectory);
        for (int i = 1; i <= 100; i++) {
            RaftLogContract.await(
                    log.append(
                            List.of(RaftLogContract.entry(i, 1, 700)), new HardState(1, 1, i - 1)));
        }
        LogModel model = LogModel.of(log);
        log.close();
        TreeMap<String, byte[]> image = capture(storeDirectory);
        AtomicInteger lastBatchLostCount = new AtomicInteger();
        Seeds.forEachSeed(
                TRIALS,
                seed -> {
                    Path path = writeImage(flipRandomBit(image, new Random(seed)));
                    try {
                        try (RaftLog reopened = openLog(path)) {
                            // Corruption of the last synced batch is indistinguishable from a torn
                            // write.
                            if (reopened.lastIndex() == 99) lastBatchLostCount.incrementAndGet();
                            else assertEquals("", model.difference(reopened));
                        }
                    } catch (StorageException.CorruptionException e) {
                        // Expected: the corruption was detected.
                    }
                    delete(path);
                });
        assertTrue(
                lastBatchLostCount.get() <= Seeds.scaled(TRIALS) / 8,
                lastBatchLostCount + " trials lost the last batch");
    }

    // ---- power loss ----

    /**
     * Simulates a power loss by randomly taking each file, file length and block from one of the
     * two images.
     */
    private static TreeMap<String, byte[]> mixImages(
            TreeMap<String, byte[]> imageBefore,
            TreeMap<String, byte[]> imageAfter,
            Random random) {
        TreeMap<String, byte[]> mixed = new TreeMap<>();
        TreeMap<String, byte[]> allFiles = new TreeMap<>(imageBefore);
        allFiles.putAll(imageAfter);
        for (String name : allFiles.keySet()) {
            byte[] oldBytes = imageBefore.get(name);
            byte[] newBytes = imageAfter.get(name);
            if (oldBytes == null && random.nextBoolean()) continue;
            if (newBytes == null && random.nextBoolean()) continue;
            mixed.put(
                    name,
                    mixBlocks(
                            oldBytes == null ? new byte[0] : oldBytes,
                            newBytes == null ? Objects.requireNonNull(oldBytes) : newBytes,
                            random));
        }
        return mixed;
    }

    private static byte[] mixBlocks(byte[] oldBytes, byte[] newBytes, Random random) {
        byte[] mixed =
                Arrays.copyOf(oldBytes, random.nextBoolean() ? newBytes.length : oldBytes.length);
        for (int offset = 0; offset < mixed.length; offset += BLOCK_BYTES) {
            int count = Math.min(BLOCK_BYTES, Math.min(mixed.length, newBytes.length) - offset);
            if (count > 0 && random.nextBoolean()) {
                System.arraycopy(newBytes, offset, mixed, offset, count);
            }
        }
        return mixed;
    }

    /**
     * Unsynced commits must survive a power loss completely or not at all. Xodus with its default
     * file I/O, for example, fails this test because it returns zeros.
     */
    @Test
    @Tag("T1")
    void unsyncedCommitsAreAtomicAfterPowerLoss() throws IOException {
        Assumptions.assumeTrue(
                provider().parts().contains(Part.STATE), "the provider has no state store");
        Path storeDirectory = Files.createDirectory(directory.resolve("store"));
        StateStore store = openState(storeDirectory);
        Random random = new Random(22);
        List<StateModel> commits = new ArrayList<>();
        StateModel model = StateModel.of(store);
        for (int i = 0; i < 60; i++) model = model.randomStep(random, store);
        LogPosition position = new LogPosition(model.applied().index() + 1, model.applied().term());
        store.commit(new WriteBatch(), position, Durability.SYNC).join();
        model = new StateModel(position, model.keyspaces());
        commits.add(model);
        TreeMap<String, byte[]> imageBefore = capture(storeDirectory);
        for (int i = 0; i < 3; i++) {
            WriteBatch batch = new WriteBatch();
            byte[] value = new byte[9000];
            random.nextBytes(value);
            byte[] key = {(byte) i, 1};
            batch.put(StateStoreContract.KEYS, key, value);
            model = model.withPut(StateStoreContract.KEYS, key, value);
            store.commit(batch, model.applied(), Durability.LAZY).join();
            commits.add(model);
        }
        TreeMap<String, byte[]> imageAfter = capture(storeDirectory);
        store.close();
        Seeds.forEachSeed(
                TRIALS,
                seed -> {
                    Path path = writeImage(mixImages(imageBefore, imageAfter, new Random(seed)));
                    try (StateStore reopened = openState(path)) {
                        boolean matchesCommit = false;
                        for (StateModel commit : commits) {
                            matchesCommit |= commit.difference(reopened).isEmpty();
                        }
                        assertTrue(matchesCommit, "the recovered state matches no commit");
                        reopened.verify();
                    }
                    delete(path);
                });
    }
}
