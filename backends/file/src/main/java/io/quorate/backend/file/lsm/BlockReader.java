package io.quorate.backend.file.lsm;

import static io.quorate.backend.file.lsm.DataBlock.PREFIX_BYTES;
import static io.quorate.backend.file.lsm.DataBlock.SUFFIX_BYTES;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * Reads the blocks of one SSTable file and verifies their checksums. Thread-safe.
 *
 * <p>Overflow blocks are not cached on the heap. Reading one from the operating system's page cache
 * costs little compared with sending its value, whereas a list of large values would evict the data
 * blocks, each of which serves about a hundred such values.
 */
final class BlockReader implements DataBlock.OverflowReader {
    /** Bounds the buffer of an iterator. A merge has one iterator for each table. */
    private static final int MAX_READ_AHEAD_BYTES = 64 << 10;

    private static final byte[] EMPTY = {};

    private final FileIo.Channel channel;
    private final Path path;
    private final long tableId;
    private final long fileBytes;

    BlockReader(FileIo.Channel channel, Path path, long tableId, long fileBytes) {
        this.channel = channel;
        this.path = path;
        this.tableId = tableId;
        this.fileBytes = fileBytes;
    }

    /** Returns a verified data block or overflow block, including its checksum. */
    byte[] readBlock(long offset, int length) {
        return readBlock(offset, length, EMPTY);
    }

    /** Like {@link #readBlock(long, int)}, but fills the start of a buffer if the block fits. */
    byte[] readBlock(long offset, int length, byte[] buffer) {
        checkReference(offset, length);
        byte[] block = length <= buffer.length ? buffer : new byte[length];
        fill(block, 0, length, offset);
        verify(block, 0, length, offset);
        return block;
    }

    /** Returns bytes whose checksum the caller must verify. */
    byte[] readUnverified(long offset, int length) throws IOException {
        checkReference(offset, length);
        byte[] bytes = new byte[length];
        readFully(bytes, 0, length, offset);
        return bytes;
    }

    @Override
    public void read(long offset, int length, int start, byte[] value, int valueLength) {
        if (start != 0 || length - Integer.BYTES != remainderBytes(valueLength)) {
            copyValue(readBlock(offset, length), start, value, valueLength);
            return;
        }
        // The block holds only this value, so it is read in place. The checksum lands where the
        // caller puts the suffix.
        checkReference(offset, length);
        fill(value, PREFIX_BYTES, length, offset);
        verify(value, PREFIX_BYTES, length, offset);
    }

    /** Returns a reader of overflow blocks for one iterator. */
    ReadAhead readAhead() {
        return new ReadAhead();
    }

    private static int remainderBytes(int valueLength) {
        return valueLength - PREFIX_BYTES - SUFFIX_BYTES;
    }

    private static void copyValue(byte[] source, int start, byte[] value, int valueLength) {
        System.arraycopy(source, start, value, PREFIX_BYTES, remainderBytes(valueLength));
    }

    private void checkReference(long offset, int length) {
        if (offset < 0 || length < Integer.BYTES || offset > fileBytes - length) {
            throw SsTable.corruptionError(
                    path, "has an invalid reference to " + length + " bytes at offset " + offset);
        }
    }

    private void verify(byte[] bytes, int start, int length, long offset) {
        if (!DataBlock.hasValidChecksum(bytes, start, length, tableId, offset)) {
            throw SsTable.corruptionError(path, "has a checksum mismatch at offset " + offset);
        }
    }

    /** Like {@link #readFully}, but reports an I/O error as a {@link StorageException}. */
    private void fill(byte[] target, int start, int length, long offset) {
        try {
            readFully(target, start, length, offset);
        } catch (IOException e) {
            throw StorageException.of("cannot read " + path, e);
        }
    }

    private void readFully(byte[] target, int start, int length, long offset) throws IOException {
        ByteBuffer buffer = ByteBuffer.wrap(target, start, length);
        while (buffer.hasRemaining()) {
            long position = offset + buffer.position() - start;
            if (channel.read(buffer, position) < 0) {
                throw SsTable.corruptionError(path, "is truncated at offset " + position);
            }
        }
    }

    /**
     * Reads overflow blocks through a buffer whose size doubles while they are requested in file
     * order. Each block is verified when it is first used. Not thread-safe.
     */
    final class ReadAhead implements DataBlock.OverflowReader {
        private byte[] buffer = EMPTY;
        private long bufferOffset;
        private int bufferedBytes;

        // The buffered block that was verified last, which adjacent values may share.
        private long verifiedOffset;
        private int verifiedLength;

        @Override
        public void read(long offset, int length, int start, byte[] value, int valueLength) {
            if (length > MAX_READ_AHEAD_BYTES / 2) {
                BlockReader.this.read(offset, length, start, value, valueLength);
                return;
            }
            checkReference(offset, length);
            if (offset < bufferOffset || offset + length > bufferOffset + bufferedBytes) {
                refill(offset, length);
            }
            int blockStart = (int) (offset - bufferOffset);
            if (offset != verifiedOffset || length != verifiedLength) {
                verify(buffer, blockStart, length, offset);
                verifiedOffset = offset;
                verifiedLength = length;
            }
            copyValue(buffer, blockStart + start, value, valueLength);
        }

        private void refill(long offset, int length) {
            boolean sequential = offset >= bufferOffset && offset <= bufferOffset + bufferedBytes;
            int wantedBytes = sequential ? Math.min(2 * bufferedBytes, MAX_READ_AHEAD_BYTES) : 0;
            int count = Math.clamp(fileBytes - offset, length, Math.max(length, wantedBytes));
            bufferedBytes = 0;
            verifiedLength = 0;
            if (buffer.length < count) buffer = new byte[count];
            fill(buffer, 0, count, offset);
            bufferOffset = offset;
            bufferedBytes = count;
        }

        /** Frees the buffer. */
        void release() {
            buffer = EMPTY;
            bufferedBytes = 0;
        }
    }
}
