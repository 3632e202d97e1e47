package io.quorate.backend.backupfile;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.quorate.spi.backup.BackupStore;
import io.quorate.spi.backup.Listing;
import io.quorate.spi.backup.ObjectNames;
import io.quorate.spi.toolkit.NioFileIo;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Stores each object as a file, which is written in a temporary directory, synced and renamed.
 * Thread-safe. Takes no locks and keeps no file open, so processes can share the directory.
 */
final class FileBackupStore implements BackupStore {
    /** Not a valid object name, so it is never listed. */
    static final String TEMPORARY_DIRECTORY = ".tmp";

    /** A younger temporary file may belong to another member that is still writing it. */
    static final Duration ABANDONED_AFTER = Duration.ofHours(1);

    /** The JDK copies each transfer through a direct buffer, which the thread then keeps. */
    private static final int MAX_TRANSFER_BYTES = 256 << 10;

    private static final int MAX_RENAME_ATTEMPTS = 100;

    private static final NioFileIo FILES = new NioFileIo();

    private final Path root;
    private final Path temporaryDirectory;
    private final long minFreeBytes;
    private final InstantSource clock;
    private final long maxChildren;
    private volatile Instant nextCleanup = Instant.MIN;

    FileBackupStore(Path root, long minFreeBytes, InstantSource clock) {
        this(root, minFreeBytes, clock, MAX_LISTED_CHILDREN);
    }

    FileBackupStore(Path root, long minFreeBytes, InstantSource clock, long maxChildren) {
        this.root = root;
        this.temporaryDirectory = root.resolve(TEMPORARY_DIRECTORY);
        this.minFreeBytes = minFreeBytes;
        this.clock = clock;
        this.maxChildren = maxChildren;
    }

    @Override
    public void put(String name, byte[] content) throws IOException {
        Path file = resolve(name);
        if (content.length > MAX_OBJECT_BYTES) {
            throw new IllegalArgumentException(
                    name + " is too large: " + content.length + " bytes");
        }
        try {
            createDirectories(temporaryDirectory);
            deleteAbandonedFiles();
            requireFreeSpace(content.length);
            // Only the owner can access a temporary file.
            Path temporary = Files.createTempFile(temporaryDirectory, "put-", "");
            try {
                write(temporary, content);
                rename(temporary, file);
            } finally {
                Files.deleteIfExists(temporary);
            }
            // Another writer may have created any of these directories, and not synced it yet.
            for (Path path = file; !path.equals(root); path = parent(path)) {
                FILES.syncDirectory(parent(path));
            }
        } catch (IOException e) {
            throw failure("write", file, e);
        }
    }

    private void requireFreeSpace(int bytes) throws IOException {
        File directory = root.toFile();
        long freeBytes = directory.getUsableSpace();
        // Some network file systems report no size at all.
        if (freeBytes - bytes >= minFreeBytes || directory.getTotalSpace() == 0) return;
        throw new IOException(
                "the file system has %d MiB free, and %d MiB must remain free; free some space, or lower --backup-setting=file.min-free-bytes"
                        .formatted(freeBytes >> 20, minFreeBytes >> 20));
    }

    private static void write(Path file, byte[] content) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            int offset = 0;
            while (offset < content.length) offset += channel.write(slice(content, offset));
            channel.force(true);
        }
    }

    /** Retries, because a concurrent {@link #delete} removes directories that are still empty. */
    private static void rename(Path temporary, Path file) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                createDirectories(parent(file));
                Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
                return;
            } catch (NoSuchFileException e) {
                if (attempt == MAX_RENAME_ATTEMPTS) throw e;
            }
        }
    }

    private static void createDirectories(Path directory) throws IOException {
        if (Files.isDirectory(directory)) return;
        createDirectories(parent(directory));
        try {
            FILES.createDirectory(directory);
        } catch (FileAlreadyExistsException e) {
            // Created concurrently. If it is not a directory, the next step fails.
            return;
        }
        FILES.syncDirectory(parent(directory));
    }

    private void deleteAbandonedFiles() throws IOException {
        Instant now = clock.instant();
        if (now.isBefore(nextCleanup)) return;
        nextCleanup = now.plus(ABANDONED_AFTER);
        for (Path file : children(temporaryDirectory)) {
            try {
                Instant modified = Files.getLastModifiedTime(file).toInstant();
                if (modified.isBefore(now.minus(ABANDONED_AFTER))) Files.delete(file);
            } catch (NoSuchFileException e) {
                // Renamed or deleted concurrently.
            }
        }
    }

    @Override
    public Optional<byte[]> get(String name) throws IOException {
        Path file = resolve(name);
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            long size = channel.size();
            if (size > MAX_OBJECT_BYTES) {
                throw new IOException("it is too large for a backup object: " + size + " bytes");
            }
            byte[] content = new byte[(int) size];
            int offset = 0;
            while (offset < content.length) {
                int count = channel.read(slice(content, offset));
                if (count < 0) throw new IOException("it was truncated while being read");
                offset += count;
            }
            return Optional.of(content);
        } catch (NoSuchFileException e) {
            return Optional.empty();
        } catch (IOException e) {
            throw failure("read", file, e);
        }
    }

    @Override
    public Listing list(String directory) throws IOException {
        Path path = directory.isEmpty() ? root : resolve(directory);
        List<Listing.Entry> objects = new ArrayList<>();
        List<String> directories = new ArrayList<>();
        try {
            for (Path child : children(path)) {
                String name = String.valueOf(child.getFileName());
                if (!ObjectNames.isSegment(name)) continue;
                try {
                    var attributes = Files.readAttributes(child, BasicFileAttributes.class);
                    if (attributes.isDirectory()) {
                        directories.add(name);
                    } else if (attributes.isRegularFile()) {
                        objects.add(new Listing.Entry(name, attributes.size()));
                    }
                } catch (NoSuchFileException e) {
                    // Deleted concurrently.
                }
            }
        } catch (IOException e) {
            throw failure("list", path, e);
        }
        return new Listing(objects, directories);
    }

    /** Returns the entries of a directory; none if it does not exist. */
    private List<Path> children(Path directory) throws IOException {
        List<Path> children = new ArrayList<>();
        try (DirectoryStream<Path> stream = Files.newDirectoryStream(directory)) {
            for (Path child : stream) {
                if (children.size() == maxChildren) {
                    throw new IOException(
                            "it has more than %d entries, which need too much memory to list; use a dedicated location for backups, or raise the memory limit"
                                    .formatted(maxChildren));
                }
                children.add(child);
            }
        } catch (NoSuchFileException e) {
            return List.of();
        } catch (DirectoryIteratorException e) {
            throw requireNonNull(e.getCause());
        }
        return children;
    }

    @Override
    public void delete(String name) throws IOException {
        Path file = resolve(name);
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            throw failure("delete", file, e);
        }
        Path directory = parent(file);
        // A directory that is not empty is not deleted. A symbolic link would be.
        while (!directory.equals(root)
                && Files.isDirectory(directory, LinkOption.NOFOLLOW_LINKS)
                && directory.toFile().delete()) {
            directory = parent(directory);
        }
    }

    @Override
    public void close() {}

    private Path resolve(String name) {
        return root.resolve(ObjectNames.requireValid(name));
    }

    private static Path parent(Path path) {
        return requireNonNull(path.getParent());
    }

    private static ByteBuffer slice(byte[] content, int offset) {
        return ByteBuffer.wrap(
                content, offset, Math.min(MAX_TRANSFER_BYTES, content.length - offset));
    }

    /** Returns an exception that names the operation, the path and the cause. */
    static IOException failure(String operation, Path path, IOException e) {
        String reason = requireNonNullElse(e.getMessage(), e.toString());
        if (e instanceof FileSystemException cause) {
            reason = describe(cause);
            // The file that failed may be a parent directory or a temporary file.
            String file = cause.getFile();
            if (file != null && !file.equals(path.toString())) reason = file + ": " + reason;
        }
        return new IOException("cannot " + operation + " " + path + ": " + reason, e);
    }

    /** For the most common errors, the JDK states the cause only by the type of the exception. */
    private static String describe(FileSystemException e) {
        return switch (e) {
            case AccessDeniedException _ ->
                    "permission denied; check the owner and the mode of it and its parent directories";
            case NotDirectoryException _ -> "not a directory; check the backup URL and the mount";
            case NoSuchFileException _ -> "no such file or directory; check the mount";
            case FileAlreadyExistsException _ -> "file exists";
            case DirectoryNotEmptyException _ -> "directory not empty";
            default -> requireNonNullElse(e.getReason(), e.getClass().getSimpleName());
        };
    }
}
