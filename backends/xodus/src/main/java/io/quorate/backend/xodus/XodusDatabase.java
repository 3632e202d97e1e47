package io.quorate.backend.xodus;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import quorate.shaded.jetbrains.exodus.ArrayByteIterable;
import quorate.shaded.jetbrains.exodus.ByteIterable;
import quorate.shaded.jetbrains.exodus.ConfigurationStrategy;
import quorate.shaded.jetbrains.exodus.crypto.InvalidCipherParametersException;
import quorate.shaded.jetbrains.exodus.env.Cursor;
import quorate.shaded.jetbrains.exodus.env.EnvironmentConfig;
import quorate.shaded.jetbrains.exodus.env.EnvironmentImpl;
import quorate.shaded.jetbrains.exodus.env.Environments;
import quorate.shaded.jetbrains.exodus.env.Store;
import quorate.shaded.jetbrains.exodus.env.StoreConfig;
import quorate.shaded.jetbrains.exodus.env.StoreImpl;
import quorate.shaded.jetbrains.exodus.env.Transaction;
import quorate.shaded.jetbrains.exodus.env.TransactionBase;
import quorate.shaded.jetbrains.exodus.io.DataReaderWriterProvider;
import quorate.shaded.jetbrains.exodus.log.DataCorruptionException;
import quorate.shaded.jetbrains.exodus.log.LogConfig;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * A Xodus environment on {@link ChecksummedLogFiles}, with three stores: {@code data}, {@code
 * blobs} for the chunks of large values, and {@code meta}. All Xodus exceptions are converted to
 * {@link StorageException}.
 *
 * <p>The environments of a directory are numbered by generation; a snapshot install or a
 * defragmentation fills the environment of the next generation. Thread-safe, provided that writes
 * are serialized.
 */
final class XodusDatabase implements AutoCloseable {
    /** The interval at which the owner calls {@link #collectGarbage}. */
    static final int GC_INTERVAL_MILLIS = 1000;

    /** Values of this size bypass the page cache, in which they would displace the tree. */
    private static final int UNCACHED_VALUE_BYTES = 1024;

    private static final int COPY_BATCH_BYTES = 256 << 10;

    /** How the messages begin with which Xodus 2.0.1 rejects a malformed record. */
    private static final Pattern MALFORMED_RECORD =
            Pattern.compile(
                    "Bad compressed number|Invalid length of address|Try to load leaf with"
                            + "|Unexpected (loggable type|root page type|structure id)"
                            + "|Unknown loggable type|Can't read (expected|full page|loggable)");

    private final FileIo io;
    private final Path directory;
    private final long generation;
    private final long cacheBytes;
    private final ChecksummedLogFiles files;
    private final EnvironmentImpl environment;
    private final Store dataStore;
    private final Store blobStore;
    private final Store metaStore;
    private final ChunkedValues chunkedValues;
    private final TreeIndex index;
    private final CollectorThread collector;
    private volatile boolean closed;

    private XodusDatabase(
            FileIo io,
            Path directory,
            long generation,
            XodusSettings settings,
            ChecksummedLogFiles files,
            EnvironmentImpl environment,
            StorageEnv env) {
        this.io = io;
        this.directory = directory;
        this.generation = generation;
        this.files = files;
        this.environment = environment;
        cacheBytes = settings.pageCacheBytes() + settings.checksumCacheBytes();
        index = new TreeIndex(environment.getLog(), settings.indexBytes());
        // On a full disk, the records that garbage collection moves would accumulate on the heap.
        files.setDiskFullListener(() -> environment.getEnvironmentConfig().setGcEnabled(false));
        Store[] stores = new Store[3];
        runTransaction(transaction -> {
            stores[0] = openStore("data", transaction);
            stores[1] = openStore("blobs", transaction);
            stores[2] = openStore("meta", transaction);
        });
        dataStore = stores[0];
        blobStore = stores[1];
        chunkedValues = new ChunkedValues(blobStore, settings.chunkBytes());
        metaStore = stores[2];
        collector = new CollectorThread(environment, env);
    }

    private Store openStore(String name, Transaction transaction) {
        return environment.openStore(name, StoreConfig.WITHOUT_DUPLICATES, transaction);
    }

    /** Creates an empty environment, which is durable on return. */
    static XodusDatabase create(
            FileIo io,
            Path directory,
            long generation,
            XodusSettings settings,
            FailureLatch failureLatch)
            throws IOException {
        ChecksummedLogFiles files =
                ChecksummedLogFiles.create(
                        io, directory, filePrefix(generation), settings, failureLatch);
        XodusDatabase database =
                openEnvironment(io, directory, generation, settings, files, failureLatch.env());
        try {
            database.sync();
            return database;
        } catch (RuntimeException | Error e) {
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
            FailureLatch failureLatch)
            throws IOException {
        ChecksummedLogFiles files =
                ChecksummedLogFiles.open(
                        io, directory, filePrefix(generation), settings, failureLatch);
        return openEnvironment(io, directory, generation, settings, files, failureLatch.env());
    }

    private static XodusDatabase openEnvironment(
            FileIo io,
            Path directory,
            long generation,
            XodusSettings settings,
            ChecksummedLogFiles files,
            StorageEnv env) {
        EnvironmentImpl environment = null;
        try {
            long highAddress = files.checkpoint().highAddress();
            XodusSettings effectiveSettings = withStoredGeometry(settings, files.checkpoint());
            environment =
                    callXodus(() ->
                            (EnvironmentImpl)
                                    Environments.newInstance(
                                            LogConfig.create(files, files),
                                            config(effectiveSettings, highAddress > 0)));
            // The log may be longer, because garbage collection may already have started.
            if (files.highAddress() < highAddress) {
                throw new StorageException.CorruptionException(
                        "Xodus lost acknowledged transactions in "
                                + directory
                                + "; restore the member from its peers or from a backup",
                        null);
            }
            return new XodusDatabase(
                    io, directory, generation, effectiveSettings, files, environment, env);
        } catch (RuntimeException | Error e) {
            files.beginClose();
            if (environment != null) environment.close();
            files.closeAll();
            throw e;
        }
    }

    /** File and page sizes are fixed when an environment is created. */
    private static XodusSettings withStoredGeometry(XodusSettings settings, Checkpoint checkpoint) {
        return new XodusSettings(
                settings.part(),
                checkpoint.fileBytes(),
                checkpoint.pageBytes(),
                settings.cacheBytes());
    }

    private static EnvironmentConfig config(XodusSettings settings, boolean hasData) {
        return new EnvironmentConfig(ConfigurationStrategy.IGNORE)
                // Not used, because we supply the files. The default provider would inspect the
                // file system.
                .setLogDataReaderWriterProvider(
                        DataReaderWriterProvider.IN_MEMORY_READER_WRITER_PROVIDER)
                .setLogFileSize(settings.fileBytes() / 1024)
                .setLogCachePageSize(settings.pageBytes())
                .setLogCacheShared(false)
                .setLogCacheGenerationCount(settings.pageCacheWays())
                .setMemoryUsage(settings.pageCacheBytes())
                .setTreeMaxPageSize(settings.nodeRecords())
                .setGcMinUtilization(settings.minUtilizationPercent())
                .setLogDurableWrite(false)
                .setLogClearInvalid(false)
                .setLogSyncPeriod(Integer.MAX_VALUE)
                .setEnvMonitorTxnsExpirationTimeout(0)
                .setEnvMonitorTxnsTimeout(0)
                .setEnvCloseForcedly(true)
                .setGcFilesDeletionDelay(0)
                .setGcStartIn(0)
                .setGcRunPeriod(GC_INTERVAL_MILLIS)
                // Clean one file per transaction, which limits memory usage and commit latency.
                .setGcTransactionTimeout(0)
                // The saved statistics lack the deletions since the last garbage collection.
                .setGcUtilizationFromScratch(hasData)
                .setManagementEnabled(false)
                .setEnvGatherStatistics(false);
    }

    static String filePrefix(long generation) {
        return "%08x".formatted(generation);
    }

    long generation() {
        return generation;
    }

    Store dataStore() {
        return dataStore;
    }

    Store metaStore() {
        return metaStore;
    }

    ChunkedValues chunkedValues() {
        return chunkedValues;
    }

    /** Returns the value of a key of the data store in a read transaction, or null. */
    byte @Nullable [] get(Transaction transaction, ByteIterable key) {
        long root = ((TransactionBase) transaction).getTree((StoreImpl) dataStore).getRootAddress();
        TreeIndex.Entry entry = index.find(root, toByteArray(key));
        if (entry == null) return null;
        if (entry.valueBytes() < UNCACHED_VALUE_BYTES) {
            return chunkedValues.decode(transaction, index.value(entry));
        }
        // Too long for a reference to chunks, so the value follows the tag byte.
        return files.read(entry.valueAddress() + 1, entry.valueBytes() - 1);
    }

    /**
     * Applies changes in one transaction. They are visible on return, and durable after the next
     * {@link #sync}. If this method throws, nothing has changed.
     */
    void update(Consumer<Transaction> changes) {
        // Fail early if data that an earlier transaction buffered still does not fit on disk.
        files.flush();
        runTransaction(changes);
    }

    /**
     * Runs a transaction without requiring disk space, so that an environment can be opened on a
     * full disk.
     */
    private void runTransaction(Consumer<Transaction> changes) {
        try {
            // Exclusive, because a concurrent Xodus garbage collection could otherwise make the
            // commit fail.
            Transaction transaction = environment.beginExclusiveTransaction();
            boolean committed = false;
            try {
                changes.accept(transaction);
                committed = transaction.commit();
            } finally {
                if (!committed && !transaction.isFinished()) transaction.abort();
            }
            if (!committed) throw new IllegalStateException("Xodus failed to commit a transaction");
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

    /**
     * Makes all committed transactions durable, with a confirmed {@link Checkpoint}. This takes two
     * fsyncs in sequence. Must be called from a single thread that is never interrupted.
     */
    void sync() {
        files.makeDurable(environment::flushAndSync, /* useTrailer= */ false);
    }

    /**
     * Like {@link #sync}, but with one fsync, unless it starts or deletes a file. The checkpoint's
     * confirmation is durable only after the next sync.
     */
    void syncWithTrailer() {
        files.makeDurable(environment::flushAndSync, /* useTrailer= */ true);
    }

    /** Returns the durable end of the log. It increases with each sync that had data to sync. */
    long durableAddress() {
        return files.checkpoint().highAddress();
    }

    /** Returns the size of a data file, which was fixed when the environment was created. */
    long fileBytes() {
        return files.checkpoint().fileBytes();
    }

    /** Returns whether a sync would free disk space. */
    boolean hasGarbage() {
        return files.hasGarbage();
    }

    /** Begins a read-only transaction. It must be ended with {@code abort}, from any thread. */
    Transaction beginReadTransaction() {
        files.requireUsable();
        return callXodus(environment::beginReadonlyTransaction);
    }

    /**
     * Fails the environment permanently, which also prevents the deletion of its files. Returns the
     * first failure.
     */
    StorageException markFailed(StorageException cause) {
        return files.markFailed(cause);
    }

    long sizeOnDisk() {
        return files.sizeOnDisk();
    }

    void verify() {
        files.verify();
    }

    /**
     * Requests a background garbage collection, unless the disk is full. By itself, Xodus looks for
     * garbage only when it starts a new file, so it never reclaims space while it is idle. The
     * collection starts, and its files become garbage, only after earlier transactions have ended.
     */
    void collectGarbage() {
        if (collector.hasFailed()) return;
        try {
            files.flush();
        } catch (StorageException e) {
            return; // a full disk is retried at the next call; other failures have been reported
        }
        EnvironmentConfig config = environment.getEnvironmentConfig();
        if (!config.isGcEnabled()) config.setGcEnabled(true);
        environment.gc();
    }

    /** Returns whether the caller must now try to replace this environment with a copy. */
    boolean claimRewrite() {
        return collector.claimRewrite();
    }

    /** Copies all live records to an empty environment. There must be no concurrent updates. */
    void copyTo(XodusDatabase target) {
        Transaction source = beginReadTransaction();
        try {
            for (Store store : List.of(dataStore, blobStore, metaStore)) {
                try (Cursor cursor = store.openCursor(source)) {
                    boolean[] remaining = {callXodus(cursor::getNext)};
                    while (remaining[0]) {
                        target.update(transaction -> {
                            Store copy = target.openStore(store.getName(), transaction);
                            remaining[0] = copyBatch(cursor, copy, transaction);
                        });
                    }
                }
            }
        } finally {
            source.abort();
        }
    }

    /** Copies some records, starting at a cursor, and returns whether others remain. */
    private static boolean copyBatch(Cursor cursor, Store target, Transaction transaction) {
        for (long bytes = 0; bytes < COPY_BATCH_BYTES; ) {
            byte[] key = toByteArray(cursor.getKey());
            byte[] value = toByteArray(cursor.getValue());
            target.putRight(transaction, toByteIterable(key), toByteIterable(value));
            bytes += key.length + value.length;
            if (!cursor.getNext()) return false;
        }
        return true;
    }

    /** Returns the size of the caches and the write buffers. */
    long memoryBytes() {
        return Math.min(cacheBytes, files.sizeOnDisk())
                + index.memoryBytes()
                + files.unflushedBytes();
    }

    @Override
    public void close() {
        if (closed) return;
        closed = true;
        collector.close();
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
     * Deletes the files of a closed environment that is no longer referenced. After a permanent
     * failure, this is left to the next open.
     */
    void delete() {
        if (files.hasFailed()) return;
        try {
            ChecksummedLogFiles.delete(io, directory, filePrefix(generation));
            io.syncDirectory(directory);
        } catch (IOException e) {
            throw StorageException.of(
                    "cannot delete the replaced Xodus environment in " + directory, e);
        }
    }

    /**
     * Handles a read failure and returns the exception to throw. Corruption and fatal errors fail
     * the environment permanently.
     */
    StorageException onReadFailure(StorageException readFailure) {
        return readFailure instanceof StorageException.CorruptionException
                        || readFailure instanceof StorageException.FatalException
                ? files.markFailed(readFailure)
                : readFailure;
    }

    /**
     * Runs a read and converts Xodus's exceptions. Only evidence of damaged data becomes {@link
     * StorageException.CorruptionException}, because automatic membership replaces such a member.
     */
    static <T> T callXodus(Supplier<T> call) {
        try {
            return call.get();
        } catch (RuntimeException e) {
            StorageException storageException = findStorageException(e);
            if (storageException != null) throw storageException;
            if (!isCorruption(e)) {
                throw new StorageException.FatalException(
                        "Xodus failed: " + e + "; restart this member", e);
            }
            throw new StorageException.CorruptionException(
                    "Xodus cannot read its data: "
                            + e
                            + "; restore the member from its peers or from a backup",
                    e);
        }
    }

    /**
     * Returns whether Xodus has rejected data that passed the page checksums, such as a misplaced
     * file. Xodus blames the cipher if a log has no valid root, even if there is no cipher.
     */
    private static boolean isCorruption(RuntimeException e) {
        return e instanceof DataCorruptionException
                || e instanceof InvalidCipherParametersException
                || (e.getCause() == null
                        && MALFORMED_RECORD.matcher(String.valueOf(e.getMessage())).lookingAt());
    }

    private static @Nullable StorageException findStorageException(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof StorageException storageException) return storageException;
        }
        return null;
    }

    /**
     * Returns the content of an iterable, without copying if its backing array has the exact
     * length.
     */
    static byte[] toByteArray(ByteIterable iterable) {
        byte[] bytes = iterable.getBytesUnsafe();
        int length = iterable.getLength();
        return bytes.length == length ? bytes : Arrays.copyOf(bytes, length);
    }

    static ByteIterable toByteIterable(byte[] bytes) {
        return new ArrayByteIterable(bytes);
    }
}
