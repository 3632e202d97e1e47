package io.quorate.backend.file.lsm;

import io.quorate.spi.storage.IoThread;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.Semaphore;

/**
 * Installs a snapshot as a single SSTable. A dedicated thread writes the file, and the caller
 * blocks when it is {@link #MAX_PENDING_CHUNKS} chunks ahead. A file left behind by a crash is
 * deleted at the next open.
 *
 * <p>Staging is synchronized, because closing the store closes the installer from another thread.
 */
final class FileSnapshotInstaller implements SnapshotInstaller {
    private static final int MAX_PENDING_CHUNKS = 8;

    /** Longer than for other tables, because the Raft log is idle while a snapshot is installed. */
    private static final int SYNC_INTERVAL_BYTES = 16 << 20;

    private final FileStateStore store;
    private final SsTableFiles files;
    private final LogPosition position;
    private final IoThread ioThread = new IoThread("quorate-state-install");
    private final Semaphore chunkPermits = new Semaphore(MAX_PENDING_CHUNKS);
    private final long[] liveBytes = new long[Manifest.KEYSPACE_COUNT];
    private SsTableFiles.@Nullable PendingTable pendingTable;

    @SuppressWarnings("NullAway.Init") // set together with pendingTable
    private SsTableWriter writer;

    private @Nullable SsTable table; // set once the pending table is finished
    private volatile @Nullable StorageException failure;
    private boolean prepared;
    private boolean closed;

    FileSnapshotInstaller(FileStateStore store, SsTableFiles files, LogPosition position) {
        this.store = store;
        this.files = files;
        this.position = position;
    }

    @Override
    public synchronized void put(Keyspace keyspace, byte[] key, byte[] value) {
        requireOpen();
        if (prepared) {
            throw new IllegalStateException("the snapshot is already prepared; commit it");
        }
        byte[] storedValue = value == MemTable.TOMBSTONE ? new byte[0] : value;
        try {
            if (pendingTable == null) {
                ioThread.call(() ->
                        runIo(() -> pendingTable = files.createPendingTable(SYNC_INTERVAL_BYTES)));
                writer = Objects.requireNonNull(pendingTable).writer(this::submitChunk);
            }
            writer.add(keyspace.id(), key, storedValue);
        } catch (IOException e) {
            throw toStorageException(e);
        }
        liveBytes[keyspace.id()] +=
                (long) key.length + storedValue.length + DataBlock.ENTRY_OVERHEAD_BYTES;
    }

    @Override
    public synchronized void prepare() {
        requireOpen();
        if (prepared) return;
        prepared = true;
        if (pendingTable == null) return;
        try {
            long fileBytes = writer.finish();
            ioThread.call(() -> runIo(() -> finishTable(fileBytes)));
        } catch (IOException e) {
            throw toStorageException(e);
        }
    }

    /**
     * Finishes the table on the I/O thread. Must not be synchronized: the calling thread holds the
     * monitor while it waits for the I/O thread, so that would deadlock.
     */
    private void finishTable(long fileBytes) throws IOException {
        if (failure != null) throw failure;
        table = Objects.requireNonNull(pendingTable).finish(fileBytes);
        pendingTable = null;
    }

    @Override
    public void commit() {
        prepare();
        ioThread.call(() ->
                runIo(() -> {
                    SsTable installedTable = table;
                    table = null; // the store owns the table from here on, even if the commit fails
                    store.commitInstall(position, liveBytes, installedTable);
                }));
        markClosed();
    }

    private interface IoAction {
        void run() throws IOException;
    }

    private Void runIo(IoAction action) {
        try {
            action.run();
            return null;
        } catch (StorageException.FatalException | StorageException.CorruptionException e) {
            throw store.markFailed(e);
        } catch (IOException e) {
            throw toStorageException(e);
        }
    }

    /**
     * Converts an I/O error. A full disk fails only the install; any other error fails the store.
     */
    private StorageException toStorageException(IOException e) {
        StorageException exception = StorageException.of("cannot install the snapshot", e);
        return exception instanceof StorageException.FatalException
                ? store.markFailed(exception)
                : exception;
    }

    @Override
    public synchronized void close() {
        if (closed) return;
        try {
            ioThread.call(() -> runIo(this::discard));
        } catch (StorageException e) {
            // The store has reported the failure, and the next open deletes any leftover file.
        } finally {
            markClosed();
        }
    }

    private synchronized void markClosed() {
        if (closed) return;
        closed = true;
        ioThread.shutdown();
        store.endInstall();
    }

    private void discard() throws IOException {
        if (pendingTable != null) pendingTable.discard();
        files.discard(table);
    }

    /** Submits a chunk to the I/O thread. */
    private void submitChunk(ByteBuffer bytes, long offset) {
        ByteBuffer chunk = ByteBuffer.allocate(bytes.remaining()).put(bytes).flip();
        chunkPermits.acquireUninterruptibly();
        SsTableFiles.PendingTable targetTable = Objects.requireNonNull(pendingTable);
        ioThread.execute(() -> {
            try {
                if (failure == null) runIo(() -> targetTable.write(chunk, offset));
            } catch (StorageException e) {
                failure = e;
            } finally {
                chunkPermits.release();
            }
        });
        if (failure != null) throw failure;
    }

    private synchronized void requireOpen() {
        if (closed) throw new StorageException.ClosedException("install");
        if (failure != null) throw failure;
    }
}
