package io.quorate.engine.checker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.engine.checker.WatchValidator.Change;
import io.quorate.engine.checker.WatchValidator.Compacted;
import io.quorate.engine.checker.WatchValidator.Events;
import io.quorate.engine.checker.WatchValidator.ObservedEvent;
import io.quorate.engine.checker.WatchValidator.Progress;
import io.quorate.engine.checker.WatchValidator.Request;
import io.quorate.engine.checker.WatchValidator.Response;
import io.quorate.engine.checker.WatchValidator.Session;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;

/** Injects each kind of violation once to show that the validator detects it. */
class WatchValidatorTest {
    private static final Request WATCH_ALL_KEYS = new Request(key -> true, 2, true, true, true);
    private static final ObservedEvent A2 = new ObservedEvent("a", "1", 2, 2, 1, null);
    private static final ObservedEvent A3 = new ObservedEvent("a", "2", 3, 2, 2, "1");
    private static final ObservedEvent B3 = new ObservedEvent("b", "2", 3, 3, 1, null);
    private static final ObservedEvent A4 = new ObservedEvent("a", null, 4, 0, 0, "2");
    private static final ObservedEvent A5 = new ObservedEvent("a", "3", 5, 5, 1, null);

    private final WatchValidator validator = new WatchValidator();

    @BeforeEach
    void recordWrites() {
        validator.recordWrite(2, List.of(new Change("a", "1")));
        validator.recordWrite(3, List.of(new Change("a", "2"), new Change("b", "2")));
        validator.recordWrite(4, List.of(new Change("a", null)));
        validator.recordWrite(5, List.of(new Change("a", "3")));
    }

    private static Events eventsResponse(ObservedEvent... events) {
        return new Events(events[events.length - 1].revision(), List.of(events));
    }

    private List<String> findViolations(Request request, Response... responses) {
        return validator.check(List.of(new Session(request, List.of(responses))), 5);
    }

    private void assertValid(Request request, Response... responses) {
        assertEquals(List.of(), findViolations(request, responses));
    }

    private void assertInvalid(Response... responses) {
        assertFalse(findViolations(WATCH_ALL_KEYS, responses).isEmpty());
    }

    @Test
    void acceptsValidResponses() {
        assertValid(
                WATCH_ALL_KEYS,
                eventsResponse(A2),
                eventsResponse(A3, B3),
                eventsResponse(A4),
                eventsResponse(A5));
        assertValid(
                WATCH_ALL_KEYS,
                eventsResponse(A2, A3, B3),
                new Progress(3),
                eventsResponse(A4, A5),
                new Progress(5));
        assertValid(
                new Request("b"::equals, 2, true, true, true), eventsResponse(B3), new Progress(5));
        assertValid(new Request(key -> true, 2, false, true, true), eventsResponse(A4));
        assertValid(new Request(key -> true, 5, true, true, true), eventsResponse(A5));
    }

    @Test
    void detectsDroppedEvent() {
        assertInvalid(eventsResponse(A2), eventsResponse(A3, B3), eventsResponse(A5));
        assertInvalid(
                eventsResponse(A2), eventsResponse(A3), eventsResponse(A4), eventsResponse(A5));
        assertInvalid(eventsResponse(A2), eventsResponse(A3, B3), eventsResponse(A4));
        assertInvalid(eventsResponse(A3, B3), eventsResponse(A4), eventsResponse(A5));
    }

    @Test
    void detectsHeaderThatIsAheadOfAnEvent() {
        assertInvalid(new Events(3, List.of(A2)), eventsResponse(A3, B3, A4, A5));
        assertValid(new Request("b"::equals, 2, true, true, true), new Events(5, List.of(B3)));
    }

    @Test
    void detectsDuplicateEvent() {
        assertInvalid(
                eventsResponse(A2),
                eventsResponse(A2),
                eventsResponse(A3, B3),
                eventsResponse(A4),
                eventsResponse(A5));
        assertInvalid(
                eventsResponse(A2, A2),
                eventsResponse(A3, B3),
                eventsResponse(A4),
                eventsResponse(A5));
        assertInvalid(
                eventsResponse(A2),
                eventsResponse(A3, B3),
                eventsResponse(A3, B3),
                eventsResponse(A4),
                eventsResponse(A5));
    }

    @Test
    void detectsReorderedEvents() {
        assertInvalid(
                eventsResponse(A3, B3), eventsResponse(A2), eventsResponse(A4), eventsResponse(A5));
        assertInvalid(
                eventsResponse(A2), eventsResponse(B3, A3), eventsResponse(A4), eventsResponse(A5));
    }

    @Test
    void detectsRevisionSplitAcrossResponses() {
        assertInvalid(
                eventsResponse(A2),
                eventsResponse(A3),
                eventsResponse(B3),
                eventsResponse(A4),
                eventsResponse(A5));
    }

    @Test
    void detectsMisplacedProgressNotification() {
        assertInvalid(
                eventsResponse(A2),
                new Progress(3),
                eventsResponse(A3, B3),
                eventsResponse(A4),
                eventsResponse(A5));
        assertFalse(
                findViolations(
                                new Request(key -> true, 5, true, true, true),
                                new Progress(4),
                                eventsResponse(A5))
                        .isEmpty());
    }

    @Test
    void detectsWrongEventContent() {
        ObservedEvent wrongValue = new ObservedEvent("a", "x", 2, 2, 1, null);
        ObservedEvent wrongCreateRevision = new ObservedEvent("a", "3", 5, 2, 1, null);
        ObservedEvent wrongPrevValue = new ObservedEvent("a", null, 4, 0, 0, "1");
        ObservedEvent missingPrevValue = new ObservedEvent("a", null, 4, 0, 0, null);
        assertInvalid(
                eventsResponse(wrongValue),
                eventsResponse(A3, B3),
                eventsResponse(A4),
                eventsResponse(A5));
        assertInvalid(
                eventsResponse(A2),
                eventsResponse(A3, B3),
                eventsResponse(A4),
                eventsResponse(wrongCreateRevision));
        assertInvalid(
                eventsResponse(A2),
                eventsResponse(A3, B3),
                eventsResponse(wrongPrevValue),
                eventsResponse(A5));
        assertInvalid(
                eventsResponse(A2),
                eventsResponse(A3, B3),
                eventsResponse(missingPrevValue),
                eventsResponse(A5));
        assertInvalid(
                new Events(1, List.of(A2)),
                eventsResponse(A3, B3),
                eventsResponse(A4),
                eventsResponse(A5));
    }

    @Test
    void compactedWatchMayResumeAtCompactRevision() {
        validator.recordCompaction(4);
        Request resumedRequest = new Request(key -> true, 4, true, true, true);
        List<Session> sessions =
                new ArrayList<>(
                        List.of(
                                new Session(
                                        WATCH_ALL_KEYS,
                                        List.of(eventsResponse(A2), new Compacted(4))),
                                new Session(
                                        resumedRequest,
                                        List.of(eventsResponse(A4), eventsResponse(A5)))));
        assertEquals(List.of(), validator.check(sessions, 5));
        sessions.set(
                1,
                new Session(
                        new Request(k -> true, 5, true, true, true), List.of(eventsResponse(A5))));
        assertFalse(validator.check(sessions, 5).isEmpty());
    }

    @Test
    void detectsSpuriousCompactionError() {
        assertInvalid(eventsResponse(A2), eventsResponse(A3, B3), new Compacted(4));
        validator.recordCompaction(4);
        assertInvalid(eventsResponse(A2), eventsResponse(A3, B3), new Compacted(4));
    }

    @Test
    void detectsGapOnResume() {
        Request resumedRequest = new Request(key -> true, 4, true, true, true);
        List<Session> sessions =
                List.of(
                        new Session(WATCH_ALL_KEYS, List.of(eventsResponse(A2))),
                        new Session(
                                resumedRequest, List.of(eventsResponse(A4), eventsResponse(A5))));
        assertFalse(validator.check(sessions, 5).isEmpty());
    }
}
