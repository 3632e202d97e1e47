package io.quorate.spi.toolkit;

import io.quorate.spi.storage.LogEntry;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/**
 * An atomic change that waits in the queue of a {@link BufferedRaftLog}.
 *
 * @param isReset whether it discards all earlier entries
 * @param entries replace the entries from the index of the first one
 * @param update returns the header after the change
 */
record LogBatch(
        boolean isReset,
        List<LogEntry> entries,
        UnaryOperator<LogHeader> update,
        CompletableFuture<Void> future) {
    LogBatch(boolean isReset, List<LogEntry> entries, UnaryOperator<LogHeader> update) {
        this(isReset, entries, update, new CompletableFuture<>());
    }

    /** Returns one change that has the effect of all batches on a store with the given header. */
    static LogStore.Change merge(LogHeader stored, List<LogBatch> batches) {
        long deleteTo = stored.lastIndex() + 1;
        long deleteFrom = deleteTo;
        List<LogEntry> added = new ArrayList<>();
        LogHeader header = stored;
        for (LogBatch batch : batches) {
            header = batch.update.apply(header);
            if (!batch.isReset && batch.entries.isEmpty()) continue;
            long replacedFrom = batch.isReset ? 0 : batch.entries.getFirst().index();
            deleteFrom = Math.clamp(replacedFrom, stored.base().index() + 1, deleteFrom);
            while (!added.isEmpty() && added.getLast().index() >= replacedFrom) added.removeLast();
            added.addAll(batch.entries);
        }
        return new LogStore.Change(deleteFrom, deleteTo, added, header);
    }
}
