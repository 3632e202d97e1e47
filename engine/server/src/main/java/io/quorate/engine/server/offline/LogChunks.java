package io.quorate.engine.server.offline;

import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.RaftLog;

import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;

/** The entries of a log after an index, which are read lazily in chunks of bounded size. */
record LogChunks(RaftLog log, long afterIndex) implements Iterable<List<LogEntry>> {
    /** The maximum payload held on the heap at a time. */
    private static final long CHUNK_BYTES = 4 << 20;

    @Override
    public Iterator<List<LogEntry>> iterator() {
        return Stream.iterate(
                        readAfter(afterIndex),
                        chunk -> !chunk.isEmpty(),
                        chunk -> readAfter(chunk.getLast().index()))
                .iterator();
    }

    private List<LogEntry> readAfter(long index) {
        return index < log.lastIndex()
                ? log.read(index + 1, log.lastIndex() + 1, CHUNK_BYTES)
                : List.of();
    }
}
