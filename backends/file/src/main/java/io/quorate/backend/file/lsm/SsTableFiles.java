package io.quorate.backend.file.lsm;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * Creates, opens and deletes the SSTable files of a directory. Must be called only from I/O
 * threads.
 */
final class SsTableFiles {
    /**
     * A table is synced incrementally, because a single fsync of the whole file would keep the disk
     * busy and delay the fsyncs of the Raft log.
     */
    private static final int SYNC_INTERVAL_BYTES = 1 << 20;

    private final FileIo io;
    private final Path directory;
    private final LsmSettings settings;
    private final BlockCache cache;
    private final AtomicLong nextId;

    SsTableFiles(FileIo io, Path directory, LsmSettings settings, long nextId) {
        this.io = io;
        this.directory = directory;
        this.settings = settings;
        this.cache = new BlockCache(settings.cacheBytes());
        this.nextId = new AtomicLong(nextId);
    }

    /** Writes the entries of a new SSTable. */
    interface TableContent {
        void writeTo(SsTableWriter writer) throws IOException;
    }

    /** Returns the size of the block cache. May be called from any thread. */
    long cachedBytes() {
        return cache.usedBytes();
    }

    List<SsTable> openAll(List<Manifest.TableRef> refs) throws IOException {
        List<SsTable> tables = new ArrayList<>();
        boolean success = false;
        try {
            for (Manifest.TableRef ref : refs) {
                tables.add(SsTable.open(io, directory, ref.id(), ref.bytes(), cache));
            }
            success = true;
            return tables;
        } finally {
            if (!success) for (SsTable table : tables) table.close();
        }
    }

    /**
     * Writes, syncs and opens a new SSTable, which is not yet in the manifest. Returns null if it
     * would be empty.
     */
    @Nullable SsTable write(TableContent content) throws IOException {
        PendingTable pendingTable = createPendingTable(SYNC_INTERVAL_BYTES);
        boolean success = false;
        try {
            SsTableWriter writer = pendingTable.writer();
            content.writeTo(writer);
            SsTable table = pendingTable.finish(writer);
            success = table != null;
            return table;
        } finally {
            if (!success) pendingTable.discard();
        }
    }

    PendingTable createPendingTable(int syncIntervalBytes) throws IOException {
        long id = nextId.getAndIncrement();
        Path path = directory.resolve(SsTable.fileName(id));
        return new PendingTable(id, path, io.open(path, FileIo.Mode.CREATE_NEW), syncIntervalBytes);
    }

    /** An SSTable that is being written. */
    final class PendingTable implements SsTableWriter.Sink {
        private final long id;
        private final Path path;
        private final FileIo.Channel channel;
        private final int syncIntervalBytes;
        private int unsyncedBytes;

        private PendingTable(long id, Path path, FileIo.Channel channel, int syncIntervalBytes) {
            this.id = id;
            this.path = path;
            this.channel = channel;
            this.syncIntervalBytes = syncIntervalBytes;
        }

        /** Returns a writer that writes to this file on the calling thread. */
        SsTableWriter writer() {
            return writer(this);
        }

        SsTableWriter writer(SsTableWriter.Sink sink) {
            return new SsTableWriter(id, settings.blockBytes(), settings.indexStepBytes(), sink);
        }

        @Override
        public void write(ByteBuffer bytes, long offset) throws IOException {
            unsyncedBytes += bytes.remaining();
            channel.write(bytes, offset);
            if (unsyncedBytes < syncIntervalBytes) return;
            sync(false);
            unsyncedBytes = 0;
        }

        /**
         * Completes, syncs and opens the file. Does nothing and returns null if the table is empty.
         */
        @Nullable SsTable finish(SsTableWriter writer) throws IOException {
            if (writer.isEmpty()) return null;
            return finish(writer.finish());
        }

        SsTable finish(long bytes) throws IOException {
            sync(true);
            channel.close();
            io.syncDirectory(directory);
            return SsTable.open(io, directory, id, bytes, cache);
        }

        private void sync(boolean metadata) {
            try {
                channel.sync(metadata);
            } catch (IOException e) {
                throw new StorageException.FatalException(
                        "fsync of " + path + " failed; check the disk, then restart", e);
            }
        }

        void discard() throws IOException {
            channel.close();
            io.delete(path);
        }
    }

    void writeManifest(LogPosition applied, long[] liveBytes, List<SsTable> tables)
            throws IOException {
        List<Manifest.TableRef> refs = new ArrayList<>();
        for (SsTable table : tables) refs.add(new Manifest.TableRef(table.id(), table.bytes()));
        new Manifest(applied, nextId.get(), liveBytes, refs).write(io, directory);
    }

    /** Closes and deletes an SSTable that was never added to the manifest. */
    void discard(@Nullable SsTable table) throws IOException {
        if (table == null) return;
        table.close();
        io.delete(table.path());
    }

    void closeAndDeleteIfObsolete(SsTable table, Consumer<StorageException> failureHandler) {
        closeWithoutDeleting(table, failureHandler);
        if (!table.isObsolete()) return;
        try {
            io.delete(table.path());
        } catch (IOException e) {
            failureHandler.accept(StorageException.of("cannot delete " + table.path(), e));
        }
    }

    void closeWithoutDeleting(SsTable table, Consumer<StorageException> failureHandler) {
        try {
            table.close();
        } catch (IOException e) {
            failureHandler.accept(StorageException.of("cannot close " + table.path(), e));
        }
    }
}
