package io.quorate.engine.state.watch;

import static java.util.Objects.requireNonNull;

import io.quorate.engine.state.model.EtcdError;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;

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

    private final int eventsPerPage;
    private final Held page = new Held();

    /** All events without their previous key-values. Saves finding them again for each page. */
    private final Held source = new Held();

    private volatile boolean closed;

    /** The current event is the watcher's first one at or after this position. */
    private long revision;

    private int subRevision;
    private int indexInPage;
    private int indexInMessage;

    private boolean measuring;
    private long markedRevision;
    private int markedSubRevision;
    private int markedIndexInMessage;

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
        eventsPerPage = (int) (PAGE_BYTES * (long) count / message.eventBytes) + 1;
        if (message.events != null) {
            (prevKv && lastRevision > compactRevision ? source : page).set(message.events);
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
        indexInMessage++;
    }

    @Override
    public void beginMeasuring() {
        measuring = true;
        markedRevision = revision;
        markedSubRevision = subRevision;
        markedIndexInPage = indexInPage;
        markedIndexInMessage = indexInMessage;
    }

    @Override
    public void endMeasuring() {
        measuring = false;
        revision = markedRevision;
        subRevision = markedSubRevision;
        indexInMessage = markedIndexInMessage;
        if (markedIndexInPage < 0) page.evict();
        else indexInPage = markedIndexInPage;
    }

    private boolean isAfterLast(long main, int sub) {
        return main > lastRevision || (main == lastRevision && sub > lastSubRevision);
    }

    private List<WatchEvent> loadPage() {
        if (closed) throw new StorageException.ClosedException("the watch stream");
        page.evict();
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
            page.set(events);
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
        try (var session = reader.openSession()) {
            var previous = session.previousLoader(query, compactRevision);
            Predicate<WatchEvent> addToPage =
                    event -> {
                        if (!query.prevKv()) events.add(event);
                        else if (sizesOnly) events.add(previous.measure(event));
                        else events.add(requireNonNull(previous.load(event, Long.MAX_VALUE)));
                        bytes[0] += events.getLast().bytes();
                        return bytes[0] < PAGE_BYTES
                                && !isAfterLast(event.revision(), event.subRevision() + 1);
                    };
            List<WatchEvent> held = source.get();
            if (held == null) {
                session.read(
                        watcher, revision, subRevision, lastRevision, eventsPerPage, addToPage);
            } else {
                int next = indexInMessage;
                while (addToPage.test(held.get(next))) next++;
            }
        }
        return events;
    }

    /** Returns the size of the events that can be evicted. Thread-safe. */
    long heldBytes() {
        return page.bytes() + source.bytes();
    }

    /** Releases all events. Thread-safe. */
    void evict() {
        page.evict();
        source.evict();
    }

    /** Releases all events for good. Idempotent and thread-safe. */
    @Override
    public void close() {
        closed = true;
        evict();
    }

    /** Events that are charged to the memory budget until they are evicted. Thread-safe. */
    private final class Held {
        private final AtomicReference<@Nullable List<WatchEvent>> events = new AtomicReference<>();
        private volatile long bytes;

        @Nullable List<WatchEvent> get() {
            return events.get();
        }

        /** Must be called only while no events are held. */
        void set(List<WatchEvent> newEvents) {
            memory.retain(newEvents);
            bytes = newEvents.stream().mapToLong(WatchEvent::bytes).sum();
            events.set(newEvents);
            if (closed) evict();
        }

        long bytes() {
            return events.get() == null ? 0 : bytes;
        }

        void evict() {
            List<WatchEvent> evicted = events.getAndSet(null);
            if (evicted != null) memory.release(evicted);
        }
    }
}
