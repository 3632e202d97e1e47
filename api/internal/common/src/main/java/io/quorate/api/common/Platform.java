package io.quorate.api.common;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;

/**
 * The file operations that differ between POSIX systems and Windows. Thread-safe.
 *
 * <p>Other code does not ask which system it runs on. It obeys Windows' rules everywhere: it does
 * not replace an open file, rename onto a directory, or rename or delete a directory that holds an
 * open file. Storage plugins cannot read this module; their counterpart is {@code NioFileIo}.
 */
public final class Platform {
    private static final boolean IS_POSIX =
            FileSystems.getDefault().supportedFileAttributeViews().contains("posix");

    private Platform() {}

    /**
     * Returns whether the entries of a directory can be synced. If not, a power failure can undo
     * the creation or the renaming of a file.
     */
    public static boolean canSyncDirectories() {
        return IS_POSIX;
    }

    /** Returns whether this process is root on Linux. */
    public static boolean isRootOnLinux() {
        if (!IS_POSIX) return false;
        try {
            // The real user ID is followed by the effective one.
            return Files.readAllLines(Path.of("/proc/self/status"), StandardCharsets.ISO_8859_1)
                    .stream()
                    .anyMatch(
                            line -> line.startsWith("Uid:") && line.split("\t", -1)[2].equals("0"));
        } catch (IOException e) {
            return false;
        }
    }

    /** Returns the attributes that create a file with mode 600, which data files have in etcd. */
    public static FileAttribute<?>[] ownerOnlyFile() {
        return mode("rw-------");
    }

    /** Returns the attributes that create a directory with mode 700. */
    public static FileAttribute<?>[] ownerOnlyDirectory() {
        return mode("rwx------");
    }

    /**
     * Returns the attributes that create a file with a mode. They are empty on Windows, where a new
     * file inherits the access control list of its directory.
     *
     * @param permissions nine characters, such as {@code rw-r--r--}
     */
    public static FileAttribute<?>[] mode(String permissions) {
        if (!IS_POSIX) return new FileAttribute<?>[0];
        return new FileAttribute<?>[] {
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions))
        };
    }

    /** Returns the mode of a file, such as {@code rw-r--r--}. It is empty on Windows. */
    public static Optional<String> modeOf(Path path) throws IOException {
        if (!IS_POSIX) return Optional.empty();
        return Optional.of(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)));
    }

    /** Returns a value that is equal for existing paths on the same file system. */
    public static Object device(Path path) throws IOException {
        // On Linux, getFileStore fails if the table of mounts lacks the path, as in a chroot.
        return IS_POSIX ? Files.getAttribute(path, "unix:dev") : Files.getFileStore(path);
    }

    /** Returns whether a file is known to have several hard links. Windows does not tell. */
    public static boolean hasSeveralLinks(Path file) throws IOException {
        return IS_POSIX && (int) Files.getAttribute(file, "unix:nlink") > 1;
    }

    /** Calls fsync on a regular file. */
    static void syncFile(Path file) throws IOException {
        // On Windows, the JDK silently skips the sync of a read-only channel. Elsewhere, the file
        // need not be writable.
        sync(file, IS_POSIX ? StandardOpenOption.READ : StandardOpenOption.WRITE);
    }

    /** Calls fsync on a directory. Does nothing on Windows, where Java cannot open one. */
    static void syncDirectory(Path directory) throws IOException {
        if (IS_POSIX) sync(directory, StandardOpenOption.READ);
    }

    private static void sync(Path path, StandardOpenOption access) throws IOException {
        try (FileChannel channel = FileChannel.open(path, access)) {
            channel.force(true);
        }
    }
}
