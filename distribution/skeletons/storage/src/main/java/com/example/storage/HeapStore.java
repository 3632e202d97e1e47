package com.example.storage;

import io.quorate.spi.storage.Applied;
import io.quorate.spi.storage.DirectoryLock;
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
 * The laws of {@link StateStore} over a {@link State} and its {@link Journal}. A lazy commit
 * changes the heap alone, since the Raft log can replay it; a forced one writes all since the last.
 * Writers hold the monitor, and readers take no lock.
 */
final class HeapStore implements StateStore {
    private static final Stamp STAMP = new Stamp(HeapStorage.NAME, StorageProvider.Part.STATE, 1);
    private static final long SLACK_BYTES = 1 << 20;

    private final StorageEnv env;
    private final AutoCloseable lock;
    private final IoThread thread;
    private final Journal journal;
    private final List<Op> unwritten = new ArrayList<>();
    private final AtomicReference<Install> install = new AtomicReference<>();
    private volatile State state;
    private volatile Applied durable;
    private volatile StorageException failure;
    private volatile boolean closed;

    private interface DiskWork {
        void run() throws IOException;
    }

    HeapStore(StorageEnv env) {
        this.env = env;
        this.lock = DirectoryLock.take(env);
        this.thread = new IoThread(HeapStorage.NAME + "-io");
        this.journal = new Journal(env.io(), env.directory());
        try {
            onDisk(() -> {
                // The stamp comes last: where it exists, a missing journal is corruption.
                if (Stamp.find(env.io(), env.directory()).isEmpty()) journal.create();
                STAMP.checkOrWrite(env.io(), env.directory());
                DirectoryLock.recover(env.io(), env.directory());
                state = journal.replay();
            });
            written();
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    /** Works where no interrupt can close a file. Any error of the disk but a full one is final. */
    private synchronized void onDisk(DiskWork work) {
        usable();
        thread.call(() -> {
            try {
                work.run();
                return null;
            } catch (IOException e) {
                StorageException error = StorageException.of("cannot use " + env.directory(), e);
                if (error instanceof StorageException.Fatal) {
                    failure = error;
                    env.report(error);
                }
                throw error;
            }
        });
    }

    private State usable() {
        if (closed) throw new StorageException.Closed("state store " + HeapStorage.NAME);
        if (failure != null) throw failure;
        return state;
    }

    private void written() {
        unwritten.clear();
        durable = state.applied();
    }

    @Override
    public synchronized CompletableFuture<Void> commit(
            WriteBatch batch, Applied at, Durability durability) {
        if (at.index() < applied().index()) {
            throw new IllegalArgumentException("commit at " + at + " after " + applied());
        }
        state = state.with(new Changes(at, batch.ops()));
        unwritten.addAll(batch.ops());
        try {
            if (durability == Durability.FORCE) force();
            return CompletableFuture.completedFuture(null);
        } catch (StorageException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private void force() {
        onDisk(() -> journal.append(new Changes(state.applied(), unwritten)));
        written();
        try {
            if (journal.bytes() > 2 * state.bytes() + SLACK_BYTES) defragment();
        } catch (StorageException.NoSpace e) {
            // The commit is durable, and the next one tries again.
        }
    }

    @Override
    public synchronized void defragment() {
        onDisk(() -> journal.replace(journal.draft("base", state.asChanges())));
        written();
    }

    @Override
    public Applied applied() {
        return usable().applied();
    }

    @Override
    public Applied durableApplied() {
        usable();
        return durable;
    }

    @Override
    public ReadView view() {
        return new View(usable());
    }

    @Override
    public long sizeOnDisk() {
        return Math.max(journal.bytes(), sizeInUse());
    }

    @Override
    public long sizeInUse() {
        return usable().bytes();
    }

    @Override
    public void verify() {
        onDisk(journal::replay);
    }

    @Override
    public Install beginInstall(Applied at) {
        usable();
        Install begun = new Feed(at);
        if (install.compareAndSet(null, begun)) return begun;
        throw new IllegalStateException("another install is open; close it first");
    }

    @Override
    public synchronized void close() {
        if (closed) return;
        closed = true;
        thread.finish();
        DirectoryLock.release(lock);
    }

    /** A whole state on its way in. */
    private final class Feed implements Install {
        private static final Comparator<Put> ORDER =
                Comparator.comparingInt((Put row) -> row.keyspace().id())
                        .thenComparing(Put::key, Arrays::compareUnsigned);

        private final Changes rows;
        private Put last;
        private Journal.Draft draft;

        Feed(Applied at) {
            rows = new Changes(at, new ArrayList<>());
        }

        private void requireOpen() {
            if (install.get() != this) throw new StorageException.Closed("install");
        }

        @Override
        public void put(Keyspace keyspace, byte[] key, byte[] value) {
            requireOpen();
            Put row = new Put(keyspace, key, value);
            if (last != null && ORDER.compare(last, row) >= 0) {
                throw new IllegalArgumentException("the rows of an install must ascend");
            }
            rows.ops().add(row);
            last = row;
        }

        @Override
        public void prepare() {
            requireOpen();
            if (draft == null) onDisk(() -> draft = journal.draft("install", rows));
        }

        @Override
        public void commit() {
            prepare();
            synchronized (HeapStore.this) {
                onDisk(() -> journal.replace(draft));
                state = State.EMPTY.with(rows);
                written();
            }
            install.set(null);
        }

        @Override
        public void close() {
            synchronized (HeapStore.this) {
                boolean abandoned = install.compareAndSet(this, null) && draft != null;
                if (abandoned && !closed && failure == null) onDisk(() -> journal.discard(draft));
            }
        }
    }
}
