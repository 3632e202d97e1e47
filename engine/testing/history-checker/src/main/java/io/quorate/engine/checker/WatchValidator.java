package io.quorate.engine.checker;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Judges what watches saw by what was written (T23). Both are plain records, so it does not matter
 * how they were made. For each watch it checks that what it saw is
 *
 * <ul>
 *   <li>ordered: by revision, inside a revision as written;
 *   <li>unique: no event twice;
 *   <li>atomic: all events of a revision in one message;
 *   <li>complete: nothing left out between its start and the last thing it was told;
 *   <li>resumable: a watch that was started again where the last one ended has all of it together;
 *   <li>bookmarkable: a progress message comes after all that it covers and before all else;
 *   <li>true: values, versions, what was before, and whether the key was created;
 *   <li>its own: in its range, past its filters, from its start on.
 * </ul>
 */
public final class WatchValidator {
    /**
     * A change of a key.
     *
     * @param value null for a delete
     */
    public record Change(String key, String value) {}

    /**
     * What a watch asked for.
     *
     * @param startRevision first revision wanted
     */
    public record Request(
            Predicate<String> range,
            long startRevision,
            boolean puts,
            boolean deletes,
            boolean prevKv) {}

    /** What a watch was told, in order. */
    public sealed interface Response {}

    public record Events(long headerRevision, List<ObservedEvent> events) implements Response {}

    public record Progress(long revision) implements Response {}

    /** It ended because this revision was compacted. */
    public record Compacted(long compactRevision) implements Response {}

    /**
     * One event.
     *
     * @param value null for a delete
     * @param prevValue null when it was not told
     */
    public record ObservedEvent(
            String key,
            String value,
            long revision,
            long createRevision,
            long version,
            String prevValue) {}

    /** One watch from its creation to its end. */
    public record Session(Request request, List<Response> responses) {}

    private final TreeMap<Long, List<ExpectedEvent>> history = new TreeMap<>();
    private final Map<String, ExpectedEvent> latestByKey = new HashMap<>();
    private long compacted = -1;

    private record ExpectedEvent(
            String key,
            String value,
            long revision,
            long createRevision,
            long version,
            String prevValue) {
        boolean isDelete() {
            return value == null;
        }
    }

    /** The changes of a revision, in order; revisions ascend. */
    public void recordWrite(long revision, List<Change> changes) {
        List<ExpectedEvent> events = new ArrayList<>();
        for (Change change : changes) {
            ExpectedEvent old = latestByKey.get(change.key);
            boolean exists = old != null && !old.isDelete();
            boolean delete = change.value == null;
            ExpectedEvent event =
                    new ExpectedEvent(
                            change.key,
                            change.value,
                            revision,
                            delete ? 0 : exists ? old.createRevision : revision,
                            delete ? 0 : exists ? old.version + 1 : 1,
                            exists ? old.value : null);
            latestByKey.put(change.key, event);
            events.add(event);
        }
        history.put(revision, events);
    }

    public void recordCompaction(long revision) {
        compacted = Math.max(compacted, revision);
    }

    /**
     * What is wrong with a watch that was made again whenever it ended, and was told at last of all
     * up to a revision; empty when nothing is.
     */
    public List<String> check(List<Session> watches, long upTo) {
        List<String> violations = new ArrayList<>();
        long next = watches.getFirst().request.startRevision;
        for (Session watch : watches) {
            if (watch.request.startRevision != next) {
                violations.add(
                        "resumed from " + watch.request.startRevision + " instead of " + next);
            }
            next = check(watch, violations);
        }
        if (next <= upTo) checkNoneMissing(watches.getLast().request, next, upTo, violations);
        return violations;
    }

    /** The revision to resume from. */
    private long check(Session watch, List<String> violations) {
        long next = watch.request.startRevision;
        for (Response response : watch.responses) {
            switch (response) {
                case Events message -> next = check(watch.request, message, next, violations);
                case Progress(long revision) -> {
                    checkNoneMissing(watch.request, next, revision, violations);
                    if (revision < watch.request.startRevision) {
                        violations.add("bookmark " + revision + " before the start");
                    }
                    next = Math.max(next, revision + 1);
                }
                case Compacted(long revision) -> {
                    if (next >= revision || revision > compacted) {
                        violations.add("told that " + revision + " is compacted at " + next);
                    }
                    next = revision;
                }
            }
        }
        return next;
    }

    private long check(Request request, Events message, long next, List<String> violations) {
        List<ObservedEvent> events = message.events;
        long first = events.getFirst().revision;
        long last = events.getLast().revision;
        if (first < next) violations.add("event of " + first + " again or late, at " + next);
        if (message.headerRevision < last) {
            violations.add("header " + message.headerRevision + " below event " + last);
        }
        List<ExpectedEvent> expected = expectedEvents(request, Math.min(first, next), last);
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
        return Math.max(next, last + 1);
    }

    private boolean matches(Request request, ObservedEvent actual, ExpectedEvent expectedEvent) {
        return actual.key.equals(expectedEvent.key)
                && Objects.equals(actual.value, expectedEvent.value)
                && actual.revision == expectedEvent.revision
                && actual.createRevision == expectedEvent.createRevision
                && actual.version == expectedEvent.version
                && matchesPrevValue(request, actual, expectedEvent);
    }

    /** Whether the value before is the right one; that of a compacted version may be missing. */
    private boolean matchesPrevValue(
            Request request, ObservedEvent actual, ExpectedEvent expectedEvent) {
        if (!request.prevKv) return actual.prevValue == null;
        if (actual.prevValue == null && expectedEvent.revision <= compacted) return true;
        return Objects.equals(actual.prevValue, expectedEvent.prevValue);
    }

    private void checkNoneMissing(Request request, long from, long to, List<String> violations) {
        List<ExpectedEvent> missing = expectedEvents(request, from, to);
        if (!missing.isEmpty()) {
            violations.add("did not see " + missing.getFirst() + " before " + to);
        }
    }

    private List<ExpectedEvent> expectedEvents(Request request, long from, long to) {
        List<ExpectedEvent> events = new ArrayList<>();
        if (from > to) return events;
        for (List<ExpectedEvent> revision : history.subMap(from, true, to, true).values()) {
            for (ExpectedEvent event : revision) {
                if (request.range.test(event.key)
                        && (event.isDelete() ? request.deletes : request.puts)) {
                    events.add(event);
                }
            }
        }
        return events;
    }
}
