package io.quorate.engine.state.auth;

import io.quorate.engine.state.index.KeyRange;
import io.quorate.engine.state.model.KeySpan;
import io.quorate.engine.state.model.Permission;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;

/**
 * A set of keys, stored as ranges that neither overlap nor adjoin. Adjacent permissions are merged,
 * so a range is in the set exactly if it lies within one stored range.
 */
final class KeyRangeSet {
    /** Maps each start key to its exclusive end, which is null if unbounded. */
    private final TreeMap<byte[], byte[]> ranges = new TreeMap<>(Arrays::compareUnsigned);

    /** Creates the union of the permissions' ranges. */
    KeyRangeSet(List<Permission> permissions) {
        List<KeyRange> sortedRanges = new ArrayList<>();
        for (Permission permission : permissions) {
            KeyRange range = KeyRange.of(permission.key(), permission.rangeEnd());
            sortedRanges.add(
                    range.single()
                            ? new KeyRange(permission.key(), successor(permission.key()), false)
                            : range);
        }
        sortedRanges.sort(Comparator.comparing(KeyRange::from, Arrays::compareUnsigned));
        KeyRange current = null;
        for (KeyRange next : sortedRanges) {
            // Old etcd versions accepted empty ranges, which grant nothing.
            if (compareEnds(next.from(), next.to()) >= 0) continue;
            if (current != null && compareEnds(next.from(), current.to()) <= 0) {
                boolean extendsCurrent = compareEnds(next.to(), current.to()) > 0;
                current =
                        new KeyRange(
                                current.from(), extendsCurrent ? next.to() : current.to(), false);
            } else {
                current = next;
            }
            ranges.put(current.from(), current.to());
        }
    }

    /**
     * Returns whether the set contains all keys of a range. For an empty range, tests its start
     * key.
     */
    boolean contains(byte[] key, byte[] rangeEnd) {
        var candidate = ranges.floorEntry(key);
        if (candidate == null || compareEnds(key, candidate.getValue()) >= 0) return false;
        if (rangeEnd.length == 0) return true;
        byte[] to = rangeEnd.length == 1 && rangeEnd[0] == 0 ? null : rangeEnd;
        return compareEnds(to, candidate.getValue()) <= 0;
    }

    /**
     * Returns whether each of the keys is contained. It reads a logarithmic number of keys for each
     * range, because every put with a lease checks all keys of that lease.
     *
     * @param keys ascending, and not empty
     */
    boolean containsAll(List<byte[]> keys) {
        return containsAll(keys, 0, keys.size() - 1);
    }

    private boolean containsAll(List<byte[]> keys, int first, int last) {
        if (first == last) return contains(keys.get(first), new byte[0]);
        if (contains(keys.get(first), successor(keys.get(last)))) return true;
        int middle = (first + last) >>> 1;
        return containsAll(keys, first, middle) && containsAll(keys, middle + 1, last);
    }

    /** Returns the ranges in ascending order. */
    List<KeySpan> spans() {
        return ranges.entrySet().stream()
                .map(range -> new KeySpan(range.getKey(), range.getValue()))
                .toList();
    }

    /** Compares two keys, treating null as greater than every key. */
    private static int compareEnds(byte @Nullable [] a, byte @Nullable [] b) {
        if (a == null || b == null) return Boolean.compare(a == null, b == null);
        return Arrays.compareUnsigned(a, b);
    }

    private static byte[] successor(byte[] key) {
        return Arrays.copyOf(key, key.length + 1);
    }
}
