package io.quorate.api.common;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Creates files and directories atomically and durably: stage, fsync, rename, and fsync the parent.
 * After a crash, a power failure or a full disk, the target is either unchanged or complete.
 *
 * <p>Thread-safe, but callers must not use one staging path concurrently. If the calling thread is
 * interrupted, a method fails with an {@link IOException}.
 */
public final class DurableFiles {
    private DurableFiles() {}

    /**
     * Syncs a temporary file or directory tree to disk and atomically renames it to the target.
     * Durable on return.
     *
     * @param stagingPath the temporary file or directory, on the same file system as the target
     * @param target replaced if it is a file or an empty directory; a crash may delete the latter
     */
    public static void publish(Path stagingPath, Path target) throws IOException {
        syncTree(stagingPath);
        // Windows cannot rename onto a directory, even an empty one.
        if (Files.isDirectory(stagingPath)
                && Files.isDirectory(target, LinkOption.NOFOLLOW_LINKS)) {
            Files.delete(target);
        }
        Files.move(stagingPath, target, StandardCopyOption.ATOMIC_MOVE);
        syncDirectory(parent(target.toAbsolutePath()));
    }

    /** Calls fsync on a file, or on a directory and everything in it. */
    public static void syncTree(Path tree) throws IOException {
        for (Path path : listTree(tree)) {
            if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) syncDirectory(path);
            else if (Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS)) Platform.syncFile(path);
        }
    }

    /** Calls {@link #write(Path, byte[], FileAttribute[])} with mode 600. */
    public static void write(Path target, byte[] content) throws IOException {
        write(target, content, Platform.ownerOnlyFile());
    }

    /**
     * Atomically creates or replaces a file. The content is first written to {@code NAME.tmp},
     * replacing any such file left by an interrupted call. Durable on return.
     *
     * @param permissions the permissions of the new file, from {@link Platform#mode}
     */
    public static void write(Path target, byte[] content, FileAttribute<?>[] permissions)
            throws IOException {
        Path stagingPath = target.resolveSibling(target.getFileName() + ".tmp");
        Files.deleteIfExists(stagingPath);
        try {
            var options = Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
            try (FileChannel file = FileChannel.open(stagingPath, options, permissions)) {
                ByteBuffer bytes = ByteBuffer.wrap(content);
                while (bytes.hasRemaining()) file.write(bytes);
            }
            publish(stagingPath, target);
        } finally {
            Files.deleteIfExists(stagingPath);
        }
    }

    /** Like {@link Files#createDirectories}, but the new directories are durable on return. */
    public static void createDirectories(Path directory, FileAttribute<?>... attributes)
            throws IOException {
        Path absolutePath = directory.toAbsolutePath();
        Path existingAncestor = absolutePath;
        while (!Files.exists(existingAncestor)) existingAncestor = parent(existingAncestor);
        Files.createDirectories(directory, attributes);
        for (Path createdDirectory = absolutePath;
                !createdDirectory.equals(existingAncestor);
                createdDirectory = parent(createdDirectory)) {
            syncDirectory(parent(createdDirectory));
        }
    }

    /**
     * Calls fsync on a directory to make its entries durable. As in PostgreSQL, the failure is
     * ignored if the directory is not readable or the file system reports {@code EINVAL}. Does
     * nothing on Windows.
     */
    public static void syncDirectory(Path directory) throws IOException {
        try {
            Platform.syncDirectory(directory);
        } catch (IOException e) {
            boolean unsupported =
                    e instanceof AccessDeniedException || "Invalid argument".equals(e.getMessage());
            if (!unsupported) throw e;
        }
    }

    /**
     * Deletes a file or a directory tree if it exists. Not atomic. Symbolic links are not followed.
     */
    public static void deleteTree(Path tree) throws IOException {
        if (!Files.exists(tree, LinkOption.NOFOLLOW_LINKS)) return;
        for (Path path : listTree(tree).reversed()) Files.delete(path);
    }

    /** Returns the parent of an absolute path other than the root. */
    private static Path parent(Path path) {
        return requireNonNull(path.getParent());
    }

    /** Returns all paths of a tree, each directory before its entries. */
    private static List<Path> listTree(Path tree) throws IOException {
        try (Stream<Path> paths = Files.walk(tree)) {
            return paths.toList();
        }
    }
}
