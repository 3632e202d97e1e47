package io.quorate.backend.file.wal;

import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/** Reads entries from WAL segments, coalescing adjacent entries into one read. */
final class WalEntryReader {
    private static final int MAX_COALESCED_READ_BYTES = 256 << 10;

    /** Largest gap between two entries that is cheaper to read through than to skip. */
    private static final int MAX_GAP_BYTES = 1 << 10;

    private WalEntryReader() {}

    /** The file location of an entry, and its index in the result list. */
    record EntryLocation(
            long index,
            long term,
            int dataLength,
            WalSegment segment,
            int offset,
            int resultIndex) {
        static EntryLocation of(LogIndex index, long entryIndex, int resultIndex) {
            return new EntryLocation(
                    entryIndex,
                    index.term(entryIndex),
                    index.dataLength(entryIndex),
                    index.segment(entryIndex),
                    index.offset(entryIndex),
                    resultIndex);
        }

        int end() {
            return offset
                    + (int) WalFormat.recordBytes((long) WalFormat.ENTRY_PREFIX_BYTES + dataLength);
        }
    }

    /**
     * Reads the entries at the given locations and stores each at its result index in {@code
     * entries}.
     *
     * @throws StorageException.CorruptionException if a record is corrupt
     */
    static void read(List<EntryLocation> locations, List<LogEntry> entries) {
        for (int i = 0; i < locations.size(); ) {
            int end = i + 1;
            while (end < locations.size() && canCoalesce(locations, i, end)) end++;
            readCoalesced(locations.subList(i, end), entries);
            i = end;
        }
    }

    private static boolean canCoalesce(List<EntryLocation> locations, int first, int next) {
        EntryLocation previous = locations.get(next - 1);
        EntryLocation location = locations.get(next);
        int gap = location.offset - previous.end();
        return location.segment == previous.segment
                && gap >= 0
                && gap <= MAX_GAP_BYTES
                && location.end() - locations.get(first).offset <= MAX_COALESCED_READ_BYTES;
    }

    private static void readCoalesced(
            List<EntryLocation> adjacentLocations, List<LogEntry> entries) {
        WalSegment segment = adjacentLocations.getFirst().segment;
        int start = adjacentLocations.getFirst().offset;
        ByteBuffer bytes = ByteBuffer.allocate(adjacentLocations.getLast().end() - start);
        try {
            segment.readFully(bytes, start);
        } catch (IOException e) {
            throw StorageException.of("cannot read " + segment.path, e);
        }
        bytes.flip();
        for (EntryLocation location : adjacentLocations) {
            entries.set(location.resultIndex, decode(bytes, start, location));
        }
    }

    private static LogEntry decode(ByteBuffer bytes, int start, EntryLocation location) {
        int recordOffset = location.offset - start;
        boolean valid =
                WalFormat.isIntact(bytes, recordOffset, location.offset, location.segment.id)
                        && WalFormat.kind(bytes, recordOffset) == WalFormat.ENTRY
                        && WalFormat.index(bytes, recordOffset) == location.index
                        && WalFormat.entryTerm(bytes, recordOffset) == location.term;
        if (!valid) {
            throw new StorageException.CorruptionException(
                    location.segment.path
                            + " has a corrupt record for entry "
                            + location.index
                            + " at offset "
                            + location.offset
                            + "; restore this member from its peers",
                    null);
        }
        return new LogEntry(
                location.index,
                location.term,
                WalFormat.entryType(bytes, recordOffset),
                WalFormat.data(bytes, recordOffset));
    }
}
