package io.quorate.engine.state.watch;

import static java.util.Objects.requireNonNull;

import io.quorate.engine.state.model.EtcdError;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Reads the events of a large message one page at a time.
 *
 * <p>The hub may evict the page at any time, and the cursor then reads it again. A consumer that
 * keeps no reference to an event while it waits for its client therefore holds no memory that
 * others need. Physical compaction waits for the cursor's stream for a bounded time.
 */
final class PagedEvents implements EventCursor {
    /** A page ends with the event that reaches this size. */
    private static final int PAGE_BYTES = 64 << 10;

    private final HistoryReader reader;
    private final WatchMemory memory;
    private final Runnable onPageLoaded;
    private final Watcher watcher;
    private final long lastRevision;
    private final int lastSubRevision;
    private final int count;

    /** Decides which previous key-values are absent, so that all passes agree. */
    private final long compactRevision;

    /** The oldest revision that the cursor reads. */
    private final long oldestRevision;

    private final AtomicReference<@Nullable List<WatchEvent>> page = new AtomicReference<>();
    private volatile int pageBytes;
    private volatile boolean closed;

    /** The current event is the watcher's first one at or after this position. */
    private long revision;

    private int subRevision;
    private int indexInPage;

    private boolean measuring;
    private long markedRevision;
    private int markedSubRevision;

    /** The index of the marked event, or -1 if it is in an earlier page. */
    private int markedIndexInPage;

    PagedEvents(
            PendingEvents message,
            HistoryReader reader,
            WatchMemory memory,
            Runnable onPageLoaded) {
        this.reader = reader;
        this.memory = memory;
        this.onPageLoaded = onPageLoaded;
        watcher = message.watcher;
        revision = markedRevision = message.firstRevision;
        subRevision = markedSubRevision = message.firstSubRevision;
        lastRevision = message.lastRevision;
        lastSubRevision = message.lastSubRevision;
        count = message.count;
        compactRevision = reader.oldestRevision(watcher);
        boolean prevKv = watcher.query.prevKv();
        oldestRevision = prevKv && revision > compactRevision ? revision - 1 : revision;
        if (message.events != null && (!prevKv || lastRevision <= compactRevision)) {
            setPage(message.events);
        }
    }

    @Override
    public int count() {
        return count;
    }

    @Override
    public long residentBytes() {
        return 0;
    }

    @Override
    public @Nullable WatchEvent peek() {
        if (isAfterLast(revision, subRevision)) return null;
        watcher.group.queue.markActive();
        List<WatchEvent> events = page.get();
        if (events == null || indexInPage == events.size()) events = loadPage();
        WatchEvent event = events.get(indexInPage);
        revision = event.revision();
        subRevision = event.subRevision();
        return event;
    }

    @Override
    public void advance() {
        subRevision++;
        indexInPage++;
    }

    @Override
    public void beginMeasuring() {
        measuring = true;
        markedRevision = revision;
        markedSubRevision = subRevision;
        markedIndexInPage = indexInPage;
    }

    @Override
    public void endMeasuring() {
        measuring = false;
        revision = markedRevision;
        subRevision = markedSubRevision;
        if (markedIndexInPage < 0) evictPage();
        else indexInPage = markedIndexInPage;
    }

    private boolean isAfterLast(long main, int sub) {
        return main > lastRevision || (main == lastRevision && sub > lastSubRevision);
    }

    private List<WatchEvent> loadPage() {
        if (closed) throw new StorageException.ClosedException("the watch stream");
        evictPage();
        // The page at the mark is read in full, because the next pass starts with it.
        boolean atMark = revision == markedRevision && subRevision == markedSubRevision;
        boolean sizesOnly = measuring && !atMark;
        memory.pageReads.acquireUninterruptibly();
        try {
            List<WatchEvent> events = reader.inOneState(() -> readPage(sizesOnly));
            if (events.isEmpty() || oldestRevision < reader.oldestRevision()) {
                throw EtcdError.COMPACTED.exception();
            }
            markedIndexInPage = atMark ? 0 : -1;
            indexInPage = 0;
            setPage(events);
            onPageLoaded.run();
            return events;
        } finally {
            memory.pageReads.release();
        }
    }

    private List<WatchEvent> readPage(boolean sizesOnly) {
        List<WatchEvent> events = new ArrayList<>();
        long[] bytes = {0};
        WatchQuery query = watcher.query;
        try (var previous = reader.previousLoader(query, compactRevision)) {
            reader.scan(
                    revision,
                    subRevision,
                    lastRevision,
                    event -> {
                        if (query.accepts(event) && watcher.range.contains(event.key())) {
                            if (!query.prevKv()) events.add(event);
                            else if (sizesOnly) events.add(previous.measure(event));
                            else events.add(requireNonNull(previous.load(event, Long.MAX_VALUE)));
                            bytes[0] += events.getLast().bytes();
                        }
                        return bytes[0] < PAGE_BYTES
                                && !isAfterLast(event.revision(), event.subRevision() + 1);
                    });
        }
        return events;
    }

    private void setPage(List<WatchEvent> events) {
        memory.retain(events);
        pageBytes = events.stream().mapToInt(WatchEvent::bytes).sum();
        page.set(events);
        if (closed) evictPage();
    }

    /** Returns the size of the page, or 0 if there is none. Thread-safe. */
    int pageBytes() {
        return page.get() == null ? 0 : pageBytes;
    }

    /** Thread-safe. */
    void evictPage() {
        List<WatchEvent> events = page.getAndSet(null);
        if (events != null) memory.release(events);
    }

    /** Releases the page. Idempotent and thread-safe. */
    @Override
    public void close() {
        closed = true;
        evictPage();
    }
}
