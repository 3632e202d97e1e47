package io.quorate.engine.state.watch;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Collects events for the watchers in an index, as one message per watcher. Not thread-safe. */
final class EventMatcher {
    private static final int REFERENCE_BYTES = 8;

    private final WatcherIndex watchers;
    private final Consumer<Watcher> collector = this::collectIfAccepted;
    private List<PendingEvents> messages = new ArrayList<>();
    private long referenceCount;

    /** The event that {@link #collector} matches against. */
    @SuppressWarnings("NullAway.Init")
    private WatchEvent currentEvent;

    EventMatcher(WatcherIndex watchers) {
        this.watchers = watchers;
    }

    /** Collects an event, and returns whether any watcher accepts it. */
    boolean match(WatchEvent event) {
        long previousCount = referenceCount;
        currentEvent = event;
        watchers.visit(event.key(), collector);
        return referenceCount > previousCount;
    }

    private void collectIfAccepted(Watcher watcher) {
        if (!watcher.accepts(currentEvent)) return;
        PendingEvents message = watcher.collected;
        if (message == null) {
            message = new PendingEvents(watcher, currentEvent);
            watcher.collected = message;
            messages.add(message);
        }
        message.add(currentEvent);
        referenceCount++;
    }

    /** Returns the size of the messages' lists, excluding the events, which they share. */
    long referenceBytes() {
        return referenceCount * REFERENCE_BYTES;
    }

    /** Returns the collected messages, and starts over. */
    List<PendingEvents> take() {
        if (messages.isEmpty()) return List.of();
        List<PendingEvents> taken = messages;
        for (PendingEvents message : taken) message.watcher.collected = null;
        messages = new ArrayList<>();
        referenceCount = 0;
        return taken;
    }
}
