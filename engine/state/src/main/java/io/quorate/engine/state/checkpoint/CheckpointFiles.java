package io.quorate.engine.state.checkpoint;

import io.quorate.spi.storage.BackupDecorator;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * Stores each checkpoint in a file {@code ID.checkpoint}. A block is stored as its length, its
 * CRC-32C and its content, which a storage decorator may have encrypted.
 */
public final class CheckpointFiles implements CheckpointStore {
    private static final String SUFFIX = ".checkpoint";
    private static final Pattern NAME = Pattern.compile("[1-9][0-9]{0,17}" + Pattern.quote(SUFFIX));
    private static final int HEADER_BYTES = 2 * Integer.BYTES;

    /** One long fsync would delay those of the Raft log. */
    private static final int BLOCKS_PER_SYNC = 16;

    /** A checkpoint is abandoned before it takes the space that the Raft log needs. */
    private static final long MIN_FREE_BYTES = 256 << 20;

    private final FileIo io;
    private final Path directory;
    private final Optional<BackupDecorator> decorator;

    // Guarded by this.
    private long lastId;

    /** Creates a store in a directory, which is created with the first checkpoint. */
    public CheckpointFiles(FileIo io, Path directory, Optional<BackupDecorator> decorator) {
        this.io = io;
        this.directory = directory;
        this.decorator = decorator;
    }

    @Override
    public synchronized Writer create() throws IOException {
        if (!io.exists(directory)) {
            io.createDirectory(directory);
            io.syncDirectory(directory.toAbsolutePath().resolve("..").normalize());
        }
        lastId = list().stream().reduce(lastId, Math::max) + 1;
        return new BlockFile(lastId, FileIo.Mode.CREATE_NEW);
    }

    @Override
    public Reader open(long id) throws IOException {
        return new BlockFile(id, FileIo.Mode.READ);
    }

    @Override
    public List<Long> list() throws IOException {
        try {
            return io.list(directory).stream()
                    .map(file -> String.valueOf(file.getFileName()))
                    .filter(NAME.asMatchPredicate())
                    .map(name -> Long.parseLong(name.replace(SUFFIX, "")))
                    .toList();
        } catch (NoSuchFileException noDirectory) {
            return List.of();
        }
    }

    @Override
    public void delete(long id) throws IOException {
        if (io.exists(path(id))) io.delete(path(id));
    }

    private Path path(long id) {
        return directory.resolve(id + SUFFIX);
    }

    private static int checksum(byte[] bytes) {
        var crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }

    private final class BlockFile implements Reader, Writer {
        private final long id;
        private final FileIo.Channel channel;
        private long position;
        private long blockNumber;

        BlockFile(long id, FileIo.Mode mode) throws IOException {
            this.id = id;
            this.channel = io.open(path(id), mode);
        }

        @Override
        public long id() {
            return id;
        }

        @Override
        public void write(byte[] block) throws IOException {
            if (blockNumber % BLOCKS_PER_SYNC == 0) {
                if (blockNumber > 0) channel.sync(false);
                if (io.usableBytes(directory) < MIN_FREE_BYTES) {
                    throw new IOException(
                            "less than %d MiB is free in %s"
                                    .formatted(MIN_FREE_BYTES >> 20, directory));
                }
            }
            String name = nextBlockName();
            byte[] stored = decorator.map(present -> present.encode(name, block)).orElse(block);
            var header =
                    ByteBuffer.allocate(HEADER_BYTES)
                            .putInt(stored.length)
                            .putInt(checksum(stored));
            channel.write(header.flip(), position);
            channel.write(ByteBuffer.wrap(stored), position + HEADER_BYTES);
            position += HEADER_BYTES + stored.length;
        }

        @Override
        public void sync() throws IOException {
            channel.sync(true);
            io.syncDirectory(directory);
        }

        @Override
        public byte @Nullable [] read() throws IOException {
            long start = position;
            if (start == channel.size()) return null;
            ByteBuffer header = ByteBuffer.wrap(readBytes(HEADER_BYTES));
            int length = header.getInt();
            boolean isValid =
                    length > 0 && length <= MAX_BLOCK_BYTES + BackupDecorator.MAX_OVERHEAD_BYTES;
            byte[] stored = readBytes(isValid ? length : 0);
            if (!isValid || checksum(stored) != header.getInt()) {
                throw new IOException("%s is corrupt at offset %d".formatted(path(id), start));
            }
            String name = nextBlockName();
            try {
                return decorator.map(present -> present.decode(name, stored)).orElse(stored);
            } catch (StorageException e) {
                throw new IOException("cannot decode " + path(id), e);
            }
        }

        private byte[] readBytes(int length) throws IOException {
            ByteBuffer buffer = ByteBuffer.allocate(length);
            while (buffer.hasRemaining()) {
                int count = channel.read(buffer, position);
                if (count < 0) throw new EOFException(path(id) + " is truncated");
                position += count;
            }
            return buffer.array();
        }

        private String nextBlockName() {
            return "index-checkpoint/" + id + "/" + blockNumber++;
        }

        @Override
        public void close() throws IOException {
            channel.close();
        }
    }
}
