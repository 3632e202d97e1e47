package io.quorate.e2e.framework.history;

import com.google.protobuf.ByteString;

import io.quorate.api.client.Client;
import io.quorate.api.client.Watch;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.engine.checker.WatchValidator;
import io.quorate.engine.checker.WatchValidator.Change;
import io.quorate.engine.checker.WatchValidator.ObservedEvent;
import io.quorate.engine.checker.WatchValidator.Request;
import io.quorate.engine.checker.WatchValidator.Response;
import io.quorate.engine.checker.WatchValidator.Session;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Watches all keys from revision 1, resumes across member failures, and records what it receives.
 */
public final class WatchClient implements Runnable {
    private static final ByteString ALL_KEYS = ByteString.copyFrom(new byte[1]);
    private static final Request WATCH_REQUEST = new Request(key -> true, 1, true, true, true);

    private final Watch watch;
    private final String lastKey;
    private final List<Response> receivedResponses = new ArrayList<>();

    /**
     * Creates the watch.
     *
     * @param lastKey the key whose event ends the watch
     */
    public WatchClient(Client client, String lastKey) {
        this.lastKey = lastKey;
        this.watch =
                client.watch(
                        WatchCreateRequest.newBuilder()
                                .setKey(ALL_KEYS)
                                .setRangeEnd(ALL_KEYS)
                                .setStartRevision(1)
                                .setPrevKv(true)
                                .build());
    }

    @Override
    public void run() {
        boolean done = false;
        while (!done) {
            Optional<WatchResponse> next = watch.next();
            if (next.isEmpty()) {
                return;
            }
            WatchResponse message = next.get();
            receivedResponses.add(
                    message.getEventsCount() == 0
                            ? new WatchValidator.Progress(message.getHeader().getRevision())
                            : new WatchValidator.Events(
                                    message.getHeader().getRevision(),
                                    message.getEventsList().stream()
                                            .map(WatchClient::toObservedEvent)
                                            .toList()));
            done =
                    message.getEventsList().stream()
                            .anyMatch(e -> e.getKv().getKey().toStringUtf8().equals(lastKey));
        }
        watch.close();
    }

    /** Ends the watch early. */
    void close() {
        watch.close();
    }

    /** Converts an event to the form that {@link WatchValidator} checks. */
    public static ObservedEvent toObservedEvent(Event event) {
        KeyValue kv = event.getKv();
        boolean delete = event.getType() == Event.EventType.DELETE;
        return new ObservedEvent(
                kv.getKey().toStringUtf8(),
                delete ? null : kv.getValue().toStringUtf8(),
                kv.getModRevision(),
                kv.getCreateRevision(),
                kv.getVersion(),
                event.hasPrevKv() ? event.getPrevKv().getValue().toStringUtf8() : null);
    }

    /** Returns the changes that this watch received, by revision. */
    public Map<Long, List<Change>> changes() {
        Map<Long, List<Change>> changes = new TreeMap<>();
        for (Response item : receivedResponses) {
            if (item
                    instanceof
                    WatchValidator.Events(long headerRevision, List<ObservedEvent> events)) {
                for (ObservedEvent event : events) {
                    changes.computeIfAbsent(event.revision(), r -> new ArrayList<>())
                            .add(new Change(event.key(), event.value()));
                }
            }
        }
        return changes;
    }

    /** Returns the violations of the watch guarantees, given the true history. */
    public List<String> violations(Map<Long, List<Change>> changes) {
        WatchValidator validator = new WatchValidator();
        long lastRevision = 0;
        for (Map.Entry<Long, List<Change>> revision : changes.entrySet()) {
            validator.recordWrite(revision.getKey(), revision.getValue());
            lastRevision = revision.getKey();
        }
        return validator.check(
                List.of(new Session(WATCH_REQUEST, receivedResponses)), lastRevision);
    }
}
