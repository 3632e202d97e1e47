package io.quorate.engine.service.console.keys;

import io.quorate.engine.service.console.query.ConsoleUser;
import io.quorate.engine.service.console.query.QueryContext;
import io.quorate.engine.state.KvReader;
import io.quorate.engine.state.model.KeySpan;
import io.quorate.engine.state.mvcc.KeyScan;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * A view of the key index restricted to what one user may read. Other keys are not returned, not
 * counted and not scanned.
 */
record VisibleKeys(KeyScan scan, ConsoleUser viewer) {
    /** Runs a query at a single revision; see {@link KvReader#scan}. */
    static <T> T runQuery(KvReader reader, QueryContext context, Function<VisibleKeys, T> query) {
        return reader.scan(scan -> query.apply(new VisibleKeys(scan, context.user())));
    }

    int count(KeySpan span) {
        return readableParts(span).stream().mapToInt(scan::count).sum();
    }

    /** Returns the live key at a zero-based position in a range, or empty past the end. */
    Optional<KeyScan.Version> keyAt(KeySpan span, int position) {
        for (KeySpan part : readableParts(span)) {
            int count = scan.count(part);
            if (position < count) return Optional.of(scan.selectByRank(part, position));
            position -= count;
        }
        return Optional.empty();
    }

    /** Visits keys like {@link KeyScan#ascend}. */
    boolean ascend(KeySpan span, Predicate<KeyScan.Version> visitor) {
        for (KeySpan part : readableParts(span)) {
            if (!scan.ascend(part, visitor)) return false;
        }
        return true;
    }

    private List<KeySpan> readableParts(KeySpan span) {
        List<KeySpan> parts = new ArrayList<>();
        for (KeySpan readable : viewer.readable()) {
            readable.intersect(span).ifPresent(parts::add);
        }
        return parts;
    }
}
