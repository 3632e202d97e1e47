package io.quorate.backend.file.wal;

import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * An atomic batch that is waiting to be written to the WAL: either one append or one control
 * record.
 */
final class WalBatch {
    private static final long[] NO_VALUES = {};

    final List<LogEntry> entries;
    final @Nullable HardState hardState; // null if unchanged
    final byte controlKind; // 0 for an append
    final long[] controlValues;
    final long bytes;
    final UndoState undoState;
    final LogIndex.@Nullable Suffix replacedSuffix; // null if no entries are replaced
    final CompletableFuture<Void> future = new CompletableFuture<>();

    /** The state of the log before this batch, used for rollback. */
    record UndoState(LogIndex index, HardState hardState, @Nullable LogIdentity identity) {}

    private WalBatch(
            List<LogEntry> entries,
            @Nullable HardState hardState,
            byte controlKind,
            long[] controlValues,
            long bytes,
            UndoState undoState,
            LogIndex.@Nullable Suffix replacedSuffix) {
        this.entries = entries;
        this.hardState = hardState;
        this.controlKind = controlKind;
        this.controlValues = controlValues;
        this.bytes = bytes;
        this.undoState = undoState;
        this.replacedSuffix = replacedSuffix;
    }

    /**
     * Creates the batch for an append.
     *
     * @param bytes the result of {@link #bytes(List, HardState)}
     */
    static WalBatch forAppend(
            List<LogEntry> entries,
            @Nullable HardState hardState,
            long bytes,
            UndoState undoState,
            LogIndex.@Nullable Suffix replacedSuffix) {
        return new WalBatch(
                entries, hardState, (byte) 0, NO_VALUES, bytes, undoState, replacedSuffix);
    }

    static WalBatch forControlRecord(byte kind, UndoState undoState, long... values) {
        long bytes = WalFormat.controlBytes(values.length);
        return new WalBatch(List.of(), null, kind, values, bytes, undoState, null);
    }

    /** Returns the on-disk size of an append. */
    static long encodedSize(List<LogEntry> entries, @Nullable HardState hardState) {
        long sum = hardState == null ? 0 : WalFormat.controlBytes(3);
        for (LogEntry entry : entries) {
            sum += WalFormat.recordBytes((long) WalFormat.ENTRY_PREFIX_BYTES + entry.data().length);
        }
        return sum;
    }

    /** Returns whether this batch removes existing entries, and so may lower the durable index. */
    boolean truncatesLog() {
        return replacedSuffix != null || controlKind == WalFormat.RESET;
    }

    int recordCount() {
        return entries.size() + (hardState == null ? 0 : 1) + (controlKind == 0 ? 0 : 1);
    }
}
