package io.quorate.engine.state.watch;

import static io.quorate.engine.state.Requests.bytes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.state.Requests;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.schema.KeyValueCodec;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** A watch stream for tests that formats its messages as short strings. */
public final class WatchClient implements AutoCloseable {
    final WatchStream stream;
    private int wakeups;

    WatchClient(StateWriter state) {
        stream = state.watches().open(() -> wakeups++);
    }

    long watch(String key, long startRevision) {
        return stream.create(0, WatchQuery.key(bytes(key), startRevision));
    }

    long watch(String key, String end, long startRevision) {
        return stream.create(0, WatchQuery.range(bytes(key), bytes(end), startRevision));
    }

    /** Returns the number of wakeups since the last call. */
    int takeWakeupCount() {
        int count = wakeups;
        wakeups = 0;
        return count;
    }

    List<WatchMessage> drain() {
        List<WatchMessage> messages = new ArrayList<>();
        for (WatchMessage m = stream.next(); m != null; m = stream.next()) {
            messages.add(load(m));
        }
        return messages;
    }

    /**
     * Reads all events of a message, so that it stays valid, and returns other messages unchanged.
     */
    public static WatchMessage load(WatchMessage message) {
        if (!(message instanceof WatchMessage.Events original)) return message;
        EventCursor cursor = original.events();
        cursor.beginMeasuring();
        List<WatchEvent> measured = readRemaining(cursor);
        cursor.endMeasuring();
        List<WatchEvent> events = readRemaining(cursor);
        assertEquals(cursor.count(), events.size());
        assertEquals(
                events.stream()
                        .map(WatchEvent::previousKeyValue)
                        .map(record -> record == null ? 0 : record.length)
                        .toList(),
                measured.stream().map(WatchEvent::previousKeyValueBytes).toList());
        return new WatchMessage.Events(
                original.watchId(),
                original.revision(),
                new ResidentEvents(events),
                original.query());
    }

    /** Returns the events of a message, and leaves its cursor where it is. */
    public static List<WatchEvent> events(WatchMessage message) {
        EventCursor cursor = assertInstanceOf(WatchMessage.Events.class, message).events();
        assertTrue(cursor.residentBytes() > 0, "load the message first");
        cursor.beginMeasuring();
        List<WatchEvent> events = readRemaining(cursor);
        cursor.endMeasuring();
        return events;
    }

    static List<WatchEvent> readRemaining(EventCursor cursor) {
        List<WatchEvent> events = new ArrayList<>();
        for (WatchEvent event; (event = cursor.peek()) != null; cursor.advance()) events.add(event);
        return events;
    }

    /**
     * Drains and formats all available messages, such as {@code created 0 @1 | 0 @2: put a=1 2}.
     */
    String drainAsText() {
        return drain().stream().map(WatchClient::format).collect(Collectors.joining(" | "));
    }

    static String format(WatchMessage message) {
        return switch (message) {
            case WatchMessage.Created(var id, var revision, var query) ->
                    "created " + id + " @" + revision;
            case WatchMessage.Rejected(var revision, var reason) ->
                    "rejected @" + revision + " " + reason;
            case WatchMessage.Events events ->
                    events.watchId()
                            + " @"
                            + events.revision()
                            + ": "
                            + events(events).stream()
                                    .map(event -> format(event, events.query().prevKv()))
                                    .collect(Collectors.joining(", "));
            case WatchMessage.Progress(var id, var revision) -> "progress " + id + " @" + revision;
            case WatchMessage.Canceled(var id, var revision) -> "canceled " + id + " @" + revision;
            case WatchMessage.Compacted(var id, var revision) -> "compacted " + id + " " + revision;
            case WatchMessage.Closed closed -> "closed";
        };
    }

    private static String format(WatchEvent event, boolean includePrevKv) {
        KeyValue kv = event.decodedKeyValue();
        String change =
                event.isDelete()
                        ? "del " + Requests.text(kv.key())
                        : (event.isCreate() ? "new " : "put ")
                                + Requests.text(kv.key())
                                + "="
                                + Requests.text(kv.value());
        String previousSuffix = "";
        if (includePrevKv) {
            byte[] record = event.previousKeyValue();
            previousSuffix =
                    " was "
                            + (record == null
                                    ? "nothing"
                                    : Requests.text(KeyValueCodec.decode(record).value()));
        }
        return change + " " + event.revision() + previousSuffix;
    }

    @Override
    public void close() {
        stream.close();
    }
}
