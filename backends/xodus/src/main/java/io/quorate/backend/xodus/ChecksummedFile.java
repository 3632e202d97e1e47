package io.quorate.backend.xodus;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.zip.CRC32C;

/**
 * A Xodus log file with a checksum for each page. While the file grows, the checksums are kept on
 * the heap. Once it is full, they are written after the last page and read from there through a
 * {@link ChecksumCache}, so that memory usage does not grow with the data. Bytes on disk beyond
 * {@link #length()} are stale. A file of the Raft log ends with a trailer for {@link Checkpoint
 * checkpoints}, and is sparse until it is full.
 *
 * <p>Appends go to a heap buffer, which {@link #flush} writes to disk, so an append cannot fail.
 * This is necessary because Xodus 2.0.1 cannot recover from a write that fails on a full disk.
 *
 * <p>Appends are serialized by Xodus's commit lock, and flushes by the caller. Any thread may read.
 */
final class ChecksummedFile {
    /** A write buffer up to this size is reused while the file grows. */
    private static final int MAX_RETAINED_BUFFER_BYTES = 256 << 10;

    private static final int BLOCK_BYTES = 4 << 10;
    private static final int MAX_READ_BYTES = 64 << 10;

    /** One step of the preallocation. */
    private static final ByteBuffer ZEROS = ByteBuffer.allocate(256 << 10);

    /** For larger commits, writing each block twice costs more than allocating it. */
    static final int MAX_PREALLOCATED_COMMIT_BYTES = 16 << 10;

    private static final AtomicLong NEXT_ID = new AtomicLong();

    private final long id = NEXT_ID.getAndIncrement();
    private final FileIo io;
    private final Path path;
    private final long fileBytes;
    private final int pageBytes;

    // Null until the first flush creates the file.
    private volatile FileIo.@Nullable Channel channel;

    /** Updated before {@link #length}. Null once the checksums are on disk. */
    private volatile int @Nullable [] pageCrcs;

    private volatile long length;

    // Guarded by this.
    private CRC32C lastPageCrc = new CRC32C(); // of the last, incomplete page
    private byte[] writeBuffer = new byte[0]; // holds the bytes in [flushedBytes, length)
    private long flushedBytes;

    private boolean sealed; // whether the checksums are on disk; confined to the flushing thread

    private long allocatedBytes; // confined to the flushing thread
    private boolean truncated; // set only while opening the file

    private ChecksummedFile(FileIo io, Path path, long fileBytes, int pageBytes) {
        this.io = io;
        this.path = path;
        this.fileBytes = fileBytes;
        this.pageBytes = pageBytes;
    }

    /** Returns a new, empty file. It is created on disk by the first flush. */
    static ChecksummedFile create(FileIo io, Path path, long fileBytes, int pageBytes) {
        ChecksummedFile file = new ChecksummedFile(io, path, fileBytes, pageBytes);
        file.pageCrcs = new int[(int) (fileBytes / pageBytes)];
        return file;
    }

    /** Opens a file that was full at the last checkpoint. */
    static ChecksummedFile openFull(FileIo io, Path path, long fileBytes, int pageBytes)
            throws IOException {
        ChecksummedFile file = new ChecksummedFile(io, path, fileBytes, pageBytes);
        file.channel = io.open(path, FileIo.Mode.READ_WRITE);
        file.length = fileBytes;
        file.flushedBytes = fileBytes;
        file.sealed = true;
        file.truncated = file.channel.size() < sealedFileBytes(fileBytes, pageBytes);
        return file;
    }

    /**
     * Opens the file in which the last checkpoint ends.
     *
     * @throws StorageException.CorruptionException if it does not match the checkpoint's checksum
     */
    static ChecksummedFile openTail(
            FileIo io, Path path, long fileBytes, int pageBytes, long length, int tailCrc)
            throws IOException {
        ChecksummedFile file = create(io, path, fileBytes, pageBytes);
        file.channel = io.open(path, FileIo.Mode.READ_WRITE);
        try {
            file.loadAndVerifyTail(length, tailCrc);
            return file;
        } catch (IOException | RuntimeException e) {
            file.close();
            throw e;
        }
    }

    private synchronized void loadAndVerifyTail(long newLength, int tailCrc) throws IOException {
        byte[] page = new byte[pageBytes];
        while (length < newLength) {
            int count = (int) Math.min(pageBytes, newLength - length);
            flushedBytes = length + count;
            readFully(page, 0, length, count);
            updateChecksums(page, 0, count);
        }
        if (tailCrc() != tailCrc) throw corruptionError("[0, " + newLength + ")");
        sealed = isFull();
        if (sealed && channel().size() < sealedFileBytes(fileBytes, pageBytes)) {
            throw corruptionError("its checksum table");
        }
    }

    /** Returns the size of a full file, including its checksum table. */
    private static long sealedFileBytes(long fileBytes, int pageBytes) {
        return fileBytes + 4 * (fileBytes / pageBytes) + 4;
    }

    /**
     * Returns whether a file that should be full was shorter when it was opened. A crash can leave
     * such a file only if it had become garbage before it was written completely.
     */
    boolean isTruncated() {
        return truncated;
    }

    long length() {
        return length;
    }

    boolean isFull() {
        return length == fileBytes;
    }

    synchronized void append(byte[] bytes, int offset, int count) {
        int bufferedBytes = (int) (length - flushedBytes);
        if (writeBuffer.length < bufferedBytes + count) {
            writeBuffer =
                    Arrays.copyOf(
                            writeBuffer, Math.max(bufferedBytes + count, writeBuffer.length * 2));
        }
        System.arraycopy(bytes, offset, writeBuffer, bufferedBytes, count);
        updateChecksums(bytes, offset, count);
    }

    private void updateChecksums(byte[] bytes, int offset, int count) {
        while (count > 0) {
            int pageOffset = (int) (length % pageBytes);
            int copyLength = Math.min(count, pageBytes - pageOffset);
            lastPageCrc.update(bytes, offset, copyLength);
            Objects.requireNonNull(pageCrcs)[(int) (length / pageBytes)] =
                    (int) lastPageCrc.getValue();
            if (pageOffset + copyLength == pageBytes) lastPageCrc = new CRC32C();
            length += copyLength;
            offset += copyLength;
            count -= copyLength;
        }
    }

    /** Returns the number of buffered bytes. */
    synchronized long unflushedBytes() {
        return length - flushedBytes;
    }

    /**
     * Writes the buffered bytes. If the file is full, also writes the checksum table and syncs. May
     * be retried after an exception.
     *
     * @return whether the file is full and completely written
     */
    boolean flush() throws IOException {
        if (channel == null) channel = createFile();
        byte[] bytes;
        int count;
        long fileOffset;
        synchronized (this) {
            fileOffset = flushedBytes;
            count = (int) (length - flushedBytes);
            bytes = writeBuffer;
        }
        // Concurrent appends go after count, or into a new array.
        if (count > 0) channel.write(ByteBuffer.wrap(bytes, 0, count), fileOffset);
        synchronized (this) {
            flushedBytes += count;
            int remaining = (int) (length - flushedBytes);
            if (remaining > 0 || isFull() || writeBuffer.length > MAX_RETAINED_BUFFER_BYTES) {
                writeBuffer = Arrays.copyOfRange(writeBuffer, count, count + remaining);
            }
            if (remaining > 0 || !isFull()) return false;
        }
        if (!sealed) {
            writeChecksumTable();
            channel.sync(false);
            sealed = true;
            pageCrcs = null;
        }
        return true;
    }

    private FileIo.Channel createFile() throws IOException {
        // An existing file was written after the last checkpoint, before a crash or a full disk.
        if (io.exists(path)) io.delete(path);
        FileIo.Channel newChannel = io.open(path, FileIo.Mode.CREATE_NEW);
        try {
            io.syncDirectory(Objects.requireNonNull(path.getParent()));
            return newChannel;
        } catch (IOException e) {
            newChannel.close();
            throw e;
        }
    }

    private void writeChecksumTable() throws IOException {
        ByteBuffer table = ByteBuffer.allocate(4 * pageCount() + 4);
        for (int crc : loadPageCrcs()) table.putInt(crc);
        table.putInt(crcOf(table.array(), 4 * pageCount()));
        channel().write(table.rewind(), fileBytes);
    }

    /** Returns the trailer of a file, which is in the first block after the checksum table. */
    static Checkpoint.Area trailer(
            FileIo.Channel channel, Path path, long fileBytes, int pageBytes) {
        long offset =
                Math.ceilDiv(sealedFileBytes(fileBytes, pageBytes), BLOCK_BYTES) * BLOCK_BYTES;
        return new Checkpoint.Area(channel, path, offset);
    }

    Checkpoint.Area trailer() {
        return trailer(channel(), path, fileBytes, pageBytes);
    }

    /**
     * Writes zeros ahead of the data if the next commit may need them, so that most syncs allocate
     * no blocks and need not commit the file system's journal. Must be serialized with flushes.
     */
    void preallocate() throws IOException {
        long end;
        synchronized (this) {
            end = flushedBytes;
        }
        long start = Math.max(end, allocatedBytes);
        if (start == fileBytes || start - end > MAX_PREALLOCATED_COMMIT_BYTES) return;
        int count = (int) Math.min(ZEROS.capacity(), fileBytes - start);
        try {
            channel().write(ZEROS.slice(0, count), start);
            allocatedBytes = start + count;
        } catch (FileIo.DiskFullException e) {
            // The data may still fit.
        }
    }

    void sync() throws IOException {
        channel().sync(false);
    }

    private FileIo.Channel channel() {
        return Objects.requireNonNull(channel, "the file has not been created");
    }

    /** Returns the checksum of all page checksums up to the current length. */
    synchronized int tailCrc() throws IOException {
        int[] crcs = loadPageCrcs();
        ByteBuffer table = ByteBuffer.allocate(4 * pageCount());
        table.asIntBuffer().put(crcs, 0, pageCount());
        return crcOf(table.array(), table.capacity());
    }

    private int pageCount() {
        return (int) ((length + pageBytes - 1) / pageBytes);
    }

    /**
     * Reads up to {@code count} bytes at {@code position}, and verifies the checksum of every page
     * involved.
     *
     * @return the number of bytes read
     */
    int read(byte[] output, long position, int offset, int count, ChecksumCache checksums)
            throws IOException {
        int bytesToRead = (int) Math.min(count, length - position);
        int bytesCopied = 0;
        while (bytesCopied < bytesToRead) {
            long fileOffset = position + bytesCopied;
            int pageOffset = (int) (fileOffset % pageBytes);
            long start = fileOffset - pageOffset;
            int wantedBytes =
                    Math.ceilDiv(pageOffset + bytesToRead - bytesCopied, pageBytes) * pageBytes;
            long completeBytes = (length - start) / pageBytes * pageBytes;
            int spanBytes =
                    Math.clamp(Math.min(wantedBytes, completeBytes), pageBytes, MAX_READ_BYTES);
            int copyLength = Math.min(bytesToRead - bytesCopied, spanBytes - pageOffset);
            if (copyLength == spanBytes) {
                readPages(output, offset + bytesCopied, start, spanBytes, checksums);
            } else {
                byte[] pages = new byte[spanBytes];
                readPages(pages, 0, start, spanBytes, checksums);
                System.arraycopy(pages, pageOffset, output, offset + bytesCopied, copyLength);
            }
            bytesCopied += copyLength;
        }
        return bytesCopied;
    }

    /** Reads complete pages with one system call, or only the last page. */
    private void readPages(
            byte[] output, int offset, long position, int spanBytes, ChecksumCache checksums)
            throws IOException {
        int pageIndex = (int) (position / pageBytes);
        if (position + spanBytes <= length) {
            readFully(output, offset, position, spanBytes);
            for (int done = 0; done < spanBytes; done += pageBytes) {
                int expectedCrc = pageCrc(pageIndex++, checksums);
                verifyChecksum(output, offset + done, pageBytes, expectedCrc, position + done);
            }
            return;
        }
        synchronized (this) { // the last, incomplete page
            int count = (int) Math.min(pageBytes, length - position);
            readFully(output, offset, position, count);
            verifyChecksum(output, offset, count, pageCrc(pageIndex, checksums), position);
        }
    }

    private void verifyChecksum(
            byte[] bytes, int offset, int count, int expectedCrc, long position) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, offset, count);
        if ((int) crc.getValue() != expectedCrc) {
            throw corruptionError("the page at offset " + position);
        }
    }

    /** Returns the checksum of a page. If it is corrupt on disk, the page fails to match it. */
    private int pageCrc(int pageIndex, ChecksumCache checksums) throws IOException {
        int[] crcs = pageCrcs;
        if (crcs != null) return crcs[pageIndex];
        int firstPage = pageIndex - pageIndex % ChecksumCache.SEGMENT_PAGES;
        int[] segment = checksums.get(id, firstPage);
        if (segment == null) {
            segment = new int[Math.min(ChecksumCache.SEGMENT_PAGES, pageCount() - firstPage)];
            byte[] bytes = new byte[Integer.BYTES * segment.length];
            readFully(bytes, 0, fileBytes + (long) Integer.BYTES * firstPage, bytes.length);
            ByteBuffer.wrap(bytes).asIntBuffer().get(segment);
            checksums.put(id, firstPage, segment);
        }
        return segment[pageIndex - firstPage];
    }

    private int[] loadPageCrcs() throws IOException {
        int[] crcs = pageCrcs;
        return crcs != null ? crcs : readChecksumTable();
    }

    private int[] readChecksumTable() throws IOException {
        int pageCount = (int) (fileBytes / pageBytes);
        byte[] table = new byte[4 * pageCount + 4];
        readFully(table, 0, fileBytes, table.length);
        ByteBuffer bytes = ByteBuffer.wrap(table);
        int[] crcs = new int[pageCount];
        for (int i = 0; i < pageCount; i++) crcs[i] = bytes.getInt();
        if (bytes.getInt() != crcOf(table, 4 * pageCount)) {
            throw corruptionError("its checksum table");
        }
        return crcs;
    }

    /** Reads all pages and verifies their checksums. */
    void verify() throws IOException {
        loadPageCrcs();
        ChecksumCache checksums = new ChecksumCache(0);
        byte[] page = new byte[pageBytes];
        for (long fileOffset = 0; fileOffset < length; fileOffset += pageBytes) {
            read(page, fileOffset, 0, pageBytes, checksums);
        }
    }

    private void readFully(byte[] target, int offset, long position, int count) throws IOException {
        int bytesFromDisk = count;
        synchronized (this) {
            if (position < fileBytes && position + count > flushedBytes) {
                bytesFromDisk = (int) Math.max(0, flushedBytes - position);
                int bufferOffset = (int) (position + bytesFromDisk - flushedBytes);
                System.arraycopy(
                        writeBuffer,
                        bufferOffset,
                        target,
                        offset + bytesFromDisk,
                        count - bytesFromDisk);
            }
        }
        ByteBuffer buffer = ByteBuffer.wrap(target, offset, bytesFromDisk);
        while (buffer.hasRemaining()) {
            int bytesRead = channel().read(buffer, position + buffer.position() - offset);
            if (bytesRead < 0) throw corruptionError("the truncated data from offset " + position);
        }
    }

    private StorageException.CorruptionException corruptionError(String region) {
        return new StorageException.CorruptionException(
                path
                        + ": "
                        + region
                        + " is corrupt; restore the member from its peers or from a backup",
                null);
    }

    private static int crcOf(byte[] bytes, int count) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, count);
        return (int) crc.getValue();
    }

    void close() throws IOException {
        if (channel != null) channel.close();
    }

    /** Closes and deletes the file. */
    void delete() throws IOException {
        if (channel == null) return;
        channel.close();
        io.delete(path);
    }
}
