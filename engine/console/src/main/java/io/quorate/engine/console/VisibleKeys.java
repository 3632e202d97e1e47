package io.quorate.engine.console;

import io.quorate.engine.state.KeyScan;
import io.quorate.engine.state.KeySpan;
import io.quorate.engine.state.StateMachine;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The index as one user sees it. Keys that the user may not read are neither named nor counted, and
 * they cost no time.
 */
record VisibleKeys(KeyScan scan, Viewer viewer) {
    /** Answers from one revision; see {@link StateMachine#scan}. */
    static <T> T read(StateMachine state, Inquiry inquiry, Function<VisibleKeys, T> question) {
        return state.scan(scan -> question.apply(new VisibleKeys(scan, inquiry.viewer())));
    }

    int count(KeySpan span) {
        return parts(span).stream().mapToInt(scan::count).sum();
    }

    /** A live key by its place in a span; empty behind the last. */
    Optional<KeyScan.Version> at(KeySpan span, int place) {
        for (KeySpan part : parts(span)) {
            int count = scan.count(part);
            if (place < count) return Optional.of(scan.at(part, place));
            place -= count;
        }
        return Optional.empty();
    }

    /** Visits as {@link KeyScan#ascend} does. */
    boolean ascend(KeySpan span, Predicate<KeyScan.Version> visitor) {
        for (KeySpan part : parts(span)) {
            if (!scan.ascend(part, visitor)) return false;
        }
        return true;
    }

    private List<KeySpan> parts(KeySpan span) {
        List<KeySpan> parts = new ArrayList<>();
        for (KeySpan readable : viewer.readable()) readable.and(span).ifPresent(parts::add);
        return parts;
    }
}
