package io.quorate.backend.xodus;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import quorate.shaded.jetbrains.exodus.io.Block;
import quorate.shaded.jetbrains.exodus.io.DataReader;
import quorate.shaded.jetbrains.exodus.io.DataWriter;
import quorate.shaded.jetbrains.exodus.io.RemoveBlockType;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongFunction;

/**
 * The log files of one Xodus environment. This class replaces Xodus's own reader and writer, which
 * have no checksums, swallow an fsync failure on an interrupted thread, and continue after any
 * other fsync failure. It maintains these invariants:
 *
 * <ul>
 *   <li>Xodus never receives data from a page whose checksum does not match.
 *   <li>After opening, the log ends exactly at the last {@link Checkpoint}. Data after it was never
 *       acknowledged, and data before it is complete.
 *   <li>A file that Xodus removes is kept until a durably confirmed checkpoint covers the
 *       transaction that moved its content.
 *   <li>Writes by Xodus go to a heap buffer, which {@link #flush} writes to disk. A full disk is
 *       therefore detected between transactions; Xodus cannot recover from one inside a
 *       transaction.
 *   <li>Any write or fsync failure other than a full disk is permanent.
 * </ul>
 *
 * <p>Xodus writes, syncs and removes files under its commit lock, so from one thread at a time. Any
 * thread may read.
 */
final class ChecksummedLogFiles implements DataReader, DataWriter {
    /** Buffered bytes above which a flush starts before the transaction ends. */
    private static final long MAX_BUFFERED_BYTES = 128 << 10;

    private final FileIo io;
    private final Path directory;
    private final String prefix;
    private final CommitMarker commitMarker;
    private final FailureLatch failureLatch;
    private final ChecksumCache checksums;
    private final ConcurrentSkipListMap<Long, ChecksummedFile> files =
            new ConcurrentSkipListMap<>();

    // Guarded by Xodus' commit lock.
    private @Nullable ChecksummedFile currentFile; // null when no file is open for appending
    private long currentAddress;

    // Guarded by checkpointLock; read under the commit lock.
    private @Nullable Thread checkpointThread;
    private @Nullable LogCapture capturedLog;
    private final Object checkpointLock = new Object();
    private final List<ChecksummedFile> garbageFiles = new ArrayList<>(); // guarded by itself

    /**
     * Held while flushing {@link #unflushedFiles}, which is in address order and whose last file
     * may still grow.
     */
    private final ReentrantLock flushLock = new ReentrantLock();

    private final ConcurrentLinkedDeque<ChecksummedFile> unflushedFiles =
            new ConcurrentLinkedDeque<>();
    private volatile boolean closing;
    private volatile Runnable diskFullListener = () -> {};

    /** The state of the log between two transactions. */
    record LogCapture(
            long highAddress,
            @Nullable ChecksummedFile tail,
            int tailCrc,
            int fullFileCount,
            List<ChecksummedFile> garbageFiles) {}

    private ChecksummedLogFiles(
            FileIo io,
            Path directory,
            String prefix,
            CommitMarker commitMarker,
            XodusSettings settings,
            FailureLatch failureLatch) {
        this.io = io;
        this.directory = directory;
        this.prefix = prefix;
        this.commitMarker = commitMarker;
        this.failureLatch = failureLatch;
        this.checksums = new ChecksumCache(settings.checksumCacheBytes());
    }

    private static Path checkpointPath(Path directory, String prefix) {
        return directory.resolve(prefix + ".mark");
    }

    private static LongFunction<Path> logFilePaths(Path directory, String prefix) {
        return address -> directory.resolve("%s-%016x.xd".formatted(prefix, address));
    }

    private Path path(long address) {
        return logFilePaths(directory, prefix).apply(address);
    }

    /**
     * Creates the checkpoint file of a new environment. Log files are created as Xodus writes.
     *
     * @param prefix the file name prefix of the environment
     * @param failureLatch records the first permanent failure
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
            var markerFile = new Checkpoint.Area(channel, checkpointPath(directory, prefix), 0);
            var marker =
                    CommitMarker.create(io, logFilePaths(directory, prefix), markerFile, settings);
            io.syncDirectory(directory);
            return new ChecksummedLogFiles(io, directory, prefix, marker, settings, failureLatch);
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    /**
     * Opens an environment's files as of its last checkpoint, and deletes files that were created
     * after it. A tentative checkpoint is first confirmed or discarded.
     */
    static ChecksummedLogFiles open(
            FileIo io,
            Path directory,
            String prefix,
            XodusSettings settings,
            FailureLatch failureLatch)
            throws IOException {
        Path checkpointPath = checkpointPath(directory, prefix);
        if (!io.exists(checkpointPath)) throw corruptionError(checkpointPath + " is missing");
        FileIo.Channel channel = io.open(checkpointPath, FileIo.Mode.READ_WRITE);
        ChecksummedLogFiles files = null;
        try {
            var markerFile = new Checkpoint.Area(channel, checkpointPath, 0);
            var marker =
                    CommitMarker.open(io, logFilePaths(directory, prefix), markerFile, settings);
            files = new ChecksummedLogFiles(io, directory, prefix, marker, settings, failureLatch);
            files.openLogFiles();
            return files;
        } catch (IOException | RuntimeException e) {
            if (files == null) channel.close();
            else files.closeAll();
            throw e;
        }
    }

    private void openLogFiles() throws IOException {
        long tailAddress = commitMarker.tailAddress(checkpoint().highAddress());
        for (Path path : io.list(directory)) {
            long address = parseAddress(path);
            if (address < 0) continue;
            if (address > tailAddress || checkpoint().highAddress() == 0) {
                io.delete(path);
                continue;
            }
            long fileBytes = checkpoint().fileBytes();
            int pageBytes = checkpoint().pageBytes();
            ChecksummedFile file =
                    address < tailAddress
                            ? ChecksummedFile.openFull(io, path, fileBytes, pageBytes)
                            : commitMarker.openTail(checkpoint());
            files.put(address, file);
        }
        if (checkpoint().highAddress() > 0) commitMarker.requireTailExists(checkpoint());
        int fullFileCount = countFullFilesBefore(tailAddress);
        if (fullFileCount >= checkpoint().fullFileCount()) return;
        for (Map.Entry<Long, ChecksummedFile> file : files.entrySet()) {
            if (file.getValue().isTruncated()) {
                throw corruptionError(path(file.getKey()) + " is truncated");
            }
        }
        throw corruptionError(
                directory
                        + " is missing "
                        + (checkpoint().fullFileCount() - fullFileCount)
                        + " of its .xd files");
    }

    private int countFullFilesBefore(long address) {
        int count = 0;
        for (ChecksummedFile file : files.headMap(address).values()) {
            if (!file.isTruncated()) count++;
        }
        return count;
    }

    static StorageException corruptionError(String problem) {
        return new StorageException.CorruptionException(
                problem + "; restore the member from its peers or from a backup", null);
    }

    /** Returns the log address of a file, or -1 if it is not a log file of this environment. */
    private long parseAddress(Path path) {
        String name = path.getFileName().toString();
        if (!name.startsWith(prefix + "-") || !name.endsWith(".xd")) return -1;
        String digits = name.substring(prefix.length() + 1, name.length() - 3);
        return digits.matches("[0-9a-f]{16}") ? Long.parseLong(digits, 16) : -1;
    }

    Checkpoint checkpoint() {
        return commitMarker.checkpoint();
    }

    /** Throws the permanent failure, if one has occurred. */
    void requireUsable() {
        failureLatch.throwIfFailed();
    }

    boolean hasFailed() {
        return failureLatch.hasFailed();
    }

    private StorageException toStorageException(String operation, IOException e) {
        StorageException exception = StorageException.of(operation, e);
        return exception instanceof StorageException.FatalException
                ? markFailed(exception)
                : exception;
    }

    StorageException markFailed(StorageException exception) {
        return failureLatch.markFailed(exception);
    }

    // ---- checkpoints ----

    /**
     * Makes all committed transactions durable and writes a checkpoint. Calls must be serialized,
     * and the calling thread must not be interrupted.
     *
     * @param triggerSync makes Xodus call {@link #sync()} between two transactions
     * @param useTrailer whether to write checkpoints to the trailer of the last file, which saves
     *     an fsync, but leaves their confirmation to the next one
     * @throws StorageException.NoSpaceException if the disk is full; a later call retries
     */
    void makeDurable(Runnable triggerSync, boolean useTrailer) {
        requireUsable();
        LogCapture capturedState;
        synchronized (checkpointLock) {
            checkpointThread = Thread.currentThread();
        }
        triggerSync.run();
        synchronized (checkpointLock) {
            capturedState = capturedLog;
            capturedLog = null;
            checkpointThread = null;
        }
        if (capturedState == null) throw new IllegalStateException("the environment is closed");
        try {
            dropUnflushed(capturedState.garbageFiles);
            flushAll();
            commit(capturedState, useTrailer);
        } catch (IOException e) {
            throw toStorageException("cannot sync the Xodus environment in " + directory, e);
        }
    }

    private void commit(LogCapture state, boolean useTrailer) throws IOException {
        long newBytes = state.highAddress - checkpoint().highAddress();
        boolean sameFiles =
                state.garbageFiles.isEmpty() && state.fullFileCount == checkpoint().fullFileCount();
        if (newBytes == 0 && sameFiles && (useTrailer || !commitMarker.hasTrailer())) return;

        ChecksummedFile tail = Objects.requireNonNull(state.tail);
        if (useTrailer && newBytes <= ChecksummedFile.MAX_PREALLOCATED_COMMIT_BYTES) {
            preallocate(tail);
        }
        if (!commitMarker.advance(state, sameFiles, useTrailer)) return;
        deleteGarbage(state.garbageFiles);
        if (useTrailer) commitMarker.overwritePreviousMarker();
    }

    private void preallocate(ChecksummedFile tail) throws IOException {
        flushLock.lock();
        try {
            tail.preallocate();
        } finally {
            flushLock.unlock();
        }
    }

    /**
     * Captures the log state if called through {@link #makeDurable}, which happens between
     * transactions. Other calls are ignored: Xodus also syncs at the end of a file, in the middle
     * of a transaction, and before it removes files.
     */
    @Override
    public void sync() {
        if (closing) return;
        requireUsable();
        synchronized (checkpointLock) {
            if (checkpointThread == Thread.currentThread()) capturedLog = captureLog();
        }
    }

    /**
     * Captures the current log state. Xodus removes files outside its commit lock, so the monitor
     * is needed to see the live files and the garbage files consistently.
     */
    private LogCapture captureLog() {
        synchronized (garbageFiles) {
            Map.Entry<Long, ChecksummedFile> lastFile = files.lastEntry();
            // An aborted transaction may leave an empty file at the end.
            if (lastFile != null && lastFile.getValue().length() == 0) {
                lastFile = files.lowerEntry(lastFile.getKey());
            }
            if (lastFile == null) return new LogCapture(0, null, 0, 0, List.copyOf(garbageFiles));
            ChecksummedFile tail = lastFile.getValue();
            try {
                return new LogCapture(
                        lastFile.getKey() + tail.length(),
                        tail,
                        tail.tailCrc(),
                        countFullFilesBefore(lastFile.getKey()),
                        List.copyOf(garbageFiles));
            } catch (IOException e) {
                throw toStorageException("cannot read " + path(lastFile.getKey()), e);
            }
        }
    }

    /** Returns the end address of the log. Must be called between transactions. */
    long highAddress() {
        return captureLog().highAddress;
    }

    /** Drops the buffered data of files that the new checkpoint no longer refers to. */
    private void dropUnflushed(List<ChecksummedFile> obsoleteFiles) {
        if (obsoleteFiles.isEmpty()) return;
        flushLock.lock();
        try {
            unflushedFiles.removeAll(obsoleteFiles);
        } finally {
            flushLock.unlock();
        }
    }

    /**
     * Deletes the files that were garbage when the checkpoint was captured. A file that was removed
     * later must stay, because the checkpoint may not cover the transaction that moved its content.
     */
    private void deleteGarbage(List<ChecksummedFile> obsoleteFiles) throws IOException {
        if (obsoleteFiles.isEmpty()) return;
        synchronized (garbageFiles) {
            garbageFiles.removeAll(obsoleteFiles);
        }
        for (ChecksummedFile file : obsoleteFiles) file.delete();
        io.syncDirectory(directory);
    }

    /**
     * Writes all buffered data to disk.
     *
     * @throws StorageException.NoSpaceException if the disk is full; a later call retries
     */
    void flush() {
        requireUsable();
        try {
            flushAll();
        } catch (IOException e) {
            throw toStorageException("cannot write the Xodus environment in " + directory, e);
        }
    }

    private void flushAll() throws IOException {
        flushLock.lock();
        try {
            for (ChecksummedFile file = unflushedFiles.peek();
                    file != null;
                    file = unflushedFiles.peek()) {
                if (!file.flush()) return; // the last file, which is still growing
                unflushedFiles.remove();
            }
        } finally {
            flushLock.unlock();
        }
    }

    /** Like {@link #flush}, but keeps the data buffered if the disk is full. */
    void tryFlush() {
        try {
            flush();
        } catch (StorageException.NoSpaceException e) {
            // The data stays buffered. If the disk is still full at the next transaction or sync,
            // that operation fails.
            diskFullListener.run();
        }
    }

    /** Sets the action to run whenever {@link #tryFlush} finds the disk full. */
    void setDiskFullListener(Runnable listener) {
        diskFullListener = listener;
    }

    /** Returns the number of buffered bytes. */
    long unflushedBytes() {
        long sum = 0;
        for (ChecksummedFile file : unflushedFiles) sum += file.unflushedBytes();
        return sum;
    }

    /** Reads and verifies bytes of one file, which an open transaction must keep from deletion. */
    byte[] read(long address, int count) {
        long position = address % checkpoint().fileBytes();
        ChecksummedFile file = files.get(address - position);
        byte[] bytes = new byte[count];
        if (file == null
                || new FileBlock(address - position, file).read(bytes, position, 0, count)
                        < count) {
            throw corruptionError(path(address - position) + " is missing or truncated");
        }
        return bytes;
    }

    // ---- DataReader and DataWriter, called by Xodus ----

    @Override
    public boolean isOpen() {
        return currentFile != null;
    }

    @Override
    public Block openOrCreateBlock(long address, long length) {
        requireUsable();
        if (currentFile != null) throw new IllegalStateException("another file is being written");
        ChecksummedFile file = files.get(address);
        if (file == null) {
            file =
                    ChecksummedFile.create(
                            io, path(address), checkpoint().fileBytes(), checkpoint().pageBytes());
            files.put(address, file);
        }
        if (file.length() != length) throw failTruncation(address, length);
        if (unflushedFiles.peekLast() != file) unflushedFiles.add(file);
        currentFile = file;
        currentAddress = address;
        return new FileBlock(address, file);
    }

    @Override
    public Block write(byte[] bytes, int offset, int count) {
        requireUsable();
        ChecksummedFile file = Objects.requireNonNull(currentFile, "no file is open for writing");
        file.append(bytes, offset, count);
        if (unflushedBytes() > MAX_BUFFERED_BYTES) tryFlush();
        return new FileBlock(currentAddress, file);
    }

    @Override
    public void truncateBlock(long address, long length) {
        throw failTruncation(address, length);
    }

    /**
     * Fails the store when Xodus tries to truncate its log. Xodus truncates durable data if it
     * cannot find its newest root on open, which means corruption. It truncates later data if a
     * transaction failed partway through its writes. The files are then intact, but its in-memory
     * state cannot be trusted.
     */
    private StorageException failTruncation(long address, long length) {
        if (address + length >= checkpoint().highAddress()) {
            return markFailed(
                    new StorageException.FatalException(
                            "Xodus failed while it wrote "
                                    + path(address)
                                    + "; restart this member",
                            null));
        }
        return markFailed(
                new StorageException.CorruptionException(
                        "Xodus found "
                                + path(address)
                                + " to be inconsistent; restart this member, and if that does not"
                                + " help, restore it from its peers or from a backup",
                        null));
    }

    @Override
    public void removeBlock(long address, RemoveBlockType type) {
        requireUsable();
        if (checkpoint().highAddress() == 0) throw failTruncation(address, 0);
        synchronized (garbageFiles) {
            ChecksummedFile file = files.remove(address);
            if (file != null) garbageFiles.add(file);
        }
    }

    /** Returns whether any files are waiting to be deleted after the next checkpoint. */
    boolean hasGarbage() {
        synchronized (garbageFiles) {
            return !garbageFiles.isEmpty();
        }
    }

    /** Stops appending to the current file. Reads are not affected. */
    @Override
    public void close() {
        currentFile = null;
    }

    /** Does nothing, because the directory is synced whenever a file is created. */
    @Override
    public void syncDirectory() {}

    /**
     * Always fails. Xodus calls this only to discard a corrupt log, which this backend disables.
     */
    @Override
    public void clear() {
        throw new StorageException.CorruptionException(
                "Xodus found the log in " + directory + " to be inconsistent; restore the member",
                null);
    }

    /**
     * Always succeeds, because the caller of {@link #open} or {@link #create} holds the directory
     * lock.
     */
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

    // ---- maintenance and shutdown ----

    /** Returns the size of the log files and the checkpoint file. */
    long sizeOnDisk() {
        long sum = Checkpoint.FILE_BYTES;
        for (ChecksummedFile file : files.values()) sum += file.length();
        return sum;
    }

    /** Reads all files and verifies their checksums. */
    void verify() {
        try {
            for (ChecksummedFile file : files.values()) file.verify();
        } catch (IOException e) {
            throw toStorageException("cannot read the Xodus environment in " + directory, e);
        }
    }

    /**
     * Signals that Xodus is about to close. Later syncs are ignored, so data that is not yet
     * durable is discarded.
     */
    void beginClose() {
        closing = true;
    }

    /** Closes all files. Must be called after Xodus has closed. */
    void closeAll() {
        try {
            for (ChecksummedFile file : files.values()) file.close();
            synchronized (garbageFiles) {
                for (ChecksummedFile file : garbageFiles) file.close();
            }
            commitMarker.close();
        } catch (IOException e) {
            throw toStorageException("cannot close the Xodus environment in " + directory, e);
        }
    }

    /** Deletes the files of an environment that is no longer referenced. */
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
                return file.read(output, position, offset, count, checksums);
            } catch (IOException e) {
                // Closing the store does not wait for the reads of open views.
                if (closing) throw new StorageException.ClosedException(path(address).toString());
                throw toStorageException("cannot read " + path(address), e);
            }
        }

        @Override
        public Block refresh() {
            return this;
        }
    }
}
