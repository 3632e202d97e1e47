package com.example.rocks;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.storage.Applied;
import io.quorate.spi.storage.DirectoryLock;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.Install;
import io.quorate.spi.storage.IoThread;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.Stamp;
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
 * The state in RocksDB: a row's key is a one, the id of its keyspace, and its key. A commit is one
 * write batch, a force is a flush, a view is a snapshot, an install is another database that takes
 * the place of the first by a rename of {@code CURRENT-DB}.
 */
final class RocksStateStore implements StateStore {
    private static final String POINTER = "CURRENT-DB";

    private final StorageEnv env;
    private final long cacheBytes;
    private final long memtableBytes;
    private final AutoCloseable directoryLock;
    private final IoThread flusher = new IoThread("rocks-flush");

    // Guarded by this.
    private Database database;
    private Meta meta;
    private int databases;
    private boolean installing;

    private volatile Applied durable;
    private final AtomicReference<StorageException> failure = new AtomicReference<>();
    private volatile boolean closed;

    private RocksStateStore(
            StorageEnv env, long cacheBytes, long memtableBytes, AutoCloseable directoryLock)
            throws IOException {
        this.env = env;
        this.cacheBytes = cacheBytes;
        this.memtableBytes = memtableBytes;
        this.directoryLock = directoryLock;
        if (Stamp.find(env.io(), env.directory()).isEmpty()) create();
        new Stamp(RocksStorageProvider.NAME, StorageProvider.Part.STATE, 1)
                .checkOrWrite(env.io(), env.directory());
        DirectoryLock.recover(env.io(), env.directory());
        Pointer found = pointer();
        databases = found.database;
        deleteLeftovers();
        database = database(databases);
        meta = Meta.decode(database.get(Meta.KEY));
        durable = meta.applied();
        if (durable.index() < found.forced) {
            database.release();
            throw new StorageException.Corruption(
                    database.path()
                            + " lost commits that it had made durable; restore the member from its"
                            + " peers or a backup",
                    null);
        }
    }

    /**
     * Writes the pointer of a new directory. It precedes the stamp and the first database, so where
     * either exists, a missing pointer is corruption.
     */
    private void create() throws IOException {
        for (Path entry : env.io().list(env.directory())) {
            String name = entry.getFileName().toString();
            if (name.equals(POINTER) || name.startsWith("db-")) return;
        }
        write(new Pointer(1, 0));
    }

    static RocksStateStore open(StorageEnv env) {
        Settings settings = env.settings();
        long cache = settings.bytes("cache-bytes", 64L << 20, 1L << 20, 1L << 40);
        long memtable = settings.bytes("memtable-bytes", 64L << 20, 64L << 10, 4L << 30);
        settings.refuseUnknown();
        AutoCloseable lock = DirectoryLock.take(env);
        boolean opened = false;
        try {
            RocksStateStore store = new RocksStateStore(env, cache, memtable, lock);
            opened = true;
            return store;
        } catch (IOException e) {
            throw StorageException.of("cannot open the state in " + env.directory(), e);
        } finally {
            if (!opened) DirectoryLock.release(lock);
        }
    }

    private Database database(int number) {
        return new Database(env.directory().resolve("db-" + number), cacheBytes, memtableBytes);
    }

    /**
     * What {@code CURRENT-DB} says. RocksDB takes damage at the end of its manifest for a write
     * that was cut short, and opens as of before; so what it has forced is remembered here too.
     *
     * @param database number of the current one
     * @param forced index up to which it is durable at least
     */
    private record Pointer(int database, long forced) {
        private static Pointer parse(String line) {
            String[] numbers = line.split(" ", 2);
            return new Pointer(Integer.parseInt(numbers[0]), Long.parseLong(numbers[1]));
        }

        @Override
        public String toString() {
            return database + " " + forced;
        }
    }

    private Pointer pointer() throws IOException {
        Path path = env.directory().resolve(POINTER);
        if (!Files.exists(path)) {
            throw new StorageException.Corruption(path + " is missing; restore the member", null);
        }
        String text = Files.readString(path, StandardCharsets.ISO_8859_1);
        // Written twice, so that damage shows.
        String[] lines = text.split("\n", -1);
        if (lines.length == 2 && lines[0].equals(lines[1])) return Pointer.parse(lines[0]);
        throw new StorageException.Corruption(path + " is damaged; restore the member", null);
    }

    private void point(Database current, Applied forced) throws IOException {
        String name = current.path().getFileName().toString();
        int number = Integer.parseInt(name.substring("db-".length()));
        write(new Pointer(number, forced.index()));
    }

    private void write(Pointer pointer) throws IOException {
        String line = pointer.toString();
        FileIo io = env.io();
        Path draft = env.directory().resolve(POINTER + DirectoryLock.DRAFT_SUFFIX);
        if (io.exists(draft)) io.delete(draft);
        try (FileIo.Channel channel = io.open(draft, FileIo.Mode.CREATE_NEW)) {
            channel.write(
                    ByteBuffer.wrap((line + "\n" + line).getBytes(StandardCharsets.ISO_8859_1)), 0);
            channel.force(true);
        }
        io.rename(draft, env.directory().resolve(POINTER));
        io.forceDirectory(env.directory());
    }

    private void deleteLeftovers() throws IOException {
        try (Stream<Path> entries = Files.list(env.directory())) {
            for (Path entry : entries.toList()) {
                String name = entry.getFileName().toString();
                if (name.startsWith("db-") && !name.equals("db-" + databases)) {
                    Database.delete(entry);
                }
            }
        }
    }

    private void requireUsable() {
        if (closed) throw new StorageException.Closed("state store rocks");
        StorageException failed = failure.get();
        if (failed != null) throw failed;
    }

    /** After a failed write, or a failed read, nobody knows what is there. */
    StorageException told(StorageException e) {
        boolean last =
                e instanceof StorageException.Fatal || e instanceof StorageException.Corruption;
        if (last && failure.compareAndSet(null, e)) env.report(e);
        return e;
    }

    @Override
    public synchronized Applied applied() {
        requireUsable();
        return meta.applied();
    }

    @Override
    public Applied durableApplied() {
        requireUsable();
        return durable;
    }

    @Override
    public synchronized CompletableFuture<Void> commit(
            WriteBatch batch, Applied at, Durability durability) {
        requireUsable();
        if (at.index() < meta.applied().index()) {
            throw new IllegalArgumentException(
                    "commit at index " + at.index() + " after " + meta.applied().index());
        }
        try (RowWriter rows = new RowWriter(database, meta)) {
            rows.apply(batch);
            meta = rows.write(at);
        } catch (StorageException e) {
            throw told(e);
        }
        if (durability == Durability.LAZY) return CompletableFuture.completedFuture(null);
        CompletableFuture<Void> done = new CompletableFuture<>();
        Database target = database;
        target.retain();
        flusher.execute(() -> flush(target, at, done));
        return done;
    }

    private void flush(Database target, Applied at, CompletableFuture<Void> done) {
        long begin = System.nanoTime();
        try {
            target.flush();
            forced(target, at);
            env.observe(StorageEnv.Timing.STATE_COMMIT, System.nanoTime() - begin);
            done.complete(null);
        } catch (StorageException e) {
            done.completeExceptionally(told(e));
        } finally {
            target.release();
        }
    }

    /** On the flusher's thread: an interrupt of a caller must not close the file. */
    private synchronized void forced(Database target, Applied at) {
        if (target != database) return;
        try {
            point(database, at);
        } catch (IOException e) {
            throw StorageException.of("cannot write " + POINTER + " in " + env.directory(), e);
        }
        durable = at;
    }

    @Override
    public synchronized ReadView view() {
        requireUsable();
        return new RocksView(this, database, meta.applied());
    }

    @Override
    public synchronized Install beginInstall(Applied at) {
        requireUsable();
        if (installing) {
            throw new IllegalStateException("another install is open; close it first");
        }
        databases++;
        Database target = database(databases);
        installing = true;
        return new RocksInstall(this, target, at);
    }

    synchronized void endInstall() {
        installing = false;
    }

    /** Puts a filled and flushed database in the place of the present one. */
    synchronized void replace(Database filled, Meta filledMeta) {
        requireUsable();
        IoThread thread = new IoThread("rocks-install");
        try {
            thread.call(() -> {
                try {
                    point(filled, filledMeta.applied());
                    return null;
                } catch (IOException e) {
                    throw told(StorageException.of("cannot install " + filled.path(), e));
                }
            });
        } finally {
            thread.finish();
        }
        Database old = database;
        database = filled;
        meta = filledMeta;
        durable = filledMeta.applied();
        old.doom();
        old.release();
    }

    static byte[] key(Keyspace keyspace, byte[] key) {
        byte[] row = new byte[2 + key.length];
        row[0] = 1;
        row[1] = (byte) keyspace.id();
        System.arraycopy(key, 0, row, 2, key.length);
        return row;
    }

    @Override
    public synchronized long sizeOnDisk() {
        requireUsable();
        return database.sizeOnDisk();
    }

    @Override
    public synchronized long sizeInUse() {
        requireUsable();
        return meta.liveBytes();
    }

    @Override
    public void defragment() {
        Database target;
        synchronized (this) {
            requireUsable();
            target = database;
            target.retain();
        }
        try {
            flusher.call(() -> {
                Applied at = applied();
                target.compact();
                forced(target, at);
                return null;
            });
        } catch (StorageException e) {
            throw told(e);
        } finally {
            target.release();
        }
    }

    @Override
    public synchronized void verify() {
        requireUsable();
        try {
            database.verify();
        } catch (StorageException e) {
            throw told(e);
        }
    }

    @Override
    public void close() {
        synchronized (this) {
            if (closed) return;
            closed = true;
        }
        flusher.finish();
        database.release();
        DirectoryLock.release(directoryLock);
    }
}
