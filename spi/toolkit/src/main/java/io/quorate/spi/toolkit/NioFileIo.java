package io.quorate.spi.toolkit;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.IoThread;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.NonWritableChannelException;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/**
 * The {@link FileIo} for the real file system, based on {@link FileChannel}. Thread-safe. As in
 * etcd, new files have mode 600, and new directories mode 700.
 *
 * <p>A {@code FileChannel} closes itself when a thread that uses it is interrupted. Reads may come
 * from any thread, so an interrupted read reopens the file, retries and restores the interrupt
 * status. An interrupted write or sync fails instead, because its outcome is unknown; backends
 * therefore write on dedicated threads (see {@link IoThread}).
 *
 * <p>{@link Channel#reserve} uses {@code fallocate} on Linux if this module has native access, and
 * otherwise writes zeros.
 *
 * <p>This class hides the differences between operating systems from storage plugins. On Windows,
 * new files inherit the access control list of their directory, and {@link #syncDirectory} does
 * nothing. A power failure can therefore lose data there.
 */
public final class NioFileIo implements FileIo {
    /**
     * Size of each write during preallocation. It is small because Linux may size page cache folios
     * to match the writes, and every later fsync processes whole folios.
     */
    private static final int ZERO_WRITE_BYTES = 32 << 10;

    private static final int ZERO_SYNC_INTERVAL_BYTES = 1 << 20;

    /**
     * The limit on one read or write of a heap buffer. The JDK copies it through a direct buffer of
     * the same size, which it then caches for the lifetime of the thread.
     */
    private static final int MAX_HEAP_TRANSFER_BYTES = 256 << 10;

    /** False on Windows, where files have no modes and Java cannot open a directory. */
    private static final boolean IS_POSIX =
            FileSystems.getDefault().supportedFileAttributeViews().contains("posix");

    private static final FileAttribute<?>[] FILE_MODE = mode("rw-------");
    private static final FileAttribute<?>[] DIRECTORY_MODE = mode("rwx------");

    private static FileAttribute<?>[] mode(String permissions) {
        if (!IS_POSIX) return new FileAttribute<?>[0];
        return new FileAttribute<?>[] {
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions))
        };
    }

    @Override
    public Channel open(Path path, Mode mode) throws IOException {
        try {
            return new NioChannel(path, mode);
        } catch (IOException e) {
            throw translateDiskFull(e);
        }
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        try {
            Files.move(
                    from, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        } catch (IOException e) {
            throw translateDiskFull(e);
        }
    }

    @Override
    public void delete(Path path) throws IOException {
        Files.delete(path);
    }

    @Override
    public void createDirectory(Path path) throws IOException {
        try {
            Files.createDirectory(path, DIRECTORY_MODE);
        } catch (IOException e) {
            throw translateDiskFull(e);
        }
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        if (!IS_POSIX) return;
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    @Override
    public List<Path> list(Path directory) throws IOException {
        List<Path> paths = new ArrayList<>();
        try (DirectoryStream<Path> stream = Files.newDirectoryStream(directory)) {
            stream.forEach(paths::add);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
        Collections.sort(paths);
        return paths;
    }

    @Override
    public boolean exists(Path path) throws IOException {
        // Files.exists would turn an I/O error into a missing file, which is corruption.
        try {
            Files.readAttributes(path, BasicFileAttributes.class);
            return true;
        } catch (NoSuchFileException e) {
            return false;
        }
    }

    @Override
    public long usableBytes(Path directory) {
        return usableSpace(directory);
    }

    /**
     * Returns the free space, or {@link Long#MAX_VALUE} if the file system reports no size; a full
     * disk then surfaces as a failed write.
     */
    private static long usableSpace(Path path) {
        File file = path.toFile();
        long freeBytes = file.getUsableSpace();
        return freeBytes > 0 || file.getTotalSpace() > 0 ? freeBytes : Long.MAX_VALUE;
    }

    /**
     * Acquires an operating system lock on the file, creating the file if necessary. The file must
     * not be a symbolic link, through which another user could make root create any file.
     *
     * <p>Closing any descriptor of a file releases the process's POSIX lock on it, so a second
     * caller in this JVM must not even open the file. It is stopped by a shared lock on one byte of
     * the directory, which the JDK grants only once, across all class loaders.
     */
    @Override
    public AutoCloseable lock(Path path) throws IOException {
        // On Windows, a lock belongs to its handle.
        if (!IS_POSIX) return lockFile(path);
        FileChannel directory = FileChannel.open(path.toAbsolutePath().resolveSibling("."));
        try {
            claim(directory, path);
            FileChannel file = lockFile(path);
            return () -> {
                try (directory) {
                    file.close();
                }
            };
        } catch (IOException | RuntimeException e) {
            directory.close();
            throw e;
        }
    }

    private static void claim(FileChannel directory, Path file) {
        long position = String.valueOf(file.getFileName()).hashCode() >>> 1;
        try {
            var _ = directory.tryLock(position, 1, /* shared= */ true);
        } catch (OverlappingFileLockException e) {
            throw alreadyLocked(file, "another open store in this process");
        } catch (IOException e) {
            // This file system cannot lock directories. The lock on the file still applies.
        }
    }

    private static FileChannel lockFile(Path path) throws IOException {
        FileChannel channel =
                FileChannel.open(
                        path,
                        Set.of(
                                StandardOpenOption.CREATE,
                                // Opening a FIFO only for writing would block.
                                StandardOpenOption.READ,
                                StandardOpenOption.WRITE,
                                LinkOption.NOFOLLOW_LINKS),
                        FILE_MODE);
        boolean acquired = false;
        try {
            FileLock lock = channel.tryLock();
            acquired = lock != null;
        } catch (OverlappingFileLockException e) {
            throw alreadyLocked(path, "another open store in this process");
        } finally {
            if (!acquired) channel.close();
        }
        if (!acquired) throw alreadyLocked(path, "another process");
        return channel;
    }

    private static StorageException.LockedException alreadyLocked(Path path, String holder) {
        return new StorageException.LockedException(
                path.getParent()
                        + " is in use by "
                        + holder
                        + ", which holds the lock on "
                        + path.getFileName()
                        + "; stop it, or give this server another data directory");
    }

    /**
     * Converts a disk-full error to {@link DiskFullException}. Java has no exception type for it,
     * so the message of the errno has to be matched.
     */
    private static IOException translateDiskFull(IOException e) {
        String message = String.valueOf(e.getMessage());
        String lowerCase = message.toLowerCase(Locale.ROOT);
        boolean isDiskFull =
                lowerCase.contains("no space left")
                        || lowerCase.contains("quota exceeded")
                        || lowerCase.contains("not enough space")
                        || localizedNoSpaceMessage().filter(message::endsWith).isPresent();
        return isDiskFull ? new DiskFullException(message, e) : e;
    }

    /**
     * Returns the message of {@code ENOSPC} in the locale of the process, which the C library
     * translates. Every write to {@code /dev/full} fails with it.
     */
    private static Optional<String> localizedNoSpaceMessage() {
        try (var full = FileChannel.open(Path.of("/dev/full"), StandardOpenOption.WRITE)) {
            full.write(ByteBuffer.allocate(1));
            return Optional.empty();
        } catch (FileSystemException noSuchDevice) {
            return Optional.empty();
        } catch (IOException e) {
            return Optional.ofNullable(e.getMessage());
        }
    }

    /**
     * Uses separate channels for reading and writing, because interrupting a reader closes the
     * channel that it reads from.
     */
    private static final class NioChannel implements Channel {
        private final Path path;
        // Null if the file is read-only.
        private final @Nullable FileChannel writeChannel;
        // Opened lazily, and reopened after a reader was interrupted. Writes to the field are
        // guarded by this.
        private volatile @Nullable FileChannel readChannel;
        private boolean closed;

        NioChannel(Path path, Mode mode) throws IOException {
            this.path = path;
            switch (mode) {
                case READ -> {
                    writeChannel = null;
                    readChannel = FileChannel.open(path, StandardOpenOption.READ);
                }
                case READ_WRITE -> writeChannel = FileChannel.open(path, StandardOpenOption.WRITE);
                case CREATE_NEW ->
                        writeChannel =
                                FileChannel.open(
                                        path,
                                        Set.of(
                                                StandardOpenOption.WRITE,
                                                StandardOpenOption.CREATE_NEW),
                                        FILE_MODE);
                default -> throw new AssertionError(mode);
            }
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            int limit = limitTransfer(target);
            try {
                return (int) withReadChannel(channel -> channel.read(target, position));
            } finally {
                target.limit(limit);
            }
        }

        /** Lowers the limit of a large heap buffer, and returns the limit to restore. */
        private static int limitTransfer(ByteBuffer buffer) {
            int limit = buffer.limit();
            if (!buffer.isDirect() && buffer.remaining() > MAX_HEAP_TRANSFER_BYTES) {
                buffer.limit(buffer.position() + MAX_HEAP_TRANSFER_BYTES);
            }
            return limit;
        }

        private long withReadChannel(ReadOperation operation) throws IOException {
            boolean interrupted = Thread.interrupted();
            try {
                while (true) {
                    FileChannel current = readChannel;
                    try {
                        if (current != null) return operation.apply(current);
                    } catch (ClosedByInterruptException e) {
                        interrupted |= Thread.interrupted();
                    } catch (ClosedChannelException e) {
                        // Another reader was interrupted, which closed the shared channel.
                    }
                    reopenReadChannel(current);
                }
            } finally {
                if (interrupted) Thread.currentThread().interrupt();
            }
        }

        private interface ReadOperation {
            long apply(FileChannel channel) throws IOException;
        }

        private synchronized void reopenReadChannel(@Nullable FileChannel closedChannel)
                throws IOException {
            if (closed) throw new ClosedChannelException();
            if (readChannel == closedChannel) {
                readChannel = FileChannel.open(path, StandardOpenOption.READ);
            }
        }

        private FileChannel requireWriteChannel() throws IOException {
            if (writeChannel == null) throw new NonWritableChannelException();
            return writeChannel;
        }

        @Override
        public void write(ByteBuffer source, long position) throws IOException {
            try {
                while (source.hasRemaining()) {
                    int limit = limitTransfer(source);
                    try {
                        position += requireWriteChannel().write(source, position);
                    } finally {
                        source.limit(limit);
                    }
                }
            } catch (IOException e) {
                throw translateDiskFull(e);
            }
        }

        @Override
        public void sync(boolean metadata) throws IOException {
            requireWriteChannel().force(metadata);
        }

        /**
         * Fails early if there is not enough free space, instead of filling the disk and making
         * smaller writes fail.
         */
        private void requireSpace(long bytes) throws DiskFullException {
            long freeBytes = usableSpace(path);
            if (freeBytes >= bytes) return;
            throw new DiskFullException(
                    path + " needs " + bytes + " bytes, but only " + freeBytes + " are free", null);
        }

        @Override
        public void preallocate(long bytes) throws IOException {
            requireSpace(bytes - size());
            ByteBuffer zeros = ByteBuffer.allocateDirect(ZERO_WRITE_BYTES);
            for (long offset = size(); offset < bytes; ) {
                long end = Math.min(offset + ZERO_SYNC_INTERVAL_BYTES, bytes);
                for (; offset < end; offset += zeros.position()) {
                    write(
                            zeros.clear().limit((int) Math.min(ZERO_WRITE_BYTES, end - offset)),
                            offset);
                }
                // Sync incrementally: a single large fsync would delay the fsyncs of other files.
                sync(false);
            }
        }

        @Override
        public void reserve(long bytes) throws IOException {
            requireSpace(bytes - requireWriteChannel().size());
            Fallocate.tryExtend(path, bytes);
            // Writes what is still missing, and so reports the cause of a failure.
            preallocate(bytes);
        }

        @Override
        public long size() throws IOException {
            return writeChannel == null ? withReadChannel(FileChannel::size) : writeChannel.size();
        }

        @Override
        public void truncate(long size) throws IOException {
            requireWriteChannel().truncate(size);
        }

        @Override
        public synchronized void close() throws IOException {
            closed = true;
            try {
                if (writeChannel != null) writeChannel.close();
            } finally {
                if (readChannel != null) readChannel.close();
            }
        }
    }
}
