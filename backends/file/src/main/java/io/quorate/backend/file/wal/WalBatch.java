package io.quorate.backend.file.wal;

import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/** One append or one control record on its way to disk. */
final class WalBatch {
    private static final long[] NO_VALUES = {};

    final List<LogEntry> entries;
    final HardState hardState; // or null
    final byte controlKind; // or 0
    final long[] controlValues;
    final long bytes;
    final UndoState undoState;
    final LogIndex.Suffix replaced; // or null
    final CompletableFuture<Void> future = new CompletableFuture<>();

    /** What the log said before, to take the unit back. */
    record UndoState(LogIndex index, HardState hardState, LogIdentity identity) {}

    private WalBatch(
            List<LogEntry> entries,
            HardState hardState,
            byte controlKind,
            long[] controlValues,
            long bytes,
            UndoState undoState,
            LogIndex.Suffix replaced) {
        this.entries = entries;
        this.hardState = hardState;
        this.controlKind = controlKind;
        this.controlValues = controlValues;
        this.bytes = bytes;
        this.undoState = undoState;
        this.replaced = replaced;
    }

    /**
     * @param bytes of {@link #bytes(List, HardState)}
     */
    static WalBatch append(
            List<LogEntry> entries,
            HardState hardState,
            long bytes,
            UndoState undoState,
            LogIndex.Suffix replaced) {
        return new WalBatch(entries, hardState, (byte) 0, NO_VALUES, bytes, undoState, replaced);
    }

    static WalBatch control(byte kind, UndoState undoState, long... values) {
        long bytes = WalFormat.controlBytes(values.length);
        return new WalBatch(List.of(), null, kind, values, bytes, undoState, null);
    }

    /** Bytes in the file. */
    static long bytes(List<LogEntry> entries, HardState hardState) {
        long sum = hardState == null ? 0 : WalFormat.controlBytes(3);
        for (LogEntry entry : entries) {
            sum += WalFormat.recordBytes((long) WalFormat.ENTRY_PREFIX_BYTES + entry.data().length);
        }
        return sum;
    }

    /** Whether entries that are durable without it may no longer be there after it. */
    boolean truncatesLog() {
        return replaced != null || controlKind == WalFormat.RESET;
    }

    int recordCount() {
        return entries.size() + (hardState == null ? 0 : 1) + (controlKind == 0 ? 0 : 1);
    }
}
