package io.quorate.backend.xodus;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.StorageException;

import jetbrains.exodus.ArrayByteIterable;
import jetbrains.exodus.ByteIterable;
import jetbrains.exodus.env.EnvironmentConfig;
import jetbrains.exodus.env.EnvironmentImpl;
import jetbrains.exodus.env.Environments;
import jetbrains.exodus.env.Store;
import jetbrains.exodus.env.StoreConfig;
import jetbrains.exodus.env.Transaction;
import jetbrains.exodus.io.DataReaderWriterProvider;
import jetbrains.exodus.log.LogConfig;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * One Xodus environment on {@link ChecksummedLogFiles}, with three stores: {@code data}, {@code
 * blobs} for the pieces of long values, and {@code meta}. Whatever Xodus throws leaves here as a
 * {@link StorageException}.
 *
 * <p>A generation numbers the environments of a directory: an install or a defragmentation fills
 * the next one. Safe for several threads, except that one at a time writes.
 */
final class XodusDatabase implements AutoCloseable {
    private final FileIo io;
    private final Path directory;
    private final long generation;
    private final ChecksummedLogFiles files;
    private final EnvironmentImpl environment;
    private final Store data;
    private final Store meta;
    private final ChunkedValues values;
    private volatile boolean closed;

    private XodusDatabase(
            FileIo io,
            Path directory,
            long generation,
            XodusSettings settings,
            ChecksummedLogFiles files,
            EnvironmentImpl environment) {
        this.io = io;
        this.directory = directory;
        this.generation = generation;
        this.files = files;
        this.environment = environment;
        Store[] stores = new Store[3];
        transact(transaction -> {
            stores[0] = openStore("data", transaction);
            stores[1] = openStore("blobs", transaction);
            stores[2] = openStore("meta", transaction);
        });
        data = stores[0];
        values = new ChunkedValues(stores[1], settings.chunkBytes());
        meta = stores[2];
    }

    private Store openStore(String name, Transaction transaction) {
        return environment.openStore(name, StoreConfig.WITHOUT_DUPLICATES, transaction);
    }

    /** Makes an empty environment, durable on return. */
    static XodusDatabase create(
            FileIo io,
            Path directory,
            long generation,
            XodusSettings settings,
            FailureLatch failure)
            throws IOException {
        ChecksummedLogFiles files =
                ChecksummedLogFiles.create(io, directory, prefix(generation), settings, failure);
        XodusDatabase database = openEnvironment(io, directory, generation, settings, files);
        try {
            database.sync();
            return database;
        } catch (RuntimeException e) {
            database.close();
            throw e;
        }
    }

    /** Opens an environment as of its last {@link #sync}. */
    static XodusDatabase open(
            FileIo io,
            Path directory,
            long generation,
            XodusSettings settings,
            FailureLatch failure)
            throws IOException {
        ChecksummedLogFiles files =
                ChecksummedLogFiles.open(io, directory, prefix(generation), failure);
        return openEnvironment(io, directory, generation, settings, files);
    }

    private static XodusDatabase openEnvironment(
            FileIo io,
            Path directory,
            long generation,
            XodusSettings settings,
            ChecksummedLogFiles files) {
        EnvironmentImpl environment = null;
        try {
            long highAddress = files.checkpoint().highAddress();
            XodusSettings effectiveSettings = withStoredGeometry(settings, files.checkpoint());
            environment =
                    callXodus(() ->
                            (EnvironmentImpl)
                                    Environments.newInstance(
                                            LogConfig.create(files, files),
                                            config(effectiveSettings)));
            // More is possible: garbage collection may have begun.
            if (files.highAddress() < highAddress) {
                throw new StorageException.CorruptionException(
                        "Xodus lost acknowledged transactions in "
                                + directory
                                + "; restore the member from its peers or from a backup",
                        null);
            }
            return new XodusDatabase(
                    io, directory, generation, effectiveSettings, files, environment);
        } catch (RuntimeException e) {
            files.beginClose();
            if (environment != null) environment.close();
            files.closeAll();
            throw e;
        }
    }

    /** File and page sizes cannot change during an environment's life. */
    private static XodusSettings withStoredGeometry(XodusSettings settings, Checkpoint checkpoint) {
        return new XodusSettings(
                checkpoint.fileBytes(), checkpoint.pageBytes(), settings.cacheBytes());
    }

    private static EnvironmentConfig config(XodusSettings settings) {
        return new EnvironmentConfig()
                // Only named: the files are given; the default would inspect the file system.
                .setLogDataReaderWriterProvider(
                        DataReaderWriterProvider.IN_MEMORY_READER_WRITER_PROVIDER)
                .setLogFileSize(settings.fileBytes() / 1024)
                .setLogCachePageSize(settings.pageBytes())
                .setLogCacheShared(false)
                .setMemoryUsage(settings.cacheBytes())
                .setLogDurableWrite(false)
                .setLogClearInvalid(false)
                .setLogSyncPeriod(Integer.MAX_VALUE)
                .setEnvMonitorTxnsExpirationTimeout(0)
                .setEnvMonitorTxnsTimeout(0)
                .setEnvCloseForcedly(true)
                .setGcFilesDeletionDelay(0)
                .setGcStartIn(0)
                .setManagementEnabled(false)
                .setEnvGatherStatistics(false);
    }

    static String prefix(long generation) {
        return "%08x".formatted(generation);
    }

    long generation() {
        return generation;
    }

    Store data() {
        return data;
    }

    Store meta() {
        return meta;
    }

    ChunkedValues values() {
        return values;
    }

    /**
     * Runs changes in one transaction and commits it, visible on return, durable after the next
     * {@link #sync}. When this throws, nothing was changed.
     */
    void update(Consumer<Transaction> changes) {
        // What an earlier transaction left in the heap for want of space goes first, or this fails.
        files.flush();
        transact(changes);
    }

    /** Needs no space at once, so that an environment can be opened on a full disk. */
    private void transact(Consumer<Transaction> changes) {
        try {
            // Exclusive, or Xodus' garbage collection could come in between and void it.
            Transaction transaction = environment.beginExclusiveTransaction();
            boolean committed = false;
            try {
                changes.accept(transaction);
                committed = transaction.commit();
            } finally {
                if (!committed && !transaction.isFinished()) transaction.abort();
            }
            if (!committed) throw new IllegalStateException("Xodus refused a transaction");
            files.tryFlush();
        } catch (RuntimeException e) {
            StorageException storageException = findStorageException(e);
            if (storageException != null) throw storageException;
            if (e instanceof IllegalArgumentException) throw e;
            throw files.markFailed(
                    new StorageException.FatalException(
                            "Xodus failed in " + directory + ": " + e + "; restart this member",
                            e));
        }
    }

    /** Makes all that was committed durable. Called by one thread, which nobody interrupts. */
    void sync() {
        files.makeDurable(environment::flushAndSync);
    }

    /** Counts what was made durable; higher after each {@link #sync} that had something to do. */
    long checkpointSequence() {
        return files.checkpoint().sequence();
    }

    /** Whether a force would give disk space back. */
    boolean hasGarbage() {
        return files.hasGarbage();
    }

    /** A point-in-time view; ends with {@code abort}, in any thread. */
    Transaction snapshot() {
        files.requireUsable();
        return callXodus(environment::beginReadonlyTransaction);
    }

    /**
     * Lets nothing succeed any more, the removal of its files neither; returns the first reason.
     */
    StorageException markFailed(StorageException cause) {
        return files.markFailed(cause);
    }

    void requireUsable() {
        files.requireUsable();
    }

    long sizeOnDisk() {
        return files.sizeOnDisk();
    }

    void verify() {
        files.verify();
    }

    /** Asks Xodus to collect garbage soon, in a thread of its own. */
    void collectGarbage() {
        environment.gc();
    }

    @Override
    public void close() {
        if (closed) return;
        closed = true;
        files.beginClose();
        try {
            callXodus(() -> {
                environment.close();
                return null;
            });
        } finally {
            files.closeAll();
        }
    }

    /**
     * Removes the files of an environment that is closed and that nothing refers to; where the disk
     * has failed, the next open does.
     */
    void delete() {
        if (files.hasFailed()) return;
        try {
            ChecksummedLogFiles.delete(io, directory, prefix(generation));
            io.syncDirectory(directory);
        } catch (IOException e) {
            throw StorageException.of("cannot remove what was replaced in " + directory, e);
        }
    }

    /** What a failed read means: damage is final, for this environment and for the caller. */
    StorageException onReadFailure(StorageException readFailure) {
        return readFailure instanceof StorageException.CorruptionException
                ? files.markFailed(readFailure)
                : readFailure;
    }

    /** Runs something that reads. */
    static <T> T callXodus(Supplier<T> call) {
        try {
            return call.get();
        } catch (RuntimeException e) {
            StorageException storageException = findStorageException(e);
            if (storageException != null) throw storageException;
            throw new StorageException.CorruptionException(
                    "Xodus cannot read what it wrote: "
                            + e
                            + "; restore the member from its peers or from a backup",
                    e);
        }
    }

    private static StorageException findStorageException(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof StorageException storageException) return storageException;
        }
        return null;
    }

    /** The bytes without copying where Xodus has them as an array of their own. */
    static byte[] bytes(ByteIterable iterable) {
        byte[] bytes = iterable.getBytesUnsafe();
        int length = iterable.getLength();
        return bytes.length == length ? bytes : Arrays.copyOf(bytes, length);
    }

    static ByteIterable iterable(byte[] bytes) {
        return new ArrayByteIterable(bytes);
    }
}
