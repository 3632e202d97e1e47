package io.quorate.backend.xodus;

import io.quorate.spi.storage.DirectoryLock;
import io.quorate.spi.storage.IoThread;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.WriteBatch;

import jetbrains.exodus.ByteIterable;
import jetbrains.exodus.env.Cursor;
import jetbrains.exodus.env.Transaction;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A {@link StateStore} in a Xodus environment. Each commit is one transaction, written by a
 * dedicated thread that is never interrupted. Lazy commits are not synced: after a crash, the store
 * reverts to the last sync and the engine replays the log from there (invariants I2 and I4). Syncs
 * run on a second thread, concurrently with commits.
 *
 * <p>A snapshot install or a defragmentation fills a new environment and then switches to it. The
 * old environment is deleted when its last view closes.
 */
final class XodusStateStore implements StateStore {
    private final StorageEnv env;
    private final XodusSettings settings;
    private final AutoCloseable directoryLock;
    private final IoThread writer = new IoThread("quorate-state-commit");
    private final IoThread syncer = new IoThread("quorate-state-force");
    private final Set<DatabaseRef> databaseRefs = ConcurrentHashMap.newKeySet();
    private final FailureLatch failure;
    private final AtomicInteger queuedSyncs = new AtomicInteger();

    private volatile StateMetadata meta;
    private volatile LogPosition durableApplied;
    private volatile boolean closed;

    // Guarded by lock, which is never held during I/O.
    private final Object lock = new Object();
    private DatabaseRef current;
    // Reusable snapshots of the latest commit.
    private final Deque<ReadSnapshot> idleSnapshots = new ArrayDeque<>();
    private long commits;
    private long lastGeneration;
    private @Nullable XodusSnapshotInstaller installer;

    /**
     * A reference-counted environment. The store holds one reference while the environment is
     * active, and each read snapshot holds another.
     */
    private final class DatabaseRef {
        final XodusDatabase database;
        private final AtomicInteger references = new AtomicInteger(1);

        DatabaseRef(XodusDatabase database) {
            this.database = database;
            databaseRefs.add(this);
        }

        void retain() {
            references.incrementAndGet();
        }

        void release() {
            if (references.decrementAndGet() == 0 && !closed) syncer.execute(this::delete);
        }

        private void delete() {
            if (!databaseRefs.remove(this)) return;
            try {
                database.close();
                database.delete();
            } catch (StorageException.NoSpaceException e) {
                // The next open deletes the remaining files.
            } catch (StorageException e) {
                failure.markFailed(e);
            }
        }
    }

    private XodusStateStore(
            StorageEnv env,
            XodusSettings settings,
            AutoCloseable directoryLock,
            FailureLatch failure,
            XodusDatabase database) {
        this.env = env;
        this.settings = settings;
        this.directoryLock = directoryLock;
        this.failure = failure;
        current = new DatabaseRef(database);
        lastGeneration = database.generation();
        Transaction transaction = database.snapshot();
        meta = XodusDatabase.callXodus(() -> StateMetadata.read(database, transaction));
        transaction.abort();
        durableApplied = meta.applied();
    }

    /** Opens and recovers the state store in a directory, or creates a new one. */
    static XodusStateStore open(StorageEnv env) {
        XodusSettings settings = XodusSettings.ofState(env.settings());
        AutoCloseable directoryLock = DirectoryLock.acquire(env);
        boolean opened = false;
        IoThread opener = new IoThread("quorate-state-open");
        try {
            XodusStateStore store = opener.call(() -> openLocked(env, settings, directoryLock));
            opened = true;
            return store;
        } finally {
            opener.shutdown();
            if (!opened) DirectoryLock.release(directoryLock);
        }
    }

    private static XodusStateStore openLocked(
            StorageEnv env, XodusSettings settings, AutoCloseable directoryLock) {
        try {
            FailureLatch failure = new FailureLatch(env);
            XodusDatabase database =
                    CurrentGeneration.openCurrent(
                            env, StorageProvider.Part.STATE, settings, failure);
            return new XodusStateStore(env, settings, directoryLock, failure, database);
        } catch (IOException e) {
            throw StorageException.of("cannot open the state in " + env.directory(), e);
        }
    }

    private void requireUsable() {
        if (closed) throw new StorageException.ClosedException("Xodus state store");
        failure.throwIfFailed();
    }

    @Override
    public LogPosition applied() {
        requireUsable();
        return meta.applied();
    }

    @Override
    public LogPosition durableApplied() {
        requireUsable();
        return durableApplied;
    }

    @Override
    public CompletableFuture<Void> commit(
            WriteBatch batch, LogPosition position, Durability durability) {
        requireUsable();
        long startNanos = System.nanoTime();
        writer.call(() -> commitOnThread(batch, position));
        return switch (durability) {
            case LAZY -> CompletableFuture.completedFuture(null);
            case SYNC -> {
                CompletableFuture<Void> done = new CompletableFuture<>();
                syncer.execute(() -> sync(done, startNanos));
                yield done;
            }
        };
    }

    private Void commitOnThread(WriteBatch batch, LogPosition position) {
        requireUsable();
        StateMetadata before = meta;
        if (position.index() < before.applied().index()) {
            throw new IllegalArgumentException(
                    "cannot commit at index "
                            + position.index()
                            + ": already at index "
                            + before.applied().index());
        }
        XodusDatabase database = currentDatabase();
        StateMetadata[] after = new StateMetadata[1];
        database.update(transaction -> {
            StateWriter stateWriter = new StateWriter(database, transaction, before);
            stateWriter.apply(batch);
            after[0] = stateWriter.finish(position);
        });
        publish(after[0]);
        // Files that Xodus has garbage-collected are deleted only by a sync.
        if (database.hasGarbage() && queuedSyncs.get() == 0) {
            queuedSyncs.incrementAndGet();
            syncer.execute(() -> {
                queuedSyncs.decrementAndGet();
                syncQuietly();
            });
        }
        return null;
    }

    private XodusDatabase currentDatabase() {
        synchronized (lock) {
            return current.database;
        }
    }

    private void publish(StateMetadata after) {
        List<ReadSnapshot> old;
        synchronized (lock) {
            meta = after;
            commits++;
            old = List.copyOf(idleSnapshots);
            idleSnapshots.clear();
        }
        for (ReadSnapshot snapshot : old) snapshot.release().run();
    }

    private void sync(CompletableFuture<Void> done, long startNanos) {
        try {
            requireUsable();
            syncCurrent();
            env.observe(StorageEnv.Timing.STATE_COMMIT, System.nanoTime() - startNanos);
            done.complete(null);
        } catch (StorageException e) {
            done.completeExceptionally(e);
        }
    }

    private void syncQuietly() {
        try {
            if (!closed && !failure.hasFailed()) syncCurrent();
        } catch (StorageException e) {
            // After a full disk, the next sync retries. Any other failure has already been
            // reported.
        }
    }

    private void syncCurrent() {
        DatabaseRef ref;
        LogPosition syncedPosition;
        synchronized (lock) {
            ref = current;
            syncedPosition = meta.applied();
        }
        ref.database.sync();
        synchronized (lock) {
            if (current == ref) durableApplied = syncedPosition;
        }
    }

    @Override
    public ReadView view() {
        requireUsable();
        return new XodusReadView(acquireSnapshot(), () -> closed, this::returnSnapshot);
    }

    private ReadSnapshot acquireSnapshot() {
        DatabaseRef ref;
        long commitNumber;
        synchronized (lock) {
            ReadSnapshot reusable = idleSnapshots.poll();
            if (reusable != null) return reusable;
            ref = current;
            ref.retain();
            commitNumber = commits;
        }
        try {
            XodusDatabase database = ref.database;
            Transaction transaction = database.snapshot();
            LogPosition position =
                    XodusDatabase.callXodus(() -> StateMetadata.read(database, transaction))
                            .applied();
            return new ReadSnapshot(
                    database,
                    transaction,
                    position,
                    commitNumber,
                    () -> endSnapshot(ref, transaction));
        } catch (StorageException e) {
            ref.release();
            // Xodus throws if it is closed during a read; that is not corruption.
            if (closed) throw new StorageException.ClosedException("Xodus state store");
            throw e;
        }
    }

    private void returnSnapshot(ReadSnapshot snapshot) {
        synchronized (lock) {
            if (snapshot.commitNumber() == commits) {
                idleSnapshots.push(snapshot);
                return;
            }
        }
        snapshot.release().run();
    }

    private void endSnapshot(DatabaseRef ref, Transaction transaction) {
        if (!closed) transaction.abort();
        ref.release();
    }

    @Override
    public SnapshotInstaller beginInstall(LogPosition position) {
        requireUsable();
        synchronized (lock) {
            if (installer != null) {
                throw new IllegalStateException(
                        "another snapshot installer is open; close it first");
            }
            installer = new XodusSnapshotInstaller(this, position);
            return installer;
        }
    }

    void endInstall() {
        synchronized (lock) {
            installer = null;
        }
    }

    /** Creates an empty environment of the next generation, which is not yet active. */
    XodusDatabase createDatabase() {
        requireUsable();
        long generation;
        synchronized (lock) {
            generation = ++lastGeneration;
        }
        try {
            return XodusDatabase.create(env.io(), env.directory(), generation, settings, failure);
        } catch (IOException e) {
            throw translate("cannot create a Xodus environment in " + env.directory(), e);
        }
    }

    private StorageException translate(String operation, IOException e) {
        StorageException exception = StorageException.of(operation, e);
        if (exception instanceof StorageException.FatalException) failure.markFailed(exception);
        return exception;
    }

    /** Makes a loaded and synced environment the active one. */
    void replace(XodusDatabase database, StateMetadata after) {
        writer.call(() -> replaceOnThread(database, after));
    }

    private Void replaceOnThread(XodusDatabase database, StateMetadata after) {
        requireUsable();
        try {
            CurrentGeneration.write(env.io(), env.directory(), database.generation());
        } catch (IOException e) {
            StorageException exception =
                    StorageException.of(
                            "cannot switch to the new Xodus environment in " + env.directory(), e);
            // It is unknown which environment is active until the next open, so the new one must
            // not be deleted.
            throw exception instanceof StorageException.FatalException
                    ? database.markFailed(exception)
                    : exception;
        }
        DatabaseRef old;
        synchronized (lock) {
            old = current;
            current = new DatabaseRef(database);
            durableApplied = after.applied();
        }
        publish(after);
        old.release();
        return null;
    }

    @Override
    public long sizeOnDisk() {
        requireUsable();
        return currentDatabase().sizeOnDisk();
    }

    @Override
    public long sizeInUse() {
        requireUsable();
        return meta.liveBytes();
    }

    /** Copies the live data into a new environment. Blocks commits, but not views. */
    @Override
    public void defragment() {
        requireUsable();
        writer.call(this::defragmentOnThread);
        // Wait until the sync thread has deleted the old environment, so that the caller sees the
        // freed space.
        syncer.call(() -> null);
    }

    private Void defragmentOnThread() {
        DatabaseRef ref;
        synchronized (lock) {
            ref = current;
            ref.retain(); // keep the environment alive during the copy
        }
        try {
            return copyOnThread(ref.database);
        } finally {
            ref.release();
        }
    }

    private Void copyOnThread(XodusDatabase source) {
        BulkLoader loader = new BulkLoader(createDatabase());
        boolean done = false;
        try {
            replaceOnThread(loader.database(), copy(source, loader));
            done = true;
        } finally {
            if (!done) loader.discard();
        }
        return null;
    }

    private StateMetadata copy(XodusDatabase source, BulkLoader loader) {
        Transaction transaction = source.snapshot();
        try (Cursor cursor = source.data().openCursor(transaction)) {
            while (XodusDatabase.callXodus(cursor::getNext)) {
                ByteIterable key = XodusDatabase.iterable(XodusDatabase.bytes(cursor.getKey()));
                byte[] value =
                        XodusDatabase.callXodus(
                                () -> source.values().decode(transaction, cursor.getValue()));
                loader.put(key, value);
            }
            return loader.finish(meta.applied());
        } catch (StorageException e) {
            throw source.onReadFailure(e);
        } finally {
            transaction.abort();
        }
    }

    @Override
    public void verify() {
        requireUsable();
        DatabaseRef ref;
        synchronized (lock) {
            ref = current;
            ref.retain();
        }
        try {
            ref.database.verify();
        } finally {
            ref.release();
        }
    }

    @Override
    public void close() {
        XodusSnapshotInstaller openInstaller;
        synchronized (lock) {
            if (closed) return;
            openInstaller = installer;
        }
        if (openInstaller != null) openInstaller.close();
        synchronized (lock) {
            if (closed) return;
            closed = true;
        }
        writer.shutdown();
        try {
            syncer.call(() -> {
                for (DatabaseRef ref : databaseRefs) ref.database.close();
                return null;
            });
        } finally {
            syncer.shutdown();
            DirectoryLock.release(directoryLock);
        }
    }
}
