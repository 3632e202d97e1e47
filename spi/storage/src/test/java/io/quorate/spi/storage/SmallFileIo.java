package io.quorate.spi.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;

/**
 * The operations that {@link SmallFiles} uses, on the real file system and without syncs. The
 * complete implementation is in {@code spi/toolkit}, which depends on this module.
 */
final class SmallFileIo implements FileIo {
    @Override
    public Channel open(Path path, Mode mode) throws IOException {
        return new UnsyncedChannel(
                mode == Mode.CREATE_NEW
                        ? FileChannel.open(
                                path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)
                        : FileChannel.open(path));
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    }

    @Override
    public void delete(Path path) throws IOException {
        Files.delete(path);
    }

    @Override
    public boolean exists(Path path) {
        return Files.exists(path);
    }

    @Override
    public void syncDirectory(Path directory) {}

    @Override
    public void createDirectory(Path path) {
        throw new UnsupportedOperationException();
    }

    @Override
    public List<Path> list(Path directory) {
        throw new UnsupportedOperationException();
    }

    @Override
    public AutoCloseable lock(Path path) {
        throw new UnsupportedOperationException();
    }

    private record UnsyncedChannel(FileChannel file) implements Channel {
        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            return file.read(target, position);
        }

        @Override
        public void write(ByteBuffer source, long position) throws IOException {
            while (source.hasRemaining()) position += file.write(source, position);
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public void close() throws IOException {
            file.close();
        }

        @Override
        public void sync(boolean metadata) {}

        @Override
        public void preallocate(long bytes) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void truncate(long size) {
            throw new UnsupportedOperationException();
        }
    }
}
