package io.quorate.spi.storage.tck;

import static io.quorate.spi.storage.tck.RaftLogContract.assertEntriesEqual;
import static io.quorate.spi.storage.tck.RaftLogContract.await;
import static io.quorate.spi.storage.tck.RaftLogContract.entry;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.RaftLog;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;

/**
 * Makes overlapping calls to a Raft log as a member does, and compares it with a {@link LogModel}.
 * The calling thread writes without waiting for each fsync. Other threads, and the callbacks of the
 * appends, read committed entries. The content of a committed entry is a function of its index.
 */
final class LogRace {
    /** What overlaps with pending appends and reads. */
    enum Overlap {
        APPEND,
        REPLACE,
        COMPACT,
        RESET,
        CLOSE
    }

    private static final int APPENDS = 60;
    private static final int MAX_PENDING_APPENDS = 8;
    private static final int MAX_READ_ENTRIES = 200;
    private static final int LONG_READ_ENTRIES = 1000;

    private final RaftLog log;
    private final Random random;
    private final Deque<CompletableFuture<Void>> pendingAppends = new ArrayDeque<>();
    private final AtomicLong readCount = new AtomicLong();
    private LogModel model;

    /** The entries up to this index have been appended, and are never replaced. */
    private volatile long committed;

    /** The highest index that has been, or is about to be, passed to compact or reset. */
    private volatile long discarded;

    private volatile boolean closing;

    /** Replaces the content of a log. */
    LogRace(RaftLog log, Random random) {
        this.log = log;
        this.random = random;
        model = LogModel.of(log);
        reset(log.lastIndex() + 1);
    }

    /** Runs the race, and closes the log. */
    void run(Overlap overlap) {
        if (overlap == Overlap.COMPACT || overlap == Overlap.RESET) {
            for (int i = 0; i < 3; i++) discardDuringLongRead(overlap);
        }
        Races.readWhile(
                List.of(
                        untilClosed(this::readEntries),
                        Races.polling(untilClosed(this::readStatus))),
                () -> {
                    // A reader that has had little CPU time gets more appends to overlap with.
                    for (int i = 0;
                            i < APPENDS || (readCount.get() < APPENDS && i < 5 * APPENDS);
                            i++) {
                        write(overlap);
                    }
                    // Nothing has discarded these entries, so they show what an overlap has lost.
                    for (int i = 0; i < 3; i++) append(0);
                    closing = overlap == Overlap.CLOSE;
                    if (closing) log.close();
                });
        pendingAppends.forEach(RaftLogContract::await);
        if (closing) return;
        model.assertMatches(log);
        assertEquals(model.lastIndex(), log.durableIndex());
        log.close();
    }

    /** Asserts that the reopened log has every batch. */
    void assertRecovered(RaftLog reopened) {
        assertEquals("", model.difference(reopened), "after a reopen");
    }

    // ---- writer ----

    private void write(Overlap overlap) {
        append(overlap != Overlap.APPEND && random.nextInt(3) == 0 ? 1 + random.nextInt(40) : 0);
        switch (overlap) {
            case APPEND, REPLACE -> {}
            case COMPACT, CLOSE -> compact(committed - random.nextInt(MAX_READ_ENTRIES));
            case RESET -> {
                if (random.nextInt(8) == 0) reset(committed + random.nextInt(40));
            }
        }
    }

    /** Appends committed entries, and then some that the next append replaces. */
    private void append(int uncommittedCount) {
        long last = committed + 1 + random.nextInt(20);
        List<LogEntry> entries = new ArrayList<>(committedEntries(committed + 1, last + 1));
        for (long i = last + 1; i <= last + uncommittedCount; i++) {
            entries.add(entry(i, term(i) + 1, 300));
        }
        // The stored commit index lags, as in a member.
        HardState state = random.nextBoolean() ? new HardState(term(last) + 2, 7, committed) : null;
        model = model.append(entries, state);
        CompletableFuture<Void> future = log.append(entries, state);
        committed = last;
        pendingAppends.add(
                future.thenRun(untilClosed(this::readStatus))
                        .thenRun(untilClosed(() -> read(last, last + 1))));
        if (pendingAppends.size() > MAX_PENDING_APPENDS) await(pendingAppends.remove());
    }

    /** The readers check little, so that they spend nearly all their time in the log. */
    private void discardDuringLongRead(Overlap overlap) {
        long from = committed + 1;
        long to = from + LONG_READ_ENTRIES;
        List<LogEntry> entries = committedEntries(from, to);
        HardState state = new HardState(term(to) + 2, 7, to - 1);
        model = model.append(entries, state);
        await(log.append(entries, state));
        committed = to - 1;
        Runnable read =
                () ->
                        assertEquals(
                                entries.size(),
                                log.read(from, to, Long.MAX_VALUE).size(),
                                "the entries of a read that overlaps with " + overlap);
        Runnable term =
                () ->
                        assertEquals(
                                term(from), log.term(from), "a term that overlaps with " + overlap);
        Races.readWhile(
                List.of(() -> unlessDiscarded(from, read), () -> unlessDiscarded(from, term)),
                () -> {
                    if (overlap == Overlap.RESET) reset(committed);
                    else compact(committed);
                });
    }

    private void compact(long limit) {
        long index = Math.min(limit, log.durableIndex());
        discarded = Math.max(discarded, index);
        model = model.compact(index);
        log.compact(index);
    }

    private void reset(long index) {
        discarded = index;
        model = model.reset(index, term(index));
        log.reset(index, term(index));
        committed = index;
    }

    // ---- readers ----

    /** Prefers the oldest entries, which are on disk and about to be discarded. */
    private void readEntries() {
        Random choices = ThreadLocalRandom.current();
        long first = discarded + 1;
        long last = committed;
        if (first > last) return;
        long from = choices.nextBoolean() ? first : choices.nextLong(first, last + 1);
        read(from, Math.min(last + 1, from + MAX_READ_ENTRIES));
        readCount.incrementAndGet();
    }

    private void read(long from, long to) {
        unlessDiscarded(
                from,
                () -> {
                    assertEquals(term(from), log.term(from), "concurrent read");
                    assertEntriesEqual(
                            committedEntries(from, to), log.read(from, to, Long.MAX_VALUE));
                    assertEquals(term(to - 1), log.term(to - 1), "concurrent read");
                });
    }

    private void unlessDiscarded(long from, Runnable read) {
        try {
            read.run();
        } catch (IllegalArgumentException e) {
            if (from > discarded) throw e;
        }
    }

    private void readStatus() {
        long last = committed;
        assertTrue(log.lastIndex() >= last, "lastIndex() went back");
        assertTrue(log.baseIndex() <= discarded, "baseIndex() is too high");
        assertTrue(log.sizeOnDisk() >= 0, "size on disk");
        assertTrue(log.memoryBytes() >= 0, "memory in use");
    }

    private Runnable untilClosed(Runnable task) {
        return Races.untilClosed(() -> closing, task);
    }

    private static long term(long index) {
        return 1 + index / 50;
    }

    private static List<LogEntry> committedEntries(long from, long to) {
        return LongStream.range(from, to)
                .mapToObj(i -> entry(i, term(i), (int) (i * 37 % 1500)))
                .toList();
    }
}
