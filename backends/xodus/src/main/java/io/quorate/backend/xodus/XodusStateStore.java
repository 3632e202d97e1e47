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

import org.jspecify.annotations.Nullable;

import quorate.shaded.jetbrains.exodus.env.Transaction;

import java.io.IOException;
import java.lang.System.Logger.Level;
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
    private static final System.Logger LOG =
            System.getLogger(XodusStateStore.class.getPackageName());

    private final StorageEnv env;
    private final XodusSettings settings;
    private final AutoCloseable directoryLock;
    private final IoThread writer = new IoThread("quorate-state-commit");
    private final IoThread syncer = new IoThread("quorate-state-sync");
    private final Set<DatabaseRef> databaseRefs = ConcurrentHashMap.newKeySet();
    private final FailureLatch failureLatch;

    private final Runnable unwatchSyncer;

    private volatile StateMetadata metadata;
    private volatile LogPosition durableApplied;
    private volatile boolean closed;

    /** Held for the whole of a defragmentation. */
    private final Object defragmentationLock = new Object();

    private @Nullable Defragmentation defragmentation; // confined to the writer thread

    // Guarded by lock, which is never held during I/O.
    private final Object lock = new Object();
    private DatabaseRef currentRef;
    // Reusable snapshots of the latest commit.
    private final Deque<ReadSnapshot> idleSnapshots = new ArrayDeque<>();
    private long commitCount;
    private long lastGenerationNumber;
    private @Nullable XodusSnapshotInstaller installer;

    /**
     * A reference-counted environment. The store holds one reference while the environment is
     * active, and each read snapshot holds another.
     */
    private final class DatabaseRef {
        final XodusDatabase database;
        private final AtomicInteger refCount = new AtomicInteger(1);

        DatabaseRef(XodusDatabase database) {
            this.database = database;
            databaseRefs.add(this);
        }

        void retain() {
            refCount.incrementAndGet();
        }

        void release() {
            if (refCount.decrementAndGet() == 0 && !closed) syncer.execute(this::delete);
        }

        private void delete() {
            if (!databaseRefs.remove(this)) return;
            try {
                database.close();
                database.delete();
            } catch (StorageException.NoSpaceException e) {
                // The next open deletes the remaining files.
            } catch (StorageException e) {
                failureLatch.markFailed(e);
            }
        }
    }

    private XodusStateStore(
            StorageEnv env,
            XodusSettings settings,
            AutoCloseable directoryLock,
            FailureLatch failureLatch,
            XodusDatabase database) {
        this.env = env;
        this.settings = settings;
        this.directoryLock = directoryLock;
        this.failureLatch = failureLatch;
        currentRef = new DatabaseRef(database);
        lastGenerationNumber = database.generation();
        Transaction transaction = database.beginReadTransaction();
        metadata = XodusDatabase.callXodus(() -> StateMetadata.read(database, transaction));
        transaction.abort();
        durableApplied = metadata.applied();
        unwatchSyncer = env.watchThread("quorate-state-sync", syncer::execute);
    }

    /** Opens and recovers the state store in a directory, or creates a new one. */
    static XodusStateStore open(StorageEnv env) {
        XodusSettings settings = XodusSettings.forState(env);
        AutoCloseable directoryLock = DirectoryLock.acquire(env);
        boolean opened = false;
        IoThread opener = new IoThread("quorate-state-open");
        try {
            XodusStateStore store = opener.call(() -> openLocked(env, settings, directoryLock));
            opened = true;
            store.shrinkFilesToBudget();
            GcTimer.start(
                    store.syncer::execute,
                    () -> store.failureLatch.runInBackground(store::reclaimSpace));
            return store;
        } finally {
            opener.shutdown();
            if (!opened) DirectoryLock.release(directoryLock);
        }
    }

    private static XodusStateStore openLocked(
            StorageEnv env, XodusSettings settings, AutoCloseable directoryLock) {
        try {
            FailureLatch failureLatch = new FailureLatch(env);
            XodusDatabase database =
                    CurrentGeneration.openCurrent(
                            env, StorageProvider.Part.STATE, settings, failureLatch);
            try {
                return new XodusStateStore(env, settings, directoryLock, failureLatch, database);
            } catch (RuntimeException e) {
                database.close();
                throw e;
            }
        } catch (IOException e) {
            throw StorageException.of("cannot open the state store in " + env.directory(), e);
        }
    }

    /**
     * Rewrites a store that was created with more memory. Garbage collection of one of its files
     * can take almost twice the file's size on the heap. Closes the store if this throws.
     */
    private void shrinkFilesToBudget() {
        long fileBytes;
        synchronized (lock) {
            fileBytes = currentRef.database.fileBytes();
        }
        if (fileBytes <= Math.max(settings.fileBytes(), env.memoryBudgetBytes())) return;
        LOG.log(Level.INFO, "defragmenting the state store to fit its files to the memory budget");
        try {
            defragment();
        } catch (StorageException.NoSpaceException e) {
            LOG.log(
                    Level.WARNING,
                    "the state store's files exceed the memory budget, and the disk is too full to"
                            + " rewrite them; free space and run etcdctl defrag");
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    private void requireUsable() {
        if (closed) throw new StorageException.ClosedException("Xodus state store");
        failureLatch.throwIfFailed();
    }

    @Override
    public LogPosition applied() {
        requireUsable();
        return metadata.applied();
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
        writer.call(() -> commitOnWriterThread(batch, position));
        return switch (durability) {
            case LAZY -> CompletableFuture.completedFuture(null);
            case SYNC -> {
                CompletableFuture<Void> future = new CompletableFuture<>();
                syncer.execute(() -> syncAndComplete(future, startNanos));
                yield future;
            }
        };
    }

    private Void commitOnWriterThread(WriteBatch batch, LogPosition position) {
        requireUsable();
        StateMetadata previousMetadata = metadata;
        if (position.index() < previousMetadata.applied().index()) {
            throw new IllegalArgumentException(
                    "cannot commit at index "
                            + position.index()
                            + ": already at index "
                            + previousMetadata.applied().index());
        }
        XodusDatabase database = currentDatabase();
        StateMetadata[] newMetadata = new StateMetadata[1];
        database.update(transaction -> {
            StateWriter stateWriter = new StateWriter(database, transaction, previousMetadata);
            stateWriter.apply(batch);
            newMetadata[0] = stateWriter.finish(position);
        });
        publishMetadata(newMetadata[0]);
        if (defragmentation != null) defragmentation.onCommit(batch);
        return null;
    }

    private XodusDatabase currentDatabase() {
        synchronized (lock) {
            return currentRef.database;
        }
    }

    private void publishMetadata(StateMetadata newMetadata) {
        List<ReadSnapshot> staleSnapshots;
        synchronized (lock) {
            metadata = newMetadata;
            commitCount++;
            staleSnapshots = List.copyOf(idleSnapshots);
            idleSnapshots.clear();
        }
        for (ReadSnapshot snapshot : staleSnapshots) snapshot.release().run();
    }

    private void syncAndComplete(CompletableFuture<Void> future, long startNanos) {
        try {
            requireUsable();
            syncCurrentDatabase();
            env.observe(StorageEnv.Timing.STATE_COMMIT, System.nanoTime() - startNanos);
            future.complete(null);
        } catch (StorageException e) {
            future.completeExceptionally(e);
        } catch (RuntimeException | Error e) {
            future.completeExceptionally(failureLatch.markUnexpected(e));
        }
    }

    /** Runs periodically on the sync thread. */
    private void reclaimSpace() {
        if (closed || failureLatch.hasFailed()) return;
        XodusDatabase database = currentDatabase();
        if (database.claimRewrite()) {
            env.background().execute(() -> failureLatch.runInBackground(this::defragment));
        }
        database.collectGarbage();
        // An open transaction defers garbage collection.
        List<ReadSnapshot> unusedSnapshots;
        synchronized (lock) {
            unusedSnapshots = List.copyOf(idleSnapshots);
            idleSnapshots.clear();
        }
        for (ReadSnapshot snapshot : unusedSnapshots) snapshot.release().run();
        // Files that Xodus has garbage-collected are deleted only by a sync.
        if (database.hasGarbage()) syncQuietly();
    }

    private void syncQuietly() {
        try {
            if (!closed && !failureLatch.hasFailed()) syncCurrentDatabase();
        } catch (StorageException e) {
            // If the disk was full, the next sync retries. Any other failure has already been
            // reported.
        }
    }

    private void syncCurrentDatabase() {
        DatabaseRef ref;
        LogPosition syncedPosition;
        synchronized (lock) {
            ref = currentRef;
            syncedPosition = metadata.applied();
        }
        ref.database.sync();
        synchronized (lock) {
            if (currentRef == ref) durableApplied = syncedPosition;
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
            ReadSnapshot idleSnapshot = idleSnapshots.poll();
            if (idleSnapshot != null) return idleSnapshot;
            ref = currentRef;
            ref.retain();
            commitNumber = commitCount;
        }
        try {
            XodusDatabase database = ref.database;
            Transaction transaction = database.beginReadTransaction();
            LogPosition position =
                    XodusDatabase.callXodus(() -> StateMetadata.read(database, transaction))
                            .applied();
            return new ReadSnapshot(
                    database,
                    transaction,
                    position,
                    commitNumber,
                    () -> releaseSnapshot(ref, transaction));
        } catch (StorageException e) {
            ref.release();
            // Xodus throws if it is closed during a read; that is not corruption.
            if (closed) throw new StorageException.ClosedException("Xodus state store");
            throw e;
        }
    }

    private void returnSnapshot(ReadSnapshot snapshot) {
        synchronized (lock) {
            if (snapshot.commitNumber() == commitCount) {
                idleSnapshots.push(snapshot);
                return;
            }
        }
        snapshot.release().run();
    }

    private void releaseSnapshot(DatabaseRef ref, Transaction transaction) {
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

    /**
     * Creates an empty environment with the next generation (sequence) number. It becomes active
     * only when the store switches to it.
     */
    XodusDatabase createDatabase() {
        requireUsable();
        long generationNumber;
        synchronized (lock) {
            generationNumber = ++lastGenerationNumber;
        }
        try {
            return XodusDatabase.create(
                    env.io(), env.directory(), generationNumber, settings, failureLatch);
        } catch (IOException e) {
            throw toStorageException("cannot create a Xodus environment in " + env.directory(), e);
        }
    }

    private StorageException toStorageException(String operation, IOException e) {
        StorageException exception = StorageException.of(operation, e);
        if (exception instanceof StorageException.FatalException) {
            failureLatch.markFailed(exception);
        }
        return exception;
    }

    /** Makes a loaded and synced environment the active one. */
    void switchToDatabase(XodusDatabase database, StateMetadata newMetadata) {
        writer.call(() -> switchOnWriterThread(database, newMetadata));
    }

    private Void switchOnWriterThread(XodusDatabase database, StateMetadata newMetadata) {
        requireUsable();
        try {
            CurrentGeneration.activate(env.io(), env.directory(), database.generation());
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
        defragmentation = null;
        DatabaseRef oldRef;
        synchronized (lock) {
            oldRef = currentRef;
            currentRef = new DatabaseRef(database);
            durableApplied = newMetadata.applied();
        }
        publishMetadata(newMetadata);
        oldRef.release();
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
        return metadata.liveBytes();
    }

    @Override
    public long memoryBytes() {
        requireUsable();
        long sum = 0;
        for (DatabaseRef ref : databaseRefs) sum += ref.database.memoryBytes();
        return sum;
    }

    /** Copies the live data into a new environment. Commits wait for at most one step of that. */
    @Override
    public void defragment() {
        synchronized (defragmentationLock) {
            requireUsable();
            BulkLoader target = new BulkLoader(syncer.call(this::createDatabase));
            try {
                writer.call(() -> defragmentation = new Defragmentation(currentDatabase(), target));
                while (!writer.call(() -> continueDefragmentation(target))) continue;
            } finally {
                writer.call(() -> defragmentation = null);
                // This also waits until the old environment is deleted, so that the caller sees the
                // freed space.
                syncer.call(() -> discardUnlessActivated(target));
            }
        }
    }

    /** Returns whether the defragmentation has ended, which a snapshot install also causes. */
    private boolean continueDefragmentation(BulkLoader target) {
        requireUsable();
        if (defragmentation == null) return true;
        if (!defragmentation.step()) return false;
        switchOnWriterThread(target.database(), target.finish(metadata.applied()));
        return true;
    }

    private Void discardUnlessActivated(BulkLoader target) {
        if (databaseRefs.stream().noneMatch(ref -> ref.database == target.database())) {
            target.discard();
        }
        return null;
    }

    @Override
    public void verify() {
        requireUsable();
        DatabaseRef ref;
        synchronized (lock) {
            ref = currentRef;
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
        unwatchSyncer.run();
        // A defragmentation ends at its next step.
        synchronized (defragmentationLock) {
            writer.shutdown();
        }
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
