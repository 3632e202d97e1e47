package io.quorate.backend.xodus;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.StorageException;

import jetbrains.exodus.io.Block;
import jetbrains.exodus.io.DataReader;
import jetbrains.exodus.io.DataWriter;
import jetbrains.exodus.io.RemoveBlockType;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The files of one Xodus environment, in place of Xodus' own reader and writer, which know no
 * checksums, swallow a failed fsync when a thread was interrupted, and go on after any other. Laws:
 *
 * <ul>
 *   <li>No byte is handed to Xodus whose page has another checksum than when it was written.
 *   <li>After an open the log ends where the last {@link Checkpoint} says: what was written behind
 *       it was never acknowledged, what stands before it is all there.
 *   <li>A file that Xodus removes stays until the transaction that moved its content is under the
 *       mark.
 *   <li>A write of Xodus goes to the heap, from where {@link #flush} brings it to the disk. So a
 *       full disk is met between transactions and not inside, which Xodus does not survive.
 *   <li>A failed write or force other than for want of space poisons: nothing succeeds after it.
 * </ul>
 *
 * <p>Xodus writes, syncs and removes under its commit lock, so from one thread at a time; any
 * thread reads.
 */
final class ChecksummedLogFiles implements DataReader, DataWriter {
    /** Bytes that may wait in the heap before a transaction is over. */
    private static final long MAX_BUFFERED_BYTES = 1 << 20;

    private final FileIo io;
    private final Path directory;
    private final String prefix;
    private final FileIo.Channel checkpointChannel;
    private final FailureLatch failureLatch;
    private final ConcurrentSkipListMap<Long, ChecksummedFile> files =
            new ConcurrentSkipListMap<>();

    private volatile Checkpoint checkpoint;

    // Guarded by Xodus' commit lock.
    private ChecksummedFile current; // null when no file is open for appending
    private long currentAddress;

    private Thread checkpointThread; // guarded by markLock, read under the commit lock
    private LogCapture capture;
    private final Object checkpointLock = new Object();
    private final List<ChecksummedFile> garbage = new ArrayList<>(); // guarded by itself

    /** Held by the thread that drains; the queue is in order of address, its last file may grow. */
    private final ReentrantLock flushLock = new ReentrantLock();

    private final ConcurrentLinkedDeque<ChecksummedFile> unflushed = new ConcurrentLinkedDeque<>();
    private volatile boolean closing;

    /** The log as it stood between two transactions. */
    private record LogCapture(
            long highAddress,
            ChecksummedFile tail,
            int tailCrc,
            int fullFiles,
            List<ChecksummedFile> garbage) {}

    private ChecksummedLogFiles(
            FileIo io,
            Path directory,
            String prefix,
            FileIo.Channel checkpointChannel,
            Checkpoint checkpoint,
            FailureLatch failureLatch) {
        this.io = io;
        this.directory = directory;
        this.prefix = prefix;
        this.checkpointChannel = checkpointChannel;
        this.checkpoint = checkpoint;
        this.failureLatch = failureLatch;
    }

    private static Path checkpointPath(Path directory, String prefix) {
        return directory.resolve(prefix + ".mark");
    }

    private Path path(long address) {
        return directory.resolve("%s-%016x.xd".formatted(prefix, address));
    }

    /**
     * Makes a new environment's mark; its files follow as Xodus writes.
     *
     * @param prefix what the names of its files begin with
     * @param failureLatch after which nothing succeeds any more
     */
    static ChecksummedLogFiles create(
            FileIo io,
            Path directory,
            String prefix,
            XodusSettings settings,
            FailureLatch failureLatch)
            throws IOException {
        FileIo.Channel channel = io.open(checkpointPath(directory, prefix), FileIo.Mode.CREATE_NEW);
        try {
            Checkpoint first =
                    new Checkpoint(1, settings.fileBytes(), settings.pageBytes(), 0, 0, 0);
            channel.preallocate(Checkpoint.FILE_BYTES);
            channel.write(first.encodeSlot(), first.slotOffset());
            channel.sync(true);
            io.syncDirectory(directory);
            return new ChecksummedLogFiles(io, directory, prefix, channel, first, failureLatch);
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    /** Opens an environment's files as of its mark, and removes what was written after it. */
    static ChecksummedLogFiles open(
            FileIo io, Path directory, String prefix, FailureLatch failureLatch)
            throws IOException {
        Path checkpointPath = checkpointPath(directory, prefix);
        if (!io.exists(checkpointPath)) throw corrupt(checkpointPath + " is missing");
        FileIo.Channel channel = io.open(checkpointPath, FileIo.Mode.READ_WRITE);
        ChecksummedLogFiles files = null;
        try {
            Checkpoint checkpoint = Checkpoint.read(channel, checkpointPath);
            // It may stand in the page cache only, where a killed process left it.
            channel.sync(false);
            files =
                    new ChecksummedLogFiles(
                            io, directory, prefix, channel, checkpoint, failureLatch);
            files.load();
            return files;
        } catch (IOException | RuntimeException e) {
            if (files == null) channel.close();
            else files.closeAll();
            throw e;
        }
    }

    private void load() throws IOException {
        long tail = tailAddress(checkpoint.highAddress());
        for (Path path : io.list(directory)) {
            long address = address(path);
            if (address < 0) continue;
            if (address > tail || checkpoint.highAddress() == 0) {
                io.delete(path);
                continue;
            }
            long fileBytes = checkpoint.fileBytes();
            int pageBytes = checkpoint.pageBytes();
            ChecksummedFile file =
                    address < tail
                            ? ChecksummedFile.openFull(io, path, fileBytes, pageBytes)
                            : ChecksummedFile.openTail(
                                    io,
                                    path,
                                    fileBytes,
                                    pageBytes,
                                    checkpoint.highAddress() - address,
                                    checkpoint.tailCrc());
            files.put(address, file);
        }
        if (checkpoint.highAddress() > 0 && !files.containsKey(tail)) {
            throw corrupt(path(tail) + " is missing");
        }
        int found = fullFilesBefore(tail);
        if (found >= checkpoint.fullFiles()) return;
        for (Map.Entry<Long, ChecksummedFile> file : files.entrySet()) {
            if (file.getValue().isTruncated()) throw corrupt(path(file.getKey()) + " is truncated");
        }
        throw corrupt(
                directory
                        + " is missing "
                        + (checkpoint.fullFiles() - found)
                        + " of its .xd files");
    }

    private int fullFilesBefore(long address) {
        int count = 0;
        for (ChecksummedFile file : files.headMap(address).values()) {
            if (!file.isTruncated()) count++;
        }
        return count;
    }

    private static StorageException corrupt(String problem) {
        return new StorageException.CorruptionException(
                problem + "; restore the member from its peers or from a backup", null);
    }

    /** The file that the byte before {@code highAddress} is in. */
    private long tailAddress(long highAddress) {
        return highAddress == 0
                ? 0
                : (highAddress - 1) / checkpoint.fileBytes() * checkpoint.fileBytes();
    }

    /** Where a file's content stands in the log; -1 for files that are not this environment's. */
    private long address(Path path) {
        String name = path.getFileName().toString();
        if (!name.startsWith(prefix + "-") || !name.endsWith(".xd")) return -1;
        String digits = name.substring(prefix.length() + 1, name.length() - 3);
        return digits.matches("[0-9a-f]{16}") ? Long.parseLong(digits, 16) : -1;
    }

    Checkpoint checkpoint() {
        return checkpoint;
    }

    /** Throws what poisoned these files, if something did. */
    void requireUsable() {
        failureLatch.throwIfFailed();
    }

    boolean hasFailed() {
        return failureLatch.hasFailed();
    }

    private StorageException translate(String operation, IOException e) {
        StorageException exception = StorageException.of(operation, e);
        return exception instanceof StorageException.FatalException
                ? markFailed(exception)
                : exception;
    }

    StorageException markFailed(StorageException exception) {
        return failureLatch.markFailed(exception);
    }

    // ---- the mark ----

    /**
     * Makes durable all transactions committed so far. Called by one thread at a time, one that
     * nobody interrupts.
     *
     * @param sync has Xodus call {@link #sync()} between two transactions
     * @throws StorageException.NoSpaceException when the mark could not be written; a later call
     *     tries again
     */
    void makeDurable(Runnable sync) {
        requireUsable();
        LogCapture captured;
        synchronized (checkpointLock) {
            checkpointThread = Thread.currentThread();
        }
        sync.run();
        synchronized (checkpointLock) {
            captured = capture;
            capture = null;
            checkpointThread = null;
        }
        if (captured == null) throw new IllegalStateException("the environment is closed");
        try {
            skipFlush(captured.garbage);
            flushAll();
            if (captured.highAddress != checkpoint.highAddress()
                    || captured.fullFiles != checkpoint.fullFiles()) {
                captured.tail.sync();
                Checkpoint next =
                        checkpoint.next(captured.highAddress, captured.tailCrc, captured.fullFiles);
                checkpointChannel.write(next.encodeSlot(), next.slotOffset());
                checkpointChannel.sync(false);
                checkpoint = next;
            }
            deleteGarbage(captured.garbage);
        } catch (IOException e) {
            throw translate("cannot make the environment in " + directory + " durable", e);
        }
    }

    /**
     * Xodus asks for durability at the end of a file, amid a transaction, and before it removes
     * files; {@link #makeDurable} has it called between transactions.
     */
    @Override
    public void sync() {
        if (closing) return;
        requireUsable();
        synchronized (checkpointLock) {
            if (checkpointThread == Thread.currentThread()) capture = captureLog();
        }
    }

    /** Xodus removes files outside its commit lock; the monitor keeps both lists consistent. */
    private LogCapture captureLog() {
        synchronized (garbage) {
            Map.Entry<Long, ChecksummedFile> last = files.lastEntry();
            // A transaction that was taken back may leave an empty file at the end.
            if (last != null && last.getValue().length() == 0) {
                last = files.lowerEntry(last.getKey());
            }
            if (last == null) return new LogCapture(0, null, 0, 0, List.copyOf(garbage));
            ChecksummedFile tail = last.getValue();
            try {
                return new LogCapture(
                        last.getKey() + tail.length(),
                        tail,
                        tail.tailCrc(),
                        fullFilesBefore(last.getKey()),
                        List.copyOf(garbage));
            } catch (IOException e) {
                throw translate("cannot read " + path(last.getKey()), e);
            }
        }
    }

    /** Where the log ends, between two transactions. */
    long highAddress() {
        return captureLog().highAddress;
    }

    /** Garbage need not be written, unless a mark that is being made still refers to it. */
    private void skipFlush(List<ChecksummedFile> obsolete) {
        if (obsolete.isEmpty()) return;
        flushLock.lock();
        try {
            unflushed.removeAll(obsolete);
        } finally {
            flushLock.unlock();
        }
    }

    /**
     * Deletes the files that were garbage when the mark was captured. A file that was removed later
     * must stay: the transaction that moved its content may lie behind the mark.
     */
    private void deleteGarbage(List<ChecksummedFile> obsolete) throws IOException {
        if (obsolete.isEmpty()) return;
        synchronized (garbage) {
            garbage.removeAll(obsolete);
        }
        for (ChecksummedFile file : obsolete) file.delete();
        io.syncDirectory(directory);
    }

    /**
     * Brings to the disk what waits in the heap.
     *
     * @throws StorageException.NoSpaceException when there is no space for it; a later call tries
     *     again
     */
    void flush() {
        requireUsable();
        try {
            flushAll();
        } catch (IOException e) {
            throw translate("cannot write the environment in " + directory, e);
        }
    }

    private void flushAll() throws IOException {
        flushLock.lock();
        try {
            for (ChecksummedFile file = unflushed.peek(); file != null; file = unflushed.peek()) {
                if (!file.flush()) return; // the last one, which goes on growing
                unflushed.remove();
            }
        } finally {
            flushLock.unlock();
        }
    }

    /** The same, but what finds no space goes on waiting. */
    void tryFlush() {
        try {
            flush();
        } catch (StorageException.NoSpaceException e) {
            // The next transaction is refused, or the next force fails, unless there is space then.
        }
    }

    /** Bytes that wait in the heap. */
    long unflushedBytes() {
        long sum = 0;
        for (ChecksummedFile file : unflushed) sum += file.unflushedBytes();
        return sum;
    }

    // ---- what Xodus calls ----

    @Override
    public boolean isOpen() {
        return current != null;
    }

    @Override
    public Block openOrCreateBlock(long address, long length) {
        requireUsable();
        if (current != null) throw new IllegalStateException("another file is being written");
        ChecksummedFile file = files.get(address);
        if (file == null) {
            file =
                    ChecksummedFile.create(
                            io, path(address), checkpoint.fileBytes(), checkpoint.pageBytes());
            files.put(address, file);
        }
        if (file.length() != length) throw inconsistentLog(address);
        if (unflushed.peekLast() != file) unflushed.add(file);
        current = file;
        currentAddress = address;
        return new FileBlock(address, file);
    }

    @Override
    public Block write(byte[] bytes, int offset, int count) {
        requireUsable();
        current.append(bytes, offset, count);
        if (unflushedBytes() > MAX_BUFFERED_BYTES) tryFlush();
        return new FileBlock(currentAddress, current);
    }

    @Override
    public void truncateBlock(long address, long length) {
        throw inconsistentLog(address);
    }

    /**
     * Xodus cuts its log when it opens and does not find its newest root, and when a transaction
     * failed amid its writes. The first is damage; after the second its image in the heap is not to
     * be trusted.
     */
    private StorageException inconsistentLog(long address) {
        return markFailed(
                new StorageException.CorruptionException(
                        "Xodus finds "
                                + path(address)
                                + " inconsistent; restart this member, and if that does not help"
                                + " restore it from its peers or from a backup",
                        null));
    }

    @Override
    public void removeBlock(long address, RemoveBlockType type) {
        requireUsable();
        if (checkpoint.highAddress() == 0) throw inconsistentLog(address);
        synchronized (garbage) {
            ChecksummedFile file = files.remove(address);
            if (file != null) garbage.add(file);
        }
    }

    /** Whether files wait for the next mark to be deleted. */
    boolean hasGarbage() {
        synchronized (garbage) {
            return !garbage.isEmpty();
        }
    }

    /** Ends the appending to the current file. Readers go on. */
    @Override
    public void close() {
        current = null;
    }

    /** Each new file has its directory forced as it is made. */
    @Override
    public void syncDirectory() {}

    /** Only asked for when Xodus would rather lose a damaged log, which it is told not to. */
    @Override
    public void clear() {
        throw new StorageException.CorruptionException(
                "Xodus finds the log in " + directory + " inconsistent; restore the member", null);
    }

    /** The directory is locked by the code that opened these files. */
    @Override
    public boolean lock(long timeoutMillis) {
        return true;
    }

    @Override
    public boolean release() {
        return true;
    }

    @Override
    public String lockInfo() {
        return "";
    }

    @Override
    public String getLocation() {
        return directory.toString();
    }

    @Override
    public Iterable<Block> getBlocks() {
        return getBlocks(0);
    }

    @Override
    public Iterable<Block> getBlocks(long fromAddress) {
        List<Block> blocks = new ArrayList<>();
        files.tailMap(fromAddress, true)
                .forEach((address, file) -> blocks.add(new FileBlock(address, file)));
        return blocks;
    }

    // ---- the whole ----

    /** Bytes in files, with their checksums. */
    long sizeOnDisk() {
        long sum = Checkpoint.FILE_BYTES;
        for (ChecksummedFile file : files.values()) sum += file.length();
        return sum;
    }

    /** Reads all files and checks them. */
    void verify() {
        try {
            for (ChecksummedFile file : files.values()) file.verify();
        } catch (IOException e) {
            throw translate("cannot read the environment in " + directory, e);
        }
    }

    /** From here on Xodus closes, and what is not durable is given up. */
    void beginClose() {
        closing = true;
    }

    /** Closes all files, after Xodus has closed. */
    void closeAll() {
        try {
            for (ChecksummedFile file : files.values()) file.close();
            synchronized (garbage) {
                for (ChecksummedFile file : garbage) file.close();
            }
            checkpointChannel.close();
        } catch (IOException e) {
            throw translate("cannot close the environment in " + directory, e);
        }
    }

    /** Removes the files of an environment that nothing refers to. */
    static void delete(FileIo io, Path directory, String prefix) throws IOException {
        for (Path path : io.list(directory)) {
            String name = path.getFileName().toString();
            if (name.startsWith(prefix + "-") || name.equals(prefix + ".mark")) io.delete(path);
        }
    }

    private final class FileBlock implements Block {
        private final long address;
        private final ChecksummedFile file;

        FileBlock(long address, ChecksummedFile file) {
            this.address = address;
            this.file = file;
        }

        @Override
        public long getAddress() {
            return address;
        }

        @Override
        public long length() {
            return file.length();
        }

        @Override
        public int read(byte[] output, long position, int offset, int count) {
            try {
                return file.read(output, position, offset, count);
            } catch (IOException e) {
                throw translate("cannot read " + path(address), e);
            }
        }

        @Override
        public Block refresh() {
            return this;
        }
    }
}
