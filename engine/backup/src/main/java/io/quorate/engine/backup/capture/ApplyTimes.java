package io.quorate.engine.backup.capture;

import io.quorate.engine.backup.format.TimeMark;

import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * Remembers when the entries that are not backed up yet were applied. Thread-safe.
 *
 * <p>There is one mark for each 10 ms with writes, and a coarser resolution if a long outage would
 * need too many. Marks are merged into the later one, so an entry never appears older than it is.
 */
final class ApplyTimes {
    static final int MAX_MARKS = 4096;

    private static final long FINEST_RESOLUTION_MICROS = 10_000;

    private final InstantSource clock;
    private final Deque<Mark> marks = new ArrayDeque<>();
    private long resolutionMicros = FINEST_RESOLUTION_MICROS;
    private boolean sealed;

    private record Mark(long index, long revision, long micros) {
        Instant time() {
            return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
        }
    }

    ApplyTimes(InstantSource clock) {
        this.clock = clock;
    }

    /** Records that all entries up to an index have been applied by now. */
    synchronized void record(long index, long revision) {
        var mark =
                new Mark(
                        index,
                        revision,
                        Instant.EPOCH.until(clock.instant(), ChronoUnit.MICROS) + 1);
        if (marks.isEmpty() || index > marks.getLast().index) add(mark);
        while (marks.size() > MAX_MARKS) {
            resolutionMicros *= 2;
            List<Mark> finer = List.copyOf(marks);
            marks.clear();
            finer.forEach(this::add);
        }
    }

    private void add(Mark mark) {
        if (!sealed
                && !marks.isEmpty()
                && marks.getLast().micros / resolutionMicros == mark.micros / resolutionMicros) {
            marks.removeLast();
        }
        marks.add(mark);
        sealed = false;
    }

    synchronized long appliedIndex() {
        return marks.isEmpty() ? 0 : marks.getLast().index;
    }

    /** Returns the applied index, and keeps its mark, so that a segment can end exactly there. */
    synchronized long seal() {
        sealed = true;
        return appliedIndex();
    }

    /** Returns the marks for a range of applied entries. The last mark has the last index. */
    synchronized List<TimeMark> marks(long first, long last) {
        List<TimeMark> result = new ArrayList<>();
        for (Mark mark : marks) {
            if (mark.index >= first) {
                result.add(new TimeMark(Math.min(mark.index, last), mark.time()));
            }
            if (mark.index >= last) return result;
        }
        result.add(new TimeMark(last, clock.instant().plus(1, ChronoUnit.MICROS)));
        return result;
    }

    /** Returns a lower bound on the revision at an index, which is exact if it has a mark. */
    synchronized long revisionAt(long index) {
        long revision = 0;
        for (Mark mark : marks) {
            if (mark.index > index) break;
            revision = mark.revision;
        }
        return revision;
    }

    /** Returns when the entry after an index was applied, or empty if it has not been. */
    synchronized Optional<Instant> firstAfter(long index) {
        return marks.stream().filter(mark -> mark.index > index).findFirst().map(Mark::time);
    }

    /** Forgets the marks before an index, except for the newest mark. */
    synchronized void discardBefore(long index) {
        while (marks.size() > 1 && marks.getFirst().index < index) marks.removeFirst();
        if (marks.size() < MAX_MARKS / 4) resolutionMicros = FINEST_RESOLUTION_MICROS;
    }
}
