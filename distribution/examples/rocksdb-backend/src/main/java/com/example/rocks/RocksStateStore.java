package com.example.rocks;

import io.quorate.spi.storage.DirectoryLock;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.FormatMarker;
import io.quorate.spi.storage.IoThread;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.WriteBatch;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/**
 * A {@link StateStore} on RocksDB. A stored key is the byte 1, the keyspace ID, and the key. A
 * commit is one write batch, a sync is a memtable flush, and a view is a RocksDB snapshot. A
 * snapshot install fills a new database, and switches to it by atomically replacing the {@code
 * CURRENT-DB} file.
 */
final class RocksStateStore implements StateStore {
    private static final String POINTER_FILE = "CURRENT-DB";

    private final StorageEnv env;
    private final long cacheBytes;
    private final long memtableBytes;
    private final AutoCloseable directoryLock;
    private final IoThread flusher = new IoThread("rocks-flush");

    // Guarded by this.
    private RocksDatabase database;
    private CommitMetadata metadata;
    private int lastDatabaseNumber;
    private RocksSnapshotInstaller installer;

    private volatile LogPosition durableApplied;
    private final AtomicReference<StorageException> failure = new AtomicReference<>();
    private volatile boolean closed;

    private RocksStateStore(
            StorageEnv env, long cacheBytes, long memtableBytes, AutoCloseable directoryLock)
            throws IOException {
        this.env = env;
        this.cacheBytes = cacheBytes;
        this.memtableBytes = memtableBytes;
        this.directoryLock = directoryLock;
        if (FormatMarker.find(env.io(), env.directory()).isEmpty()) createPointerFile();
        new FormatMarker(RocksStorageProvider.NAME, StorageProvider.Part.STATE, 1)
                .verifyOrCreate(env.io(), env.directory());
        DirectoryLock.recover(env.io(), env.directory());
        Pointer pointer = readPointer();
        lastDatabaseNumber = pointer.databaseNumber;
        deleteStaleDatabases();
        database = openDatabase(lastDatabaseNumber);
        metadata = CommitMetadata.decode(database.get(CommitMetadata.KEY));
        durableApplied = metadata.applied();
        if (durableApplied.index() < pointer.syncedIndex) {
            database.release();
            throw new StorageException.CorruptionException(
                    database.path()
                            + " has lost durable commits; restore the member from its"
                            + " peers or a backup",
                    null);
        }
    }

    /**
     * Writes the pointer file of a new directory. The pointer file is written before the format
     * marker and the first database, so if either of those exists, a missing pointer file means
     * corruption.
     */
    private void createPointerFile() throws IOException {
        for (Path entry : env.io().list(env.directory())) {
            String name = entry.getFileName().toString();
            if (name.equals(POINTER_FILE) || name.startsWith("db-")) return;
        }
        writePointer(new Pointer(1, 0));
    }

    static RocksStateStore open(StorageEnv env) {
        RocksSettings settings = RocksSettings.of(env);
        AutoCloseable lock = DirectoryLock.acquire(env);
        boolean opened = false;
        try {
            RocksStateStore store =
                    new RocksStateStore(env, settings.cacheBytes(), settings.memtableBytes(), lock);
            opened = true;
            return store;
        } catch (IOException e) {
            throw StorageException.of("cannot open the state store in " + env.directory(), e);
        } finally {
            if (!opened) DirectoryLock.release(lock);
        }
    }

    private RocksDatabase openDatabase(int number) {
        return new RocksDatabase(
                env.directory().resolve("db-" + number), cacheBytes, memtableBytes);
    }

    /**
     * The content of {@code CURRENT-DB}. RocksDB treats corruption at the end of its manifest as a
     * torn write and opens an earlier state, so the last synced index is recorded here to detect
     * that.
     *
     * @param databaseNumber the number of the active database
     * @param syncedIndex the log index up to which that database is known to be durable
     */
    private record Pointer(int databaseNumber, long syncedIndex) {
        private static Pointer parse(String line) {
            String[] numbers = line.split(" ", 2);
            return new Pointer(Integer.parseInt(numbers[0]), Long.parseLong(numbers[1]));
        }

        @Override
        public String toString() {
            return databaseNumber + " " + syncedIndex;
        }
    }

    private Pointer readPointer() throws IOException {
        Path path = env.directory().resolve(POINTER_FILE);
        if (!Files.exists(path)) {
            throw new StorageException.CorruptionException(
                    path + " is missing; restore the member", null);
        }
        String text = Files.readString(path, StandardCharsets.ISO_8859_1);
        // The line is written twice, to detect corruption.
        String[] lines = text.split("\n", -1);
        if (lines.length == 2 && lines[0].equals(lines[1])) return Pointer.parse(lines[0]);
        throw new StorageException.CorruptionException(
                path + " is corrupt; restore the member", null);
    }

    private void updatePointer(RocksDatabase activeDatabase, LogPosition syncedPosition)
            throws IOException {
        String name = activeDatabase.path().getFileName().toString();
        int number = Integer.parseInt(name.substring("db-".length()));
        writePointer(new Pointer(number, syncedPosition.index()));
    }

    private void writePointer(Pointer pointer) throws IOException {
        String line = pointer.toString();
        FileIo io = env.io();
        Path tempFile = env.directory().resolve(POINTER_FILE + DirectoryLock.TEMP_SUFFIX);
        if (io.exists(tempFile)) io.delete(tempFile);
        try (FileIo.Channel channel = io.open(tempFile, FileIo.Mode.CREATE_NEW)) {
            channel.write(
                    ByteBuffer.wrap((line + "\n" + line).getBytes(StandardCharsets.ISO_8859_1)), 0);
            channel.sync(true);
        }
        io.rename(tempFile, env.directory().resolve(POINTER_FILE));
        io.syncDirectory(env.directory());
    }

    private void deleteStaleDatabases() throws IOException {
        try (Stream<Path> entries = Files.list(env.directory())) {
            for (Path entry : entries.toList()) {
                String name = entry.getFileName().toString();
                if (name.startsWith("db-") && !name.equals("db-" + lastDatabaseNumber)) {
                    RocksDatabase.delete(entry);
                }
            }
        }
    }

    private void requireUsable() {
        if (closed) throw new StorageException.ClosedException("RocksDB state store");
        StorageException cause = failure.get();
        if (cause != null) throw cause;
    }

    /**
     * Fails the store permanently on a fatal error or corruption, because its content is then
     * unknown. Returns its argument.
     */
    StorageException reportIfFatal(StorageException e) {
        boolean permanent =
                e instanceof StorageException.FatalException
                        || e instanceof StorageException.CorruptionException;
        if (permanent && failure.compareAndSet(null, e)) env.reportFailure(e);
        return e;
    }

    @Override
    public synchronized LogPosition applied() {
        requireUsable();
        return metadata.applied();
    }

    @Override
    public LogPosition durableApplied() {
        requireUsable();
        return durableApplied;
    }

    @Override
    public synchronized CompletableFuture<Void> commit(
            WriteBatch batch, LogPosition position, Durability durability) {
        requireUsable();
        if (position.index() < metadata.applied().index()) {
            throw new IllegalArgumentException(
                    "cannot commit at index "
                            + position.index()
                            + ": already at index "
                            + metadata.applied().index());
        }
        try (BatchWriter writer = new BatchWriter(database, metadata)) {
            writer.apply(batch);
            metadata = writer.write(position);
        } catch (StorageException e) {
            throw reportIfFatal(e);
        }
        if (durability == Durability.LAZY) return CompletableFuture.completedFuture(null);
        CompletableFuture<Void> future = new CompletableFuture<>();
        RocksDatabase targetDatabase = database;
        targetDatabase.retain();
        flusher.execute(() -> flush(targetDatabase, position, future));
        return future;
    }

    private void flush(
            RocksDatabase targetDatabase, LogPosition position, CompletableFuture<Void> future) {
        long startNanos = System.nanoTime();
        try {
            targetDatabase.flush();
            markSynced(targetDatabase, position);
            env.observe(StorageEnv.Timing.STATE_COMMIT, System.nanoTime() - startNanos);
            future.complete(null);
        } catch (StorageException e) {
            future.completeExceptionally(reportIfFatal(e));
        } finally {
            targetDatabase.release();
        }
    }

    /**
     * Records a completed flush. Runs on the flush thread, where an interrupt of the caller cannot
     * close the file.
     */
    private synchronized void markSynced(RocksDatabase targetDatabase, LogPosition position) {
        if (targetDatabase != database) return;
        try {
            updatePointer(database, position);
        } catch (IOException e) {
            throw StorageException.of("cannot write " + POINTER_FILE + " in " + env.directory(), e);
        }
        durableApplied = position;
    }

    @Override
    public synchronized ReadView view() {
        requireUsable();
        return new RocksReadView(this, database, metadata.applied());
    }

    @Override
    public synchronized SnapshotInstaller beginInstall(LogPosition position) {
        requireUsable();
        if (installer != null) {
            throw new IllegalStateException("another snapshot installer is open; close it first");
        }
        lastDatabaseNumber++;
        RocksDatabase targetDatabase = openDatabase(lastDatabaseNumber);
        installer = new RocksSnapshotInstaller(this, targetDatabase, position);
        return installer;
    }

    synchronized void endInstall() {
        installer = null;
    }

    /** Replaces the active database with a loaded and flushed one. */
    synchronized void replace(RocksDatabase installedDatabase, CommitMetadata installedMetadata) {
        requireUsable();
        IoThread thread = new IoThread("rocks-install");
        try {
            thread.call(() -> {
                try {
                    updatePointer(installedDatabase, installedMetadata.applied());
                    return null;
                } catch (IOException e) {
                    throw reportIfFatal(
                            StorageException.of("cannot install " + installedDatabase.path(), e));
                }
            });
        } finally {
            thread.shutdown();
        }
        RocksDatabase oldDatabase = database;
        database = installedDatabase;
        metadata = installedMetadata;
        durableApplied = installedMetadata.applied();
        oldDatabase.markForDeletion();
        oldDatabase.release();
    }

    static byte[] toStoredKey(Keyspace keyspace, byte[] key) {
        byte[] storedKey = new byte[2 + key.length];
        storedKey[0] = 1;
        storedKey[1] = (byte) keyspace.id();
        System.arraycopy(key, 0, storedKey, 2, key.length);
        return storedKey;
    }

    @Override
    public synchronized long sizeOnDisk() {
        requireUsable();
        return database.sizeOnDisk();
    }

    @Override
    public synchronized long sizeInUse() {
        requireUsable();
        return metadata.liveBytes();
    }

    @Override
    public void defragment() {
        CompletableFuture<Void> compaction;
        // The task is queued under the lock, so that a concurrent close waits for it.
        synchronized (this) {
            requireUsable();
            RocksDatabase targetDatabase = database;
            targetDatabase.retain();
            compaction =
                    CompletableFuture.runAsync(() -> compact(targetDatabase), flusher::execute);
        }
        IoThread.await(compaction);
    }

    private void compact(RocksDatabase targetDatabase) {
        try {
            LogPosition position = applied();
            targetDatabase.compact();
            markSynced(targetDatabase, position);
        } catch (StorageException e) {
            throw reportIfFatal(e);
        } finally {
            targetDatabase.release();
        }
    }

    @Override
    public synchronized void verify() {
        requireUsable();
        try {
            database.verify();
        } catch (StorageException e) {
            throw reportIfFatal(e);
        }
    }

    @Override
    public void close() {
        RocksSnapshotInstaller abandonedInstaller;
        synchronized (this) {
            if (closed) return;
            closed = true;
            abandonedInstaller = installer;
        }
        // Its database would otherwise keep flushing into a directory that is no longer locked.
        if (abandonedInstaller != null) abandonedInstaller.close();
        flusher.shutdown();
        database.release();
        DirectoryLock.release(directoryLock);
    }
}
