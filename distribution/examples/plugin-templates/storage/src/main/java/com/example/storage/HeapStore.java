package com.example.storage;

import io.quorate.spi.storage.DirectoryLock;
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
import io.quorate.spi.storage.WriteBatch.Op;
import io.quorate.spi.storage.WriteBatch.Put;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Implements the {@link StateStore} contract with a {@link HeapState} and a {@link Journal}. A lazy
 * commit changes only the heap, because the engine can replay it from the Raft log. A synced commit
 * writes all changes since the previous sync. Writers synchronize on the store, and readers take no
 * lock.
 */
final class HeapStore implements StateStore {
    private static final FormatMarker FORMAT_MARKER =
            new FormatMarker(HeapStorage.NAME, StorageProvider.Part.STATE, 1);
    private static final long DEFRAGMENT_MARGIN_BYTES = 1 << 20;

    private final StorageEnv env;
    private final AutoCloseable directoryLock;
    private final IoThread ioThread;
    private final Journal journal;
    private final List<Op> unsyncedOps = new ArrayList<>();
    private final AtomicReference<SnapshotInstaller> installer = new AtomicReference<>();
    private volatile HeapState state;
    private volatile LogPosition durableApplied;
    private volatile StorageException failure;
    private volatile boolean closed;

    private interface IoAction {
        void run() throws IOException;
    }

    HeapStore(StorageEnv env) {
        this.env = env;
        this.directoryLock = DirectoryLock.acquire(env);
        this.ioThread = new IoThread(HeapStorage.NAME + "-io");
        this.journal = new Journal(env.io(), env.directory());
        try {
            runIo(() -> {
                // The format marker is written last, so if it exists, a missing journal means
                // corruption.
                if (FormatMarker.find(env.io(), env.directory()).isEmpty()) journal.create();
                FORMAT_MARKER.verifyOrCreate(env.io(), env.directory());
                DirectoryLock.recover(env.io(), env.directory());
                state = journal.replay();
            });
            markDurable();
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    /**
     * Runs file I/O on a thread that is never interrupted. Any error other than a full disk fails
     * the store permanently.
     */
    private synchronized void runIo(IoAction action) {
        requireUsable();
        ioThread.call(() -> {
            try {
                action.run();
                return null;
            } catch (IOException e) {
                StorageException error = StorageException.of("cannot use " + env.directory(), e);
                if (error instanceof StorageException.FatalException) {
                    failure = error;
                    env.reportFailure(error);
                }
                throw error;
            }
        });
    }

    private HeapState currentState() {
        if (closed) throw new StorageException.ClosedException("state store " + HeapStorage.NAME);
        if (failure != null) throw failure;
        return state;
    }

    /** Throws whatever {@link #currentState} throws, for callers that do not need its result. */
    private void requireUsable() {
        currentState();
    }

    private void markDurable() {
        unsyncedOps.clear();
        durableApplied = state.applied();
    }

    @Override
    public synchronized CompletableFuture<Void> commit(
            WriteBatch batch, LogPosition position, Durability durability) {
        if (position.index() < applied().index()) {
            throw new IllegalArgumentException(
                    "cannot commit at " + position + ": already at " + applied());
        }
        state = state.with(new ChangeSet(position, batch.ops()));
        unsyncedOps.addAll(batch.ops());
        try {
            if (durability == Durability.SYNC) sync();
            return CompletableFuture.completedFuture(null);
        } catch (StorageException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private void sync() {
        runIo(() -> journal.append(new ChangeSet(state.applied(), unsyncedOps)));
        markDurable();
        try {
            if (journal.bytes() > 2 * state.bytes() + DEFRAGMENT_MARGIN_BYTES) defragment();
        } catch (StorageException.NoSpaceException e) {
            // The commit is durable, and the next sync retries the defragmentation.
        }
    }

    @Override
    public synchronized void defragment() {
        runIo(() -> journal.replace(journal.stage("base", state.asChanges())));
        markDurable();
    }

    @Override
    public LogPosition applied() {
        return currentState().applied();
    }

    @Override
    public LogPosition durableApplied() {
        requireUsable();
        return durableApplied;
    }

    @Override
    public ReadView view() {
        return new HeapReadView(currentState());
    }

    @Override
    public long sizeOnDisk() {
        return Math.max(journal.bytes(), sizeInUse());
    }

    @Override
    public long sizeInUse() {
        return currentState().bytes();
    }

    @Override
    public void verify() {
        runIo(journal::replay);
    }

    @Override
    public SnapshotInstaller beginInstall(LogPosition position) {
        requireUsable();
        SnapshotInstaller newInstaller = new Installer(position);
        if (installer.compareAndSet(null, newInstaller)) return newInstaller;
        throw new IllegalStateException("another snapshot installer is open; close it first");
    }

    @Override
    public synchronized void close() {
        if (closed) return;
        closed = true;
        ioThread.shutdown();
        DirectoryLock.release(directoryLock);
    }

    /** Collects the records of a snapshot and then replaces the state with them. */
    private final class Installer implements SnapshotInstaller {
        private static final Comparator<Put> ORDER =
                Comparator.comparingInt((Put record) -> record.keyspace().id())
                        .thenComparing(Put::key, Arrays::compareUnsigned);

        private final ChangeSet records;
        private Put lastRecord;
        private Journal.StagedFile stagedFile;

        Installer(LogPosition position) {
            records = new ChangeSet(position, new ArrayList<>());
        }

        private void requireOpen() {
            if (installer.get() != this) throw new StorageException.ClosedException("install");
        }

        @Override
        public void put(Keyspace keyspace, byte[] key, byte[] value) {
            requireOpen();
            Put record = new Put(keyspace, key, value);
            if (lastRecord != null && ORDER.compare(lastRecord, record) >= 0) {
                throw new IllegalArgumentException(
                        "keyspace IDs and keys must be in ascending order");
            }
            records.ops().add(record);
            lastRecord = record;
        }

        @Override
        public void prepare() {
            requireOpen();
            if (stagedFile == null) runIo(() -> stagedFile = journal.stage("install", records));
        }

        @Override
        public void commit() {
            prepare();
            synchronized (HeapStore.this) {
                runIo(() -> journal.replace(stagedFile));
                state = HeapState.EMPTY.with(records);
                markDurable();
            }
            installer.set(null);
        }

        @Override
        public void close() {
            synchronized (HeapStore.this) {
                boolean abandoned = installer.compareAndSet(this, null) && stagedFile != null;
                if (abandoned && !closed && failure == null) {
                    runIo(() -> journal.discard(stagedFile));
                }
            }
        }
    }
}
