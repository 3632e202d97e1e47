package io.quorate.backend.xodus;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * One file of an environment with a checksum for each of its pages. While the file grows the
 * checksums are in the heap; when it is full they are written behind its pages, and read back when
 * the first page is. A length here is what counts of the file: bytes beyond it are leftovers.
 *
 * <p>What Xodus appends goes to the heap first, and from there to the disk by {@link #flush}, so
 * that an append cannot fail: Xodus 2.0.1 does not survive a write that finds no space.
 *
 * <p>One thread appends, under Xodus' commit lock; one at a time drains; any thread reads.
 */
final class ChecksummedFile {
    private final FileIo io;
    private final Path path;
    private final long fileBytes;
    private final int pageBytes;

    private volatile FileIo.Channel channel; // null until the file is made, by the first drain

    /** Written before the length that covers them; null while a full file has not been read. */
    private volatile int[] pageCrcs;

    private volatile long length;

    // Guarded by this.
    private CRC32C lastPageCrc = new CRC32C(); // of the page that is growing
    private byte[] writeBuffer = new byte[0]; // the bytes [drained, length), and room for more
    private long flushedBytes;

    private boolean sealed; // whether the checksums are on disk; of the thread that drains

    private boolean truncated; // set only while the file is opened

    private ChecksummedFile(FileIo io, Path path, long fileBytes, int pageBytes) {
        this.io = io;
        this.path = path;
        this.fileBytes = fileBytes;
        this.pageBytes = pageBytes;
    }

    /** A new file, which is not made yet. */
    static ChecksummedFile create(FileIo io, Path path, long fileBytes, int pageBytes) {
        ChecksummedFile file = new ChecksummedFile(io, path, fileBytes, pageBytes);
        file.pageCrcs = new int[(int) (fileBytes / pageBytes)];
        return file;
    }

    /** A file that was full when the mark was made. */
    static ChecksummedFile openFull(FileIo io, Path path, long fileBytes, int pageBytes)
            throws IOException {
        ChecksummedFile file = new ChecksummedFile(io, path, fileBytes, pageBytes);
        file.channel = io.open(path, FileIo.Mode.READ_WRITE);
        file.length = fileBytes;
        file.flushedBytes = fileBytes;
        file.sealed = true;
        file.truncated = file.channel.size() < file.sealedBytes();
        return file;
    }

    /**
     * The file that a mark ends in.
     *
     * @throws StorageException.CorruptionException when it does not have the mark's checksum
     */
    static ChecksummedFile openTail(
            FileIo io, Path path, long fileBytes, int pageBytes, long length, int tailCrc)
            throws IOException {
        ChecksummedFile file = create(io, path, fileBytes, pageBytes);
        file.channel = io.open(path, FileIo.Mode.READ_WRITE);
        try {
            file.load(length, tailCrc);
            return file;
        } catch (IOException | RuntimeException e) {
            file.close();
            throw e;
        }
    }

    private synchronized void load(long newLength, int tailCrc) throws IOException {
        byte[] page = new byte[pageBytes];
        while (length < newLength) {
            int count = (int) Math.min(pageBytes, newLength - length);
            flushedBytes = length + count;
            readFully(page, 0, length, count);
            updateChecksums(page, 0, count);
        }
        if (tailCrc() != tailCrc) throw corrupt("[0, " + newLength + ")");
        sealed = isFull();
        if (sealed && channel.size() < sealedBytes()) throw corrupt("its table of checksums");
    }

    /** Returns the size of a full file with its table of checksums. */
    private long sealedBytes() {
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
        int used = (int) (length - flushedBytes);
        if (writeBuffer.length < used + count) {
            writeBuffer =
                    Arrays.copyOf(writeBuffer, Math.max(used + count, writeBuffer.length * 2));
        }
        System.arraycopy(bytes, offset, writeBuffer, used, count);
        updateChecksums(bytes, offset, count);
    }

    private void updateChecksums(byte[] bytes, int offset, int count) {
        while (count > 0) {
            int pageOffset = (int) (length % pageBytes);
            int step = Math.min(count, pageBytes - pageOffset);
            lastPageCrc.update(bytes, offset, step);
            pageCrcs[(int) (length / pageBytes)] = (int) lastPageCrc.getValue();
            if (pageOffset + step == pageBytes) lastPageCrc = new CRC32C();
            length += step;
            offset += step;
            count -= step;
        }
    }

    /** Bytes that are in the heap only. */
    synchronized long unflushedBytes() {
        return length - flushedBytes;
    }

    /**
     * Writes what is in the heap, and the checksums of a full file, which it forces too. After an
     * exception it can be called again.
     *
     * @return whether nothing will follow: the file is full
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
        // Appends meanwhile go behind count, or into another array.
        if (count > 0) channel.write(ByteBuffer.wrap(bytes, 0, count), fileOffset);
        synchronized (this) {
            flushedBytes += count;
            int remaining = (int) (length - flushedBytes);
            writeBuffer =
                    remaining == 0
                            ? new byte[0]
                            : Arrays.copyOfRange(writeBuffer, count, count + remaining);
            if (remaining > 0 || !isFull()) return false;
        }
        if (!sealed) {
            seal();
            channel.sync(false);
            sealed = true;
        }
        return true;
    }

    private FileIo.Channel createFile() throws IOException {
        // What was written after the last mark before a crash, or before a full disk.
        if (io.exists(path)) io.delete(path);
        FileIo.Channel created = io.open(path, FileIo.Mode.CREATE_NEW);
        try {
            io.syncDirectory(path.getParent());
            return created;
        } catch (IOException e) {
            created.close();
            throw e;
        }
    }

    private void seal() throws IOException {
        ByteBuffer table = ByteBuffer.allocate(4 * pages() + 4);
        for (int crc : pageCrcs) table.putInt(crc);
        table.putInt(crcOf(table.array(), 4 * pages()));
        channel.write(table.rewind(), fileBytes);
    }

    void sync() throws IOException {
        channel.sync(false);
    }

    /** Checksum of the page checksums up to the length. */
    synchronized int tailCrc() throws IOException {
        int[] crcs = crcs();
        ByteBuffer table = ByteBuffer.allocate(4 * pages());
        for (int i = 0; i < pages(); i++) table.putInt(crcs[i]);
        return crcOf(table.array(), table.capacity());
    }

    private int pages() {
        return (int) ((length + pageBytes - 1) / pageBytes);
    }

    /**
     * Reads up to {@code count} bytes at a position, each page checked as a whole.
     *
     * @return how many bytes there were
     */
    int read(byte[] output, long position, int offset, int count) throws IOException {
        int total = (int) Math.min(count, length - position);
        int done = 0;
        while (done < total) {
            long fileOffset = position + done;
            int pageOffset = (int) (fileOffset % pageBytes);
            int step = Math.min(total - done, pageBytes - pageOffset);
            if (step == pageBytes) {
                readPage(output, offset + done, fileOffset);
            } else {
                byte[] page = new byte[pageBytes];
                readPage(page, 0, fileOffset - pageOffset);
                System.arraycopy(page, pageOffset, output, offset + done, step);
            }
            done += step;
        }
        return done;
    }

    private void readPage(byte[] output, int offset, long position) throws IOException {
        int page = (int) (position / pageBytes);
        if (position + pageBytes <= length) {
            int expected = crcs()[page];
            readFully(output, offset, position, pageBytes);
            verifyChecksum(output, offset, pageBytes, expected, position);
            return;
        }
        synchronized (this) { // the page that is growing
            int count = (int) Math.min(pageBytes, length - position);
            readFully(output, offset, position, count);
            verifyChecksum(output, offset, count, pageCrcs[page], position);
        }
    }

    private void verifyChecksum(byte[] bytes, int offset, int count, int expected, long position) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, offset, count);
        if ((int) crc.getValue() != expected) throw corrupt("the page at " + position);
    }

    private int[] crcs() throws IOException {
        int[] loaded = pageCrcs;
        if (loaded != null) return loaded;
        synchronized (this) {
            if (pageCrcs == null) pageCrcs = readCrcs();
            return pageCrcs;
        }
    }

    private int[] readCrcs() throws IOException {
        int pages = (int) (fileBytes / pageBytes);
        byte[] table = new byte[4 * pages + 4];
        readFully(table, 0, fileBytes, table.length);
        ByteBuffer bytes = ByteBuffer.wrap(table);
        int[] crcs = new int[pages];
        for (int i = 0; i < pages; i++) crcs[i] = bytes.getInt();
        if (bytes.getInt() != crcOf(table, 4 * pages)) throw corrupt("its table of checksums");
        return crcs;
    }

    /** Reads and checks everything. */
    void verify() throws IOException {
        byte[] page = new byte[pageBytes];
        for (long fileOffset = 0; fileOffset < length; fileOffset += pageBytes) {
            read(page, fileOffset, 0, pageBytes);
        }
    }

    private void readFully(byte[] target, int offset, long position, int count) throws IOException {
        int fromDisk = count;
        synchronized (this) {
            if (position < fileBytes && position + count > flushedBytes) {
                fromDisk = (int) Math.max(0, flushedBytes - position);
                int bufferOffset = (int) (position + fromDisk - flushedBytes);
                System.arraycopy(
                        writeBuffer, bufferOffset, target, offset + fromDisk, count - fromDisk);
            }
        }
        ByteBuffer buffer = ByteBuffer.wrap(target, offset, fromDisk);
        while (buffer.hasRemaining()) {
            int bytesRead = channel.read(buffer, position + buffer.position() - offset);
            if (bytesRead < 0) throw corrupt("its end is missing from " + position + " on;");
        }
    }

    private StorageException.CorruptionException corrupt(String region) {
        return new StorageException.CorruptionException(
                path
                        + ": "
                        + region
                        + " is damaged; restore the member from its peers or from a backup",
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

    /** Closes the file and removes it. */
    void delete() throws IOException {
        if (channel == null) return;
        channel.close();
        io.delete(path);
    }
}
