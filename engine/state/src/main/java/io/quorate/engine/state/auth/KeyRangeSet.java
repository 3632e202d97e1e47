package io.quorate.engine.state.auth;

import io.quorate.engine.state.index.HeapSize;
import io.quorate.engine.state.index.KeyRange;
import io.quorate.engine.state.model.KeySpan;
import io.quorate.engine.state.model.Permission;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** An immutable set of keys, stored as sorted spans that neither overlap nor adjoin. */
final class KeyRangeSet {
    /** Orders the exclusive ends of spans, of which null is the greatest. */
    static final Comparator<byte @Nullable []> END_ORDER =
            Comparator.nullsLast(Arrays::compareUnsigned);

    private final List<KeySpan> spans;

    /** Creates the union of the permissions' ranges. */
    KeyRangeSet(Stream<Permission> permissions) {
        List<KeySpan> sorted =
                permissions
                        .map(permission -> spanOf(permission.key(), permission.rangeEnd()))
                        // Old etcd versions accepted empty ranges, which grant nothing.
                        .filter(span -> span.contains(span.from()))
                        .sorted(Comparator.comparing(KeySpan::from, Arrays::compareUnsigned))
                        .toList();
        List<KeySpan> merged = new ArrayList<>();
        for (KeySpan next : sorted) {
            if (merged.isEmpty() || END_ORDER.compare(merged.getLast().to(), next.from()) < 0) {
                merged.add(next);
            } else if (END_ORDER.compare(merged.getLast().to(), next.to()) < 0) {
                merged.add(new KeySpan(merged.removeLast().from(), next.to()));
            }
        }
        this.spans = List.copyOf(merged);
    }

    /** Converts etcd's {@code key} and {@code range_end} fields. */
    static KeySpan spanOf(byte[] key, byte[] rangeEnd) {
        KeyRange range = KeyRange.of(key, rangeEnd);
        return range.single() ? KeySpan.single(key) : new KeySpan(key, range.to());
    }

    /** Returns the span that contains a key, or else the next one, or null if there is none. */
    @Nullable KeySpan ceiling(byte[] key) {
        int low = 0;
        int high = spans.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (END_ORDER.compare(spans.get(middle).to(), key) <= 0) low = middle + 1;
            else high = middle;
        }
        return low < spans.size() ? spans.get(low) : null;
    }

    /** Returns the spans in ascending order. */
    List<KeySpan> spans() {
        return spans;
    }

    /** Returns an upper bound on the heap usage, without the arrays of the permissions. */
    long memoryBytes() {
        long bytes = 64 + 32L * spans.size();
        for (KeySpan span : spans) {
            // Only the end of a single key is a new array.
            byte[] end = span.to();
            if (end != null && end[end.length - 1] == 0) bytes += HeapSize.ofArray(end.length);
        }
        return bytes;
    }
}
