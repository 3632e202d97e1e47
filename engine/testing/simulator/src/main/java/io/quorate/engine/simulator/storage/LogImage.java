package io.quorate.engine.simulator.storage;

import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/** The content of a log, either as the member sees it or as it is on disk. */
public final class LogImage {
    public final ArrayList<LogEntry> entries;
    public @Nullable LogIdentity identity;
    public HardState hardState;
    public long baseIndex;
    public long baseTerm;

    public LogImage() {
        this.entries = new ArrayList<>();
        this.hardState = HardState.EMPTY;
    }

    public LogImage(LogImage other) {
        this.entries = new ArrayList<>(other.entries);
        this.identity = other.identity;
        this.hardState = other.hardState;
        this.baseIndex = other.baseIndex;
        this.baseTerm = other.baseTerm;
    }

    /** A write operation. */
    public sealed interface Op {}

    public record Initialize(LogIdentity identity) implements Op {}

    public record Append(List<LogEntry> entries, @Nullable HardState hardState) implements Op {}

    public record Compact(long index) implements Op {}

    public record Reset(long index, long term) implements Op {}

    public void apply(Op op) {
        switch (op) {
            case Initialize(LogIdentity value) -> identity = value;
            case Append(List<LogEntry> batch, HardState next) -> {
                if (!batch.isEmpty()) {
                    int from = offsetOf(batch.getFirst().index());
                    entries.subList(from, entries.size()).clear();
                    entries.addAll(batch);
                }
                hardState = next == null ? hardState : next;
            }
            case Compact(long index) -> {
                if (index > baseIndex) {
                    long term = term(index);
                    entries.subList(0, offsetOf(index) + 1).clear();
                    baseIndex = index;
                    baseTerm = term;
                }
            }
            case Reset(long index, long term) -> {
                entries.clear();
                baseIndex = index;
                baseTerm = term;
                hardState =
                        new HardState(
                                hardState.term(),
                                hardState.vote(),
                                Math.max(hardState.commit(), index));
            }
        }
    }

    /**
     * Returns whether a recovered log equals this one. Compacted entries are allowed to reappear.
     */
    public boolean matchesRecovered(LogImage recovered) {
        boolean same =
                Objects.equals(identity, recovered.identity)
                        && hardState.equals(recovered.hardState)
                        && lastIndex() == recovered.lastIndex()
                        && recovered.baseIndex <= baseIndex
                        && recovered.term(baseIndex) == baseTerm;
        for (long index = baseIndex + 1; same && index <= lastIndex(); index++) {
            LogEntry expected = entry(index);
            LogEntry other = recovered.entry(index);
            same = expected.term() == other.term() && Arrays.equals(expected.data(), other.data());
        }
        return same;
    }

    @Override
    public String toString() {
        return "%s, %s, entries (%d, %d]".formatted(identity, hardState, baseIndex, lastIndex());
    }

    public long lastIndex() {
        return baseIndex + entries.size();
    }

    public LogEntry entry(long index) {
        return entries.get(offsetOf(index));
    }

    public long term(long index) {
        return index == baseIndex ? baseTerm : entry(index).term();
    }

    /** Returns whether the log contains an entry, or has compacted its index. */
    public boolean contains(long index, long term) {
        return index <= baseIndex || index <= lastIndex() && term(index) == term;
    }

    private int offsetOf(long index) {
        return (int) (index - baseIndex - 1);
    }
}
