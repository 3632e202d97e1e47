package io.quorate.spi.storage.tck;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Utilities for in-memory copies of a directory tree. An image maps the relative path of each file
 * to its content.
 */
final class DirectoryImages {
    private DirectoryImages() {}

    static TreeMap<String, byte[]> capture(Path directory) throws IOException {
        TreeMap<String, byte[]> image = new TreeMap<>();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                image.put(directory.relativize(file).toString(), Files.readAllBytes(file));
            }
        }
        return image;
    }

    /** Captures the directory of an open store. The image need not be consistent. */
    static TreeMap<String, byte[]> captureLive(Path directory) throws IOException {
        try {
            return capture(directory);
        } catch (NoSuchFileException | UncheckedIOException renamedInTheBackground) {
            return captureLive(directory);
        }
    }

    /** Writes an image to a new subdirectory of {@code parent} and returns that subdirectory. */
    static Path write(Map<String, byte[]> image, Path parent) throws IOException {
        Path directory = Files.createTempDirectory(parent, "trial");
        for (Map.Entry<String, byte[]> file : image.entrySet()) {
            Path path = directory.resolve(file.getKey());
            Files.createDirectories(path.getParent());
            Files.write(path, file.getValue());
        }
        return directory;
    }

    static void delete(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted((a, b) -> b.compareTo(a)).toList()) Files.delete(file);
        }
    }
}
