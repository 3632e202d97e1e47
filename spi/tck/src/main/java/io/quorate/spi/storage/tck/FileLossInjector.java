package io.quorate.spi.storage.tck;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Truncates and deletes the files of a store, as an interrupted copy, a file system repair or an
 * operator might. Each incomplete copy must either hold all acknowledged data, or be rejected with
 * a {@link StorageException.CorruptionException}. Not thread-safe.
 */
final class FileLossInjector {
    private static final String FORMAT_MARKER = "STAMP";
    private static final int RANDOM_LOSS_TRIALS = 4;

    /** A record has at least a length and a checksum. */
    private static final int MIN_RECORD_BYTES = 8;

    /** Holds the last few records of a metadata file. */
    private static final int MAX_TAIL_BYTES = 512;

    private final Path scratchDirectory;
    private final Map<String, Set<Integer>> recordBoundaries = new HashMap<>();
    private Map<String, byte[]> lastImage = Map.of();

    /** Creates the incomplete copies below {@code scratchDirectory}. */
    FileLossInjector(Path scratchDirectory) {
        this.scratchDirectory = scratchDirectory;
    }

    /**
     * Learns record boundaries without knowing the file format. Call this before and after a
     * durable write: the write began at the first changed byte of a file, or at the preceding
     * aligned offset.
     */
    void recordWriteBoundaries(Path storeDirectory) throws IOException {
        Map<String, byte[]> currentImage = DirectoryImages.captureLive(storeDirectory);
        currentImage.forEach((name, bytes) -> {
            byte[] previousBytes = lastImage.get(name);
            if (previousBytes == null) return;
            int offset = Arrays.mismatch(previousBytes, bytes);
            if (offset < 0) return;
            boolean appended = offset == previousBytes.length;
            recordBoundaries
                    .computeIfAbsent(name, _ -> new TreeSet<>())
                    .add(appended ? offset : offset & ~7);
        });
        lastImage = currentImage;
    }

    /**
     * Applies every kind of loss to copies of a closed store and verifies each copy.
     *
     * @param verifier opens a directory, asserts that it holds all acknowledged data, and closes it
     */
    void verifyAllLosses(Path storeDirectory, Consumer<Path> verifier) throws IOException {
        TreeMap<String, byte[]> image = DirectoryImages.capture(storeDirectory);
        Path intactCopy = DirectoryImages.write(image, scratchDirectory);
        verifier.accept(intactCopy);
        DirectoryImages.delete(intactCopy);
        for (String name : image.keySet()) {
            TreeMap<String, byte[]> corruptedImage = new TreeMap<>(image);
            byte[] bytes = Objects.requireNonNull(corruptedImage.remove(name));
            runTrial(name + " deleted", corruptedImage, verifier);
            Set<Integer> lengths = new TreeSet<>(List.of(0, bytes.length / 2, bytes.length - 1));
            lengths.addAll(recordBoundaries.getOrDefault(name, Set.of()));
            if (!lastImage.isEmpty()) lengths.addAll(tailLengths(name, bytes));
            for (int length : lengths) {
                if (length < 0 || length >= bytes.length) continue;
                corruptedImage.put(name, Arrays.copyOf(bytes, length));
                runTrial(name + " truncated to " + length + " bytes", corruptedImage, verifier);
            }
        }
        recordBoundaries.clear();
        assertTrue(image.containsKey(FORMAT_MARKER), "a store must write its " + FORMAT_MARKER);
        runTrial(
                "all files except the format marker deleted",
                Map.of(FORMAT_MARKER, image.get(FORMAT_MARKER)),
                verifier);
        Seeds.forEachSeed(
                RANDOM_LOSS_TRIALS,
                seed -> deleteOrTruncateRandomFiles(image, new Random(seed), verifier));
    }

    /**
     * Returns lengths that cut into each of the last records of a file. An engine also writes
     * records when it opens or closes, and no boundary is known for those. The cuts therefore grow
     * by half, through the bytes that have been written since the last known boundary.
     */
    private Set<Integer> tailLengths(String name, byte[] bytes) {
        int mismatch = Arrays.mismatch(lastImage.getOrDefault(name, new byte[0]), bytes);
        int known = mismatch < 0 ? bytes.length : mismatch;
        int longestCut = Math.min(bytes.length - known, MAX_TAIL_BYTES);
        Set<Integer> lengths = new TreeSet<>(List.of(known));
        for (int cut = MIN_RECORD_BYTES; cut <= longestCut; cut += cut / 2) {
            lengths.add(bytes.length - cut);
        }
        return lengths;
    }

    /**
     * Deletes or truncates random files. The format marker is kept, because the server, not the
     * backend, rejects a directory that has no marker.
     */
    private void deleteOrTruncateRandomFiles(
            TreeMap<String, byte[]> image, Random random, Consumer<Path> verifier)
            throws IOException {
        Map<String, byte[]> corruptedImage = new TreeMap<>();
        Map<String, Integer> lengths = new TreeMap<>();
        image.forEach((name, bytes) -> {
            int roll = name.equals(FORMAT_MARKER) ? 2 : random.nextInt(5);
            if (roll == 0) return;
            int length = roll == 1 ? random.nextInt(bytes.length + 1) : bytes.length;
            corruptedImage.put(name, Arrays.copyOf(bytes, length));
            lengths.put(name, length);
        });
        runTrial("only " + lengths + " left", corruptedImage, verifier);
    }

    private void runTrial(
            String lossDescription, Map<String, byte[]> corruptedImage, Consumer<Path> verifier)
            throws IOException {
        Path path = DirectoryImages.write(corruptedImage, scratchDirectory);
        try {
            assertCompleteOrRejected(path, verifier);
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError(lossDescription + ": " + e, e);
        }
        DirectoryImages.delete(path);
    }

    private static void assertCompleteOrRejected(Path path, Consumer<Path> verifier) {
        try {
            verifier.accept(path);
        } catch (StorageException.CorruptionException e) {
            // A supervisor would restart the member, so the second open must fail too: the first
            // one must not have hidden the loss.
            assertThrows(
                    StorageException.CorruptionException.class,
                    () -> verifier.accept(path),
                    "the first open reported corruption, but the second open of the same directory"
                            + " did not; leave corrupt files unchanged");
        }
    }
}
