package io.quorate.spi.storage.tck;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.RaftLog;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * An immutable model of the expected content of a Raft log, used as the oracle in randomized tests.
 *
 * @param base the index before the first of {@code entries}, which include compacted entries that
 *     may reappear after a crash
 * @param compactedIndex the highest index passed to {@code compact}
 */
record LogModel(
        long base,
        long baseTerm,
        long compactedIndex,
        List<LogEntry> entries,
        HardState hardState,
        @Nullable LogIdentity identity) {

    static LogModel of(RaftLog log) {
        long base = log.baseIndex();
        List<LogEntry> entries = log.read(base + 1, log.lastIndex() + 1, Long.MAX_VALUE);
        return new LogModel(base, log.baseTerm(), base, entries, log.hardState(), log.identity());
    }

    long lastIndex() {
        return base + entries.size();
    }

    private long term(long index) {
        return index == base ? baseTerm : entries.get((int) (index - base - 1)).term();
    }

    LogModel append(List<LogEntry> newEntries, @Nullable HardState newHardState) {
        List<LogEntry> next = entries;
        if (!newEntries.isEmpty()) {
            int retainedCount = (int) (newEntries.getFirst().index() - base - 1);
            next = new ArrayList<>(entries.subList(0, retainedCount));
            next.addAll(newEntries);
        }
        HardState state = newHardState == null ? hardState : newHardState;
        return new LogModel(base, baseTerm, compactedIndex, next, state, identity);
    }

    LogModel compact(long index) {
        return new LogModel(
                base, baseTerm, Math.max(compactedIndex, index), entries, hardState, identity);
    }

    LogModel reset(long index, long term) {
        long commit = Math.max(hardState.commit(), index);
        HardState state = new HardState(hardState.term(), hardState.vote(), commit);
        return new LogModel(index, term, index, List.of(), state, identity);
    }

    LogModel initialize(LogIdentity newIdentity) {
        return new LogModel(base, baseTerm, compactedIndex, entries, hardState, newIdentity);
    }

    /**
     * Performs a random valid operation on the log, waits for it, and returns the updated model.
     */
    LogModel randomStep(Random random, RaftLog log) {
        return randomStep(random, log, model -> {}, CompletableFuture::join);
    }

    /**
     * Performs a random valid operation on the log and returns the updated model.
     *
     * @param onAttempt receives the updated model before the operation is attempted
     * @param onAppend receives the future of an append; the caller decides when to wait for it
     */
    LogModel randomStep(
            Random random,
            RaftLog log,
            Consumer<LogModel> onAttempt,
            Consumer<CompletableFuture<Void>> onAppend) {
        int roll = random.nextInt(100);
        if (roll < 2) {
            long index = lastIndex() + random.nextInt(5);
            LogModel next = reset(index, hardState.term());
            onAttempt.accept(next);
            log.reset(index, hardState.term());
            return next;
        }
        if (roll < 10 && log.durableIndex() > compactedIndex) {
            long compactableIndex = Math.min(log.durableIndex(), hardState.commit());
            if (compactableIndex > compactedIndex) {
                long index =
                        compactedIndex + 1 + random.nextLong(compactableIndex - compactedIndex);
                LogModel next = compact(index);
                onAttempt.accept(next);
                log.compact(index);
                return next;
            }
        }
        HardState state = random.nextInt(3) == 0 ? randomHardState(random) : null;
        List<LogEntry> newEntries = roll < 20 ? List.of() : randomEntries(random);
        if (newEntries.isEmpty() && state == null) return this;
        LogModel next = append(newEntries, state);
        onAttempt.accept(next);
        onAppend.accept(log.append(newEntries, state));
        return next;
    }

    private HardState randomHardState(Random random) {
        long commitIndex =
                Math.max(hardState.commit(), Math.min(lastIndex(), hardState.commit() + 3));
        return new HardState(hardState.term() + random.nextInt(2), random.nextInt(4), commitIndex);
    }

    private List<LogEntry> randomEntries(Random random) {
        long lowestReplaceableIndex =
                Math.max(compactedIndex, Math.min(hardState.commit(), lastIndex())) + 1;
        long firstIndex = lastIndex() + 1;
        if (random.nextInt(5) == 0) {
            firstIndex -= random.nextLong(firstIndex - lowestReplaceableIndex + 1);
        }
        List<LogEntry> newEntries = new ArrayList<>();
        int count = 1 + random.nextInt(6);
        for (int i = 0; i < count; i++) {
            byte[] data = new byte[random.nextInt(random.nextInt(8) == 0 ? 3000 : 300)];
            // Some payloads are all zeros, like the preallocated part of a segment.
            if (random.nextInt(4) > 0) random.nextBytes(data);
            newEntries.add(new LogEntry(firstIndex + i, hardState.term(), random.nextInt(3), data));
        }
        return newEntries;
    }

    /** Asserts that the log matches this model and has applied every compaction. */
    void assertMatches(RaftLog log) {
        String difference = difference(log);
        assertTrue(difference.isEmpty(), difference);
        assertEquals(compactedIndex, log.baseIndex());
    }

    /**
     * Describes the first difference between the log and this model, or returns an empty string.
     * The log's base index may be anywhere from {@link #base} to {@link #compactedIndex}.
     */
    String difference(RaftLog log) {
        if (log.lastIndex() != lastIndex()) {
            return "last index " + log.lastIndex() + ", not " + lastIndex();
        }
        if (!log.hardState().equals(hardState)) {
            return "hard state " + log.hardState() + ", not " + hardState;
        }
        if (!java.util.Objects.equals(log.identity(), identity)) {
            return "identity " + log.identity() + ", not " + identity;
        }
        long actualBaseIndex = log.baseIndex();
        if (actualBaseIndex > compactedIndex || actualBaseIndex < base) {
            return "base " + actualBaseIndex + ", not in [" + base + ", " + compactedIndex + "]";
        }
        if (log.baseTerm() != term(actualBaseIndex)) return "base term " + log.baseTerm();
        for (long i = actualBaseIndex; i <= lastIndex(); i++) {
            if (log.term(i) != term(i)) return "term " + log.term(i) + " at index " + i;
        }
        List<LogEntry> actual = log.read(actualBaseIndex + 1, lastIndex() + 1, Long.MAX_VALUE);
        List<LogEntry> expected = entries.subList((int) (actualBaseIndex - base), entries.size());
        try {
            RaftLogContract.assertEntriesEqual(expected, actual);
        } catch (AssertionError e) {
            return e.toString();
        }
        return "";
    }
}
