package io.quorate.spi.storage.tck;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Truncates and deletes the files of a store, as an interrupted copy, a file system repair or an
 * operator does. Each result must either hold all acknowledged data, or be rejected with a {@link
 * StorageException.Corruption} that names the directory and recommends a restore. Not thread-safe.
 */
final class FileLoss {
    private static final String STAMP = "STAMP";
    private static final int RANDOM_LOSSES = 4;

    private final Path scratch;
    private final Map<String, Set<Integer>> boundaries = new HashMap<>();
    private Map<String, byte[]> observed = Map.of();

    /** Creates the damaged copies below {@code scratch}. */
    FileLoss(Path scratch) {
        this.scratch = scratch;
    }

    /**
     * Learns record boundaries without knowing the format: call it before and after a durable
     * write. The write began at the first changed byte of a file, or at the aligned offset before.
     */
    void observe(Path home) throws IOException {
        Map<String, byte[]> now;
        try {
            now = DirectoryImages.image(home);
        } catch (NoSuchFileException | UncheckedIOException renamedInTheBackground) {
            observe(home);
            return;
        }
        now.forEach((name, bytes) -> {
            int at = observed.containsKey(name) ? Arrays.mismatch(observed.get(name), bytes) : -1;
            if (at < 0) return;
            boolean appended = at == observed.get(name).length;
            boundaries.computeIfAbsent(name, _ -> new TreeSet<>()).add(appended ? at : at & ~7);
        });
        observed = now;
    }

    /**
     * Applies every loss to a copy of a store that is not open.
     *
     * @param verifier opens a directory, asserts that it holds all acknowledged data, and closes it
     */
    void check(Path home, Consumer<Path> verifier) throws IOException {
        TreeMap<String, byte[]> image = DirectoryImages.image(home);
        Path intact = DirectoryImages.write(image, scratch);
        verifier.accept(intact);
        DirectoryImages.delete(intact);
        for (String name : image.keySet()) {
            TreeMap<String, byte[]> damaged = new TreeMap<>(image);
            byte[] bytes = damaged.remove(name);
            trial(name + " deleted", damaged, verifier);
            Set<Integer> lengths = new TreeSet<>(List.of(0, bytes.length / 2, bytes.length - 1));
            lengths.addAll(boundaries.getOrDefault(name, Set.of()));
            for (int length : lengths) {
                if (length < 0 || length >= bytes.length) continue;
                damaged.put(name, Arrays.copyOf(bytes, length));
                trial(name + " truncated to " + length + " bytes", damaged, verifier);
            }
        }
        boundaries.clear();
        assertTrue(image.containsKey(STAMP), "a store must write its " + STAMP);
        trial("all but the stamp deleted", Map.of(STAMP, image.get(STAMP)), verifier);
        Seeds.each(RANDOM_LOSSES, seed -> loseSeveral(image, new Random(seed), verifier));
    }

    /** The stamp stays: the server, not the store, rejects a directory without one. */
    private void loseSeveral(TreeMap<String, byte[]> image, Random random, Consumer<Path> verifier)
            throws IOException {
        Map<String, byte[]> damaged = new TreeMap<>();
        Map<String, Integer> lengths = new TreeMap<>();
        image.forEach((name, bytes) -> {
            int dice = name.equals(STAMP) ? 2 : random.nextInt(5);
            if (dice == 0) return;
            int length = dice == 1 ? random.nextInt(bytes.length + 1) : bytes.length;
            damaged.put(name, Arrays.copyOf(bytes, length));
            lengths.put(name, length);
        });
        trial("only " + lengths + " left", damaged, verifier);
    }

    private void trial(String loss, Map<String, byte[]> damaged, Consumer<Path> verifier)
            throws IOException {
        Path where = DirectoryImages.write(damaged, scratch);
        try {
            verifyOrReject(where, verifier);
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError(loss + ": " + e, e);
        }
        DirectoryImages.delete(where);
    }

    private static void verifyOrReject(Path where, Consumer<Path> verifier) {
        try {
            verifier.accept(where);
        } catch (StorageException.Corruption e) {
            String message = e.getMessage();
            assertTrue(message.contains(where.toString()), "names no file: " + message);
            assertTrue(message.contains("restore"), "recommends no restore: " + message);
            // A supervisor restarts the member; the failed open must not have hidden the loss.
            assertThrows(StorageException.Corruption.class, () -> verifier.accept(where));
        }
    }
}
