package com.example.rocks;

import io.quorate.spi.storage.StorageException;

import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.FlushOptions;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** A reference-counted RocksDB instance and its options. */
final class RocksDatabase implements AutoCloseable {
    static {
        RocksDB.loadLibrary();
    }

    private final Path path;
    private final LRUCache cache;
    private final BloomFilter bloomFilter = new BloomFilter(10);
    private final Options options;
    private final WriteOptions writeOptions = new WriteOptions().setDisableWAL(true);
    private final WriteOptions syncOptions = new WriteOptions().setSync(true);
    private final FlushOptions flushOptions = new FlushOptions().setWaitForFlush(true);
    private final ReadOptions readOptions = new ReadOptions().setVerifyChecksums(true);
    private final RocksDB rocks;
    private int refCount = 1; // guarded by this
    private boolean deleteOnClose; // guarded by this

    RocksDatabase(Path path, long cacheBytes, long memtableBytes) {
        ManifestVerifier.verify(path);
        this.path = path;
        cache = new LRUCache(cacheBytes);
        options =
                new Options()
                        .setCreateIfMissing(true)
                        .setParanoidChecks(true)
                        .setParanoidFileChecks(true)
                        .setWriteBufferSize(memtableBytes)
                        .setUseFsync(true)
                        .setKeepLogFileNum(2)
                        .setTableFormatConfig(
                                new BlockBasedTableConfig()
                                        .setBlockCache(cache)
                                        .setFilterPolicy(bloomFilter)
                                        .setVerifyCompression(true));
        try {
            rocks = RocksDB.open(options, path.toString());
        } catch (RocksDBException e) {
            throw toStorageException("cannot open " + path, e);
        }
    }

    Path path() {
        return path;
    }

    RocksDB rocks() {
        return rocks;
    }

    ReadOptions readOptions() {
        return readOptions;
    }

    /** Adds a reference. */
    synchronized void retain() {
        refCount++;
    }

    /** Releases a reference. The last release closes the database. */
    void release() {
        synchronized (this) {
            if (--refCount > 0) return;
        }
        rocks.close();
        readOptions.close();
        flushOptions.close();
        writeOptions.close();
        syncOptions.close();
        options.close();
        bloomFilter.close();
        cache.close();
        if (deleteOnClose) delete(path);
    }

    /** Arranges for the files to be deleted when the last reference is released. */
    synchronized void markForDeletion() {
        deleteOnClose = true;
    }

    byte[] get(byte[] key) {
        try {
            return rocks.get(readOptions, key);
        } catch (RocksDBException e) {
            throw toStorageException("cannot read " + path, e);
        }
    }

    /** Writes a batch to RocksDB's WAL, and syncs it. */
    void writeSynced(WriteBatch batch) throws RocksDBException {
        rocks.write(syncOptions, batch);
    }

    /** Writes a batch without RocksDB's WAL. It is durable after the next {@link #flush}. */
    void write(WriteBatch batch) {
        try {
            rocks.write(writeOptions, batch);
        } catch (RocksDBException e) {
            throw toStorageException("cannot write " + path, e);
        }
    }

    void flush() {
        try {
            rocks.flush(flushOptions);
        } catch (RocksDBException e) {
            throw toStorageException("cannot flush " + path, e);
        }
    }

    void compact() {
        flush();
        try {
            rocks.compactRange();
        } catch (RocksDBException e) {
            throw toStorageException("cannot compact " + path, e);
        }
    }

    void verify() {
        try {
            rocks.verifyChecksum();
        } catch (RocksDBException e) {
            throw toStorageException("cannot verify " + path, e);
        }
    }

    long sizeOnDisk() {
        try (Stream<Path> files = Files.list(path)) {
            return files.mapToLong(file -> file.toFile().length()).sum();
        } catch (IOException e) {
            throw new StorageException.FatalException("cannot list " + path + ": " + e, e);
        }
    }

    /** Converts a RocksDB error to the matching {@link StorageException}. */
    static StorageException toStorageException(String operation, RocksDBException e) {
        String message = operation + ": " + e.getMessage();
        Status status = e.getStatus();
        if (status != null && status.getCode() == Status.Code.Corruption) {
            return new StorageException.CorruptionException(
                    message + "; restore the member from its peers or a backup", e);
        }
        if (status != null && status.getSubCode() == Status.SubCode.NoSpace) {
            return new StorageException.NoSpaceException(message + "; free space", e);
        }
        if (message.contains("No such file") || message.contains("does not exist")) {
            return new StorageException.CorruptionException(
                    message + "; restore the member from its peers or a backup", e);
        }
        return new StorageException.FatalException(
                message + "; check the disk, then restart this member", e);
    }

    static void delete(Path path) {
        if (!Files.exists(path)) return;
        try (Stream<Path> files = Files.walk(path)) {
            for (Path file : files.sorted((a, b) -> b.compareTo(a)).toList()) Files.delete(file);
        } catch (IOException e) {
            throw new StorageException.FatalException("cannot remove " + path + ": " + e, e);
        }
    }

    @Override
    public void close() {
        release();
    }
}
