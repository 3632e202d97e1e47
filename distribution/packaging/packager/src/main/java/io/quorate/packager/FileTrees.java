package io.quorate.packager;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/**
 * Utilities for directory trees. Listings are sorted, and symbolic links to directories are not
 * followed. A missing tree is empty.
 */
final class FileTrees {
    /**
     * The modification time of every packaged file. An AOT cache is valid only while its jars keep
     * their timestamps.
     */
    static final Instant TIMESTAMP = Instant.parse("2026-01-01T00:00:00Z");

    private FileTrees() {}

    /** Resolves an absolute path against another root directory. */
    static Path resolveUnder(Path root, String absolutePath) {
        return root.resolve(absolutePath.substring(1));
    }

    static List<Path> list(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.sorted().toList();
        }
    }

    static List<Path> findFiles(Path tree) throws IOException {
        return walk(tree).stream().filter(Files::isRegularFile).toList();
    }

    static List<Path> findJars(Path tree) throws IOException {
        return findFiles(tree).stream().filter(file -> file.toString().endsWith(".jar")).toList();
    }

    static void copy(Path file, Path target) throws IOException {
        Files.createDirectories(target.getParent());
        Files.copy(file, target, StandardCopyOption.REPLACE_EXISTING);
    }

    static void write(Path file, String text) throws IOException {
        Files.createDirectories(file.getParent());
        Files.writeString(file, text);
    }

    /** Sets all entries to the fixed timestamp and to modes that do not depend on the umask. */
    static void normalizeModesAndTimestamps(Path tree) throws IOException {
        for (Path entry : walk(tree)) {
            if (Files.isSymbolicLink(entry)) continue;
            setMode(entry, Files.isExecutable(entry) ? 0755 : 0644);
            Files.setLastModifiedTime(entry, FileTime.from(TIMESTAMP));
        }
    }

    static void setMode(Path entry, int mode) throws IOException {
        Files.setAttribute(entry, "unix:mode", mode);
    }

    private static List<Path> walk(Path tree) throws IOException {
        if (Files.notExists(tree)) return List.of();
        try (Stream<Path> entries = Files.walk(tree)) {
            return entries.sorted().toList();
        }
    }
}
