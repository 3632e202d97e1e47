package io.quorate.engine.backup.format;

import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.spi.storage.LogEntry;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;

/**
 * Consecutive committed entries, and the times by which they had been applied. The encoding is
 *
 * <pre>
 * long   index and digest of the previous point
 * int    number of entries; for each: long term, byte type, int length, data
 * int    number of marks; for each: long index, long microseconds since the epoch
 * </pre>
 *
 * @param previous the point before the first entry
 * @param entries not empty
 * @param marks in index order; the last one has the index of the last entry
 */
public record Segment(LogPoint previous, List<LogEntry> entries, List<TimeMark> marks) {
    private static final int FIXED_BYTES = 2 * Long.BYTES + 2 * Integer.BYTES;
    private static final int ENTRY_BYTES = Long.BYTES + Byte.BYTES + Integer.BYTES;
    private static final int MARK_BYTES = 2 * Long.BYTES;
    private static final int ENTRY_TYPES = EntryType.values().length;

    /**
     * Creates a segment.
     *
     * @throws IllegalArgumentException if the entries or the marks are out of order
     */
    public Segment {
        long index = previous.index();
        for (LogEntry entry : entries) {
            require(entry.index() == ++index, "the entries are not consecutive");
        }
        long marked = previous.index();
        for (TimeMark mark : marks) {
            require(mark.index() > marked, "the time marks are out of order");
            marked = mark.index();
        }
        require(!entries.isEmpty() && marked == index, "the last entry has no time mark");
    }

    private static void require(boolean condition, String problem) {
        if (!condition) throw new IllegalArgumentException(problem);
    }

    /** Returns the point after the last entry. */
    public LogPoint end() {
        return previous.advance(entries);
    }

    /** Returns whether this segment starts at or overlaps a point, and is part of the same log. */
    public boolean continues(LogPoint point) {
        long overlap = point.index() - previous.index();
        return overlap >= 0
                && overlap <= entries.size()
                && previous.advance(entries.subList(0, (int) overlap)).isCompatibleWith(point);
    }

    /** Returns the entries after a point that this segment {@link #continues}. */
    public List<LogEntry> entriesAfter(LogPoint point) {
        return entries.subList(Math.toIntExact(point.index() - previous.index()), entries.size());
    }

    /**
     * Returns the highest index such that all entries of this segment up to it were applied at or
     * before a time, or the index before the segment if there is none.
     */
    public long lastIndexAt(Instant time) {
        long index = previous.index();
        for (TimeMark mark : marks) {
            if (mark.time().isAfter(time)) break;
            index = mark.index();
        }
        return index;
    }

    /** Returns the size of the encoding, before compression. */
    public long encodedBytes() {
        long bytes = FIXED_BYTES + (long) marks.size() * MARK_BYTES;
        for (LogEntry entry : entries) bytes += ENTRY_BYTES + (long) entry.data().length;
        return bytes;
    }

    byte[] encode() {
        ByteBuffer out = ByteBuffer.allocate(Math.toIntExact(encodedBytes()));
        out.putLong(previous.index()).putLong(previous.digest()).putInt(entries.size());
        for (LogEntry entry : entries) {
            out.putLong(entry.term()).put((byte) entry.type());
            out.putInt(entry.data().length).put(entry.data());
        }
        out.putInt(marks.size());
        for (TimeMark mark : marks) {
            out.putLong(mark.index()).putLong(Instant.EPOCH.until(mark.time(), ChronoUnit.MICROS));
        }
        return out.array();
    }

    static Segment decode(String name, byte[] content) throws CorruptObjectException {
        ByteBuffer in = ByteBuffer.wrap(content);
        try {
            var previous = new LogPoint(in.getLong(), in.getLong());
            List<LogEntry> entries = new ArrayList<>();
            for (int count = in.getInt(); entries.size() < count; ) {
                entries.add(decodeEntry(in, previous.index() + entries.size() + 1));
            }
            List<TimeMark> marks = new ArrayList<>();
            for (int count = in.getInt(); marks.size() < count; ) {
                marks.add(
                        new TimeMark(
                                in.getLong(), Instant.EPOCH.plus(in.getLong(), ChronoUnit.MICROS)));
            }
            require(!in.hasRemaining(), "it has trailing bytes");
            return new Segment(previous, entries, marks);
        } catch (BufferUnderflowException e) {
            throw CorruptObjectException.invalid(name, "it is truncated");
        } catch (IllegalArgumentException e) {
            throw CorruptObjectException.invalid(name, String.valueOf(e.getMessage()));
        }
    }

    private static LogEntry decodeEntry(ByteBuffer in, long index) {
        long term = in.getLong();
        int type = Byte.toUnsignedInt(in.get());
        int length = in.getInt();
        require(type < ENTRY_TYPES, "an entry has an unknown type");
        require(length >= 0 && length <= in.remaining(), "an entry has an invalid length");
        byte[] data = new byte[length];
        in.get(data);
        return new LogEntry(index, term, type, data);
    }
}
