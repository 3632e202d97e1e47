package io.quorate.backend.xodus;

import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;

import org.jspecify.annotations.Nullable;

import java.util.List;

/**
 * The immutable state of a Raft log, without the entry payloads.
 *
 * @param identity null if the log is not initialized
 */
record LogMetadata(
        long baseIndex,
        long baseTerm,
        long lastIndex,
        TermIndex terms,
        HardState hardState,
        @Nullable LogIdentity identity) {
    static final LogMetadata EMPTY =
            new LogMetadata(0, 0, 0, TermIndex.EMPTY, HardState.EMPTY, null);

    LogMetadata afterAppend(List<LogEntry> entries, @Nullable HardState newHardState) {
        TermIndex newTerms = terms;
        for (LogEntry entry : entries) {
            newTerms = newTerms.withTermFrom(entry.index(), entry.term());
        }
        return new LogMetadata(
                baseIndex,
                baseTerm,
                entries.isEmpty() ? lastIndex : entries.getLast().index(),
                newTerms,
                newHardState == null ? hardState : newHardState,
                identity);
    }

    /** Returns the state after a compaction. An index at or below the base index has no effect. */
    LogMetadata afterCompaction(long index, long term) {
        if (index <= baseIndex) return this;
        return new LogMetadata(
                index, term, lastIndex, terms.truncatePrefix(index + 1), hardState, identity);
    }

    LogMetadata afterReset(long index, long term) {
        long commit = Math.max(hardState.commit(), index);
        HardState newHardState = new HardState(hardState.term(), hardState.vote(), commit);
        return new LogMetadata(index, term, index, TermIndex.EMPTY, newHardState, identity);
    }

    LogMetadata withIdentity(LogIdentity newIdentity) {
        return new LogMetadata(baseIndex, baseTerm, lastIndex, terms, hardState, newIdentity);
    }

    long term(long index) {
        return index == baseIndex ? baseTerm : terms.termAt(index);
    }
}
