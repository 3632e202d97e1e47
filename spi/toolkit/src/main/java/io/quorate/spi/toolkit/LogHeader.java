package io.quorate.spi.toolkit;

import io.quorate.spi.plugin.Stable;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.LogPosition;

import org.jspecify.annotations.Nullable;

import java.util.List;

/**
 * Describes a Raft log, apart from the payloads and types of its entries. A {@link LogStore} keeps
 * it as one record, which {@link LogCodec} encodes. Immutable.
 */
@Stable(since = "1.2")
public final class LogHeader {
    /** The header of a new log. */
    public static final LogHeader EMPTY = of(null, LogPosition.NONE, HardState.EMPTY);

    private final @Nullable LogIdentity identity;
    private final LogPosition base;
    private final long lastIndex;
    private final TermIndex terms;
    private final HardState hardState;

    /** The number of changes that have led to this header. */
    private final long sequence;

    LogHeader(
            @Nullable LogIdentity identity,
            LogPosition base,
            long lastIndex,
            TermIndex terms,
            HardState hardState,
            long sequence) {
        this.identity = identity;
        this.base = base;
        this.lastIndex = lastIndex;
        this.terms = terms;
        this.hardState = hardState;
        this.sequence = sequence;
    }

    /**
     * Returns the header of a log without entries. With {@link #withLastEntry}, a store that has
     * its own format can rebuild its header.
     *
     * @param identity null if the log is not initialized
     */
    public static LogHeader of(
            @Nullable LogIdentity identity, LogPosition base, HardState hardState) {
        return new LogHeader(identity, base, base.index(), TermIndex.EMPTY, hardState, 0);
    }

    /** Returns a copy with one more entry, which has the given term. */
    public LogHeader withLastEntry(long term) {
        long index = lastIndex + 1;
        return new LogHeader(
                identity, base, index, terms.withTermFrom(index, term), hardState, sequence);
    }

    /** Returns the identity, or null if the log is not initialized. */
    public @Nullable LogIdentity identity() {
        return identity;
    }

    /** Returns the position that precedes the first entry. */
    public LogPosition base() {
        return base;
    }

    /** Returns the index of the last entry, or that of the base if there is none. */
    public long lastIndex() {
        return lastIndex;
    }

    /** Returns Raft's term, vote and commit index. */
    public HardState hardState() {
        return hardState;
    }

    TermIndex terms() {
        return terms;
    }

    long sequence() {
        return sequence;
    }

    /** Returns the term of the base or of an entry. */
    long term(long index) {
        return index == base.index() ? base.term() : terms.termAt(index);
    }

    void requireEntry(long index) {
        if (index > base.index() && index <= lastIndex) return;
        throw new IllegalArgumentException(
                "entry %d is out of range (%d, %d]".formatted(index, base.index(), lastIndex));
    }

    /** Throws unless the entries, of which there is at least one, can be appended. */
    void requireAppendable(List<LogEntry> entries) {
        long nextIndex = entries.getFirst().index();
        if (nextIndex > lastIndex + 1) {
            throw new IllegalArgumentException(
                    "entry " + nextIndex + " leaves a gap after " + lastIndex);
        }
        if (nextIndex <= Math.max(base.index(), Math.min(hardState.commit(), lastIndex))) {
            throw new IllegalArgumentException(
                    "entry " + nextIndex + " would replace a committed entry");
        }
        for (LogEntry entry : entries) {
            if (entry.index() != nextIndex++) {
                throw new IllegalArgumentException(
                        "expected entry " + (nextIndex - 1) + ", but got " + entry.index());
            }
        }
    }

    LogHeader afterAppend(List<LogEntry> entries, @Nullable HardState newHardState) {
        TermIndex newTerms = terms;
        for (LogEntry entry : entries) {
            newTerms = newTerms.withTermFrom(entry.index(), entry.term());
        }
        return new LogHeader(
                identity,
                base,
                entries.isEmpty() ? lastIndex : entries.getLast().index(),
                newTerms,
                newHardState == null ? hardState : newHardState,
                sequence + 1);
    }

    /** An index at or below the base has no effect. A crash may undo it, so it is not counted. */
    LogHeader afterCompaction(long index) {
        if (index <= base.index()) return this;
        var newBase = new LogPosition(index, term(index));
        return new LogHeader(
                identity, newBase, lastIndex, terms.truncatePrefix(index + 1), hardState, sequence);
    }

    LogHeader afterReset(LogPosition newBase) {
        long commit = Math.max(hardState.commit(), newBase.index());
        var newHardState = new HardState(hardState.term(), hardState.vote(), commit);
        return new LogHeader(
                identity, newBase, newBase.index(), TermIndex.EMPTY, newHardState, sequence + 1);
    }

    LogHeader withIdentity(LogIdentity newIdentity) {
        return new LogHeader(newIdentity, base, lastIndex, terms, hardState, sequence + 1);
    }
}
