package io.quorate.engine.state.auth;

import io.quorate.engine.state.index.KeyRange;
import io.quorate.engine.state.model.KeySpan;
import io.quorate.engine.state.model.Permission;
import io.quorate.engine.state.model.RangeQuery;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;

/**
 * A set of keys as ranges that neither overlap nor touch, so that a range lies in the set when it
 * lies in one of them: grants that follow each other add up (SE-95).
 */
final class KeyRangeSet {
    /** First key to first key after; null for no end. */
    private final TreeMap<byte[], byte[]> ranges = new TreeMap<>(Arrays::compareUnsigned);

    /**
     * @param permissions key and range end of each range, as in {@link RangeQuery}
     */
    KeyRangeSet(List<Permission> permissions) {
        List<KeyRange> sorted = new ArrayList<>();
        for (Permission permission : permissions) {
            KeyRange range = KeyRange.of(permission.key(), permission.rangeEnd());
            sorted.add(
                    range.single()
                            ? new KeyRange(permission.key(), successor(permission.key()), false)
                            : range);
        }
        sorted.sort(Comparator.comparing(KeyRange::from, Arrays::compareUnsigned));
        KeyRange current = null;
        for (KeyRange next : sorted) {
            // Old etcds took such grants; they allow nothing.
            if (compareEnds(next.from(), next.to()) >= 0) continue;
            if (current != null && compareEnds(next.from(), current.to()) <= 0) {
                boolean longer = compareEnds(next.to(), current.to()) > 0;
                current = new KeyRange(current.from(), longer ? next.to() : current.to(), false);
            } else {
                current = next;
            }
            ranges.put(current.from(), current.to());
        }
    }

    /** Whether all keys of a range are in the set; of a range without keys, its first. */
    boolean contains(byte[] key, byte[] rangeEnd) {
        var candidate = ranges.floorEntry(key);
        if (candidate == null || compareEnds(key, candidate.getValue()) >= 0) return false;
        if (rangeEnd.length == 0) return true;
        byte[] to = rangeEnd.length == 1 && rangeEnd[0] == 0 ? null : rangeEnd;
        return compareEnds(to, candidate.getValue()) <= 0;
    }

    /** The ranges in their order. */
    List<KeySpan> spans() {
        return ranges.entrySet().stream()
                .map(range -> new KeySpan(range.getKey(), range.getValue()))
                .toList();
    }

    /** Null is after every key. */
    private static int compareEnds(byte[] a, byte[] b) {
        if (a == null || b == null) return Boolean.compare(a == null, b == null);
        return Arrays.compareUnsigned(a, b);
    }

    private static byte[] successor(byte[] key) {
        return Arrays.copyOf(key, key.length + 1);
    }
}
