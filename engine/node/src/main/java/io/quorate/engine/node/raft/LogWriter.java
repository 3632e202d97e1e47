package io.quorate.engine.node.raft;

import io.quorate.engine.node.snapshot.ReceivedSnapshot;
import io.quorate.engine.node.storage.DiskSpaceMonitor;
import io.quorate.engine.node.storage.LogWriteQueue;
import io.quorate.engine.node.storage.RaftLogStorage;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.spi.storage.LogPosition;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Decides who may write to the log. Appends, the commit index and compaction normally go straight
 * to it, but none may while a snapshot is being installed, because the state store is then ahead of
 * the log. Confined to the Raft thread.
 */
public final class LogWriter {
    /** The appends in progress. Add to them only with {@link #write}. */
    final LogWriteQueue writes;

    final SnapshotApplier snapshotApplier;
    private final RaftLogStorage storage;
    private final LogCompactor compactor;

    /**
     * Creates a writer.
     *
     * @param diskMonitor notified when the log runs out of space
     * @param install installs a snapshot after all entries that are being applied
     */
    public LogWriter(
            RaftLogStorage storage,
            DiskSpaceMonitor diskMonitor,
            LogCompactor compactor,
            RaftInbox inbox,
            Consumer<ReceivedSnapshot> install) {
        this.storage = storage;
        this.compactor = compactor;
        this.writes =
                new LogWriteQueue(
                        storage, diskMonitor, () -> inbox.post(RaftEvent.Signal.WRITE_COMPLETED));
        this.snapshotApplier = new SnapshotApplier(storage, diskMonitor, writes, install);
    }

    /** Starts a write that Raft has requested, or defers it until the snapshot is installed. */
    void write(Message message) {
        if (snapshotApplier.ownsLog()) {
            snapshotApplier.defer(message);
        } else if (message.snapshot() != null) {
            snapshotApplier.accept(message);
        } else {
            writes.add(message);
        }
    }

    void onApplied(long index) {
        storage.applied(index);
    }

    /**
     * Makes the commit index durable, unless the log may still predate an installed snapshot, which
     * the next start must be able to detect. See {@link RaftLogStorage#saveCommit}.
     */
    public Optional<CompletableFuture<Void>> saveCommit() {
        return snapshotApplier.ownsLog() ? Optional.empty() : storage.saveCommit();
    }

    /** Discards the entries that a checkpoint has made unnecessary. */
    void compact(LogPosition checkpoint) {
        if (!snapshotApplier.ownsLog()) compactor.compact(storage, checkpoint, writes.isDiskFull());
    }

    /** Like {@link #compact}, but only if the log exceeds its size limit or the disk is full. */
    void compactIfOversized(LogPosition checkpoint) {
        if (writes.isDiskFull() || compactor.isOversized(storage.sizeOnDisk())) compact(checkpoint);
    }
}
