package io.quorate.engine.checker;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Checks watch responses against the recorded writes. Not thread-safe. The events of each watch
 * must be
 *
 * <ul>
 *   <li>ordered: by revision, and in write order within a revision;
 *   <li>unique: no event is delivered twice;
 *   <li>atomic: all events of a revision arrive in one response;
 *   <li>reliable: no event is missing between the start revision and the last response;
 *   <li>resumable: a watch that restarts where the previous one ended misses nothing, even if it
 *       goes by the header of the last response with events. etcd guarantees the latter only to a
 *       watch that is at most 1,000 of its revisions behind;
 *   <li>bookmarkable: a progress notification follows all events that it covers and precedes all
 *       others;
 *   <li>accurate: values, versions, previous values and create revisions match the writes;
 *   <li>filtered: within the key range, the filters and the start revision of the request.
 * </ul>
 */
public final class WatchValidator {
    /**
     * A write to one key.
     *
     * @param value the new value, or null for a delete
     */
    public record Change(String key, @Nullable String value) {}

    /**
     * The parameters of a watch.
     *
     * @param startRevision the first revision to deliver
     */
    public record Request(
            Predicate<String> keyFilter,
            long startRevision,
            boolean includePuts,
            boolean includeDeletes,
            boolean prevKv) {}

    /** A watch response. */
    public sealed interface Response {}

    public record Events(long headerRevision, List<ObservedEvent> events) implements Response {}

    public record Progress(long revision) implements Response {}

    /** The watch was canceled because its next revision was compacted. */
    public record Compacted(long compactRevision) implements Response {}

    /**
     * A received event.
     *
     * @param value null for a delete
     * @param prevValue null if the event has no previous value
     */
    public record ObservedEvent(
            String key,
            @Nullable String value,
            long revision,
            long createRevision,
            long version,
            @Nullable String prevValue) {}

    /** A watch request and its responses, in order. */
    public record Session(Request request, List<Response> responses) {}

    private final TreeMap<Long, List<ExpectedEvent>> history = new TreeMap<>();
    private final Map<String, ExpectedEvent> latestByKey = new HashMap<>();
    private long compactRevision = -1;

    private record ExpectedEvent(
            String key,
            @Nullable String value,
            long revision,
            long createRevision,
            long version,
            @Nullable String prevValue) {
        boolean isDelete() {
            return value == null;
        }
    }

    /**
     * Records the changes of one revision, in write order. Revisions must be recorded in ascending
     * order.
     */
    public void recordWrite(long revision, List<Change> changes) {
        List<ExpectedEvent> events = new ArrayList<>();
        for (Change change : changes) {
            ExpectedEvent previousEvent = latestByKey.get(change.key);
            ExpectedEvent liveEvent =
                    previousEvent == null || previousEvent.isDelete() ? null : previousEvent;
            boolean delete = change.value == null;
            ExpectedEvent event =
                    new ExpectedEvent(
                            change.key,
                            change.value,
                            revision,
                            delete ? 0 : liveEvent != null ? liveEvent.createRevision : revision,
                            delete ? 0 : liveEvent != null ? liveEvent.version + 1 : 1,
                            liveEvent != null ? liveEvent.value : null);
            latestByKey.put(change.key, event);
            events.add(event);
        }
        history.put(revision, events);
    }

    public void recordCompaction(long revision) {
        compactRevision = Math.max(compactRevision, revision);
    }

    /**
     * Checks a sequence of watches, each of which resumed its predecessor.
     *
     * @param lastRevision the revision up to which all events must have been delivered
     * @return the violations; empty if there are none
     */
    public List<String> check(List<Session> sessions, long lastRevision) {
        List<String> violations = new ArrayList<>();
        long nextRevision = sessions.getFirst().request.startRevision;
        for (Session session : sessions) {
            if (session.request.startRevision != nextRevision) {
                violations.add(
                        "resumed from "
                                + session.request.startRevision
                                + " instead of "
                                + nextRevision);
            }
            nextRevision = check(session, violations);
        }
        if (nextRevision <= lastRevision) {
            checkNoneMissing(sessions.getLast().request, nextRevision, lastRevision, violations);
        }
        return violations;
    }

    /** Checks one watch session and returns the revision to resume from. */
    private long check(Session session, List<String> violations) {
        long nextRevision = session.request.startRevision;
        for (Response response : session.responses) {
            switch (response) {
                case Events message ->
                        nextRevision = check(session.request, message, nextRevision, violations);
                case Progress(long revision) -> {
                    checkNoneMissing(session.request, nextRevision, revision, violations);
                    if (revision < session.request.startRevision) {
                        violations.add(
                                "progress notification "
                                        + revision
                                        + " precedes the start revision");
                    }
                    nextRevision = Math.max(nextRevision, revision + 1);
                }
                case Compacted(long revision) -> {
                    if (nextRevision >= revision || revision > compactRevision) {
                        violations.add(
                                "unexpected compaction error for revision "
                                        + revision
                                        + " at revision "
                                        + nextRevision);
                    }
                    nextRevision = revision;
                }
            }
        }
        return nextRevision;
    }

    private long check(
            Request request, Events message, long nextRevision, List<String> violations) {
        List<ObservedEvent> events = message.events;
        long first = events.getFirst().revision;
        long last = events.getLast().revision;
        if (first < nextRevision) {
            violations.add(
                    "duplicate or late event at revision "
                            + first
                            + ", expected at least "
                            + nextRevision);
        }
        if (message.headerRevision < last) {
            violations.add(
                    "header revision "
                            + message.headerRevision
                            + " is below event revision "
                            + last);
        }
        List<ExpectedEvent> expected = expectedEvents(request, Math.min(first, nextRevision), last);
        for (int i = 0; i < Math.max(expected.size(), events.size()); i++) {
            ObservedEvent actual = i < events.size() ? events.get(i) : null;
            ExpectedEvent expectedEvent = i < expected.size() ? expected.get(i) : null;
            if (actual == null
                    || expectedEvent == null
                    || !matches(request, actual, expectedEvent)) {
                violations.add("saw " + actual + " instead of " + expectedEvent);
                break;
            }
        }
        checkNoneMissing(request, last + 1, message.headerRevision, violations);
        return Math.max(nextRevision, last + 1);
    }

    private boolean matches(Request request, ObservedEvent actual, ExpectedEvent expectedEvent) {
        return actual.key.equals(expectedEvent.key)
                && Objects.equals(actual.value, expectedEvent.value)
                && actual.revision == expectedEvent.revision
                && actual.createRevision == expectedEvent.createRevision
                && actual.version == expectedEvent.version
                && matchesPrevValue(request, actual, expectedEvent);
    }

    /** Compares the previous value, which may be absent if its revision was compacted. */
    private boolean matchesPrevValue(
            Request request, ObservedEvent actual, ExpectedEvent expectedEvent) {
        if (!request.prevKv) return actual.prevValue == null;
        if (actual.prevValue == null && expectedEvent.revision <= compactRevision) return true;
        return Objects.equals(actual.prevValue, expectedEvent.prevValue);
    }

    private void checkNoneMissing(Request request, long from, long to, List<String> violations) {
        List<ExpectedEvent> missingEvents = expectedEvents(request, from, to);
        if (!missingEvents.isEmpty()) {
            violations.add("missing event " + missingEvents.getFirst() + " up to revision " + to);
        }
    }

    private List<ExpectedEvent> expectedEvents(Request request, long from, long to) {
        List<ExpectedEvent> events = new ArrayList<>();
        if (from > to) return events;
        for (List<ExpectedEvent> revision : history.subMap(from, true, to, true).values()) {
            for (ExpectedEvent event : revision) {
                if (request.keyFilter.test(event.key)
                        && (event.isDelete() ? request.includeDeletes : request.includePuts)) {
                    events.add(event);
                }
            }
        }
        return events;
    }
}
