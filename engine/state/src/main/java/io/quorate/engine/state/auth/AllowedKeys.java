package io.quorate.engine.state.auth;

import static io.quorate.engine.state.auth.KeyRangeSet.END_ORDER;

import io.quorate.engine.state.model.KeySpan;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.Function;

/**
 * The union of the keys that the roles of a caller allow, for one check.
 *
 * <p>The union is never built, because each combination of roles would need its own copy. A check
 * instead merges the roles' sets as it moves through its keys in ascending order. It takes at most
 * one binary search for each role, and one for each span that it passes.
 */
final class AllowedKeys {
    /** The span of a set that the check reaches next. */
    private record Position(KeyRangeSet set, KeySpan span) {}

    private static final Comparator<Position> START_ORDER =
            (a, b) -> Arrays.compareUnsigned(a.span.from(), b.span.from());

    private final Iterator<String> unvisitedRoles;
    private final Function<String, KeyRangeSet> keysOfRole;
    private final PriorityQueue<Position> positions = new PriorityQueue<>(START_ORDER);

    AllowedKeys(List<String> roles, Function<String, KeyRangeSet> keysOfRole) {
        this.unvisitedRoles = roles.iterator();
        this.keysOfRole = keysOfRole;
    }

    /** Returns whether all keys of a range are allowed. For an empty range, tests its start key. */
    boolean contains(byte[] key, byte[] rangeEnd) {
        byte[] end = KeyRangeSet.spanOf(key, rangeEnd).to();
        for (KeySpan span = advanceTo(key); span != null; ) {
            byte[] reached = span.to();
            if (reached == null || END_ORDER.compare(reached, end) >= 0) return true;
            span = advanceTo(reached);
        }
        return false;
    }

    /**
     * Returns whether each of the keys is allowed. It reads a logarithmic number of keys for each
     * span, because every put with a lease checks all keys of that lease.
     *
     * @param keys ascending
     */
    boolean containsAll(List<byte[]> keys) {
        for (int next = 0; next < keys.size(); ) {
            KeySpan span = advanceTo(keys.get(next));
            if (span == null) return false;
            // Collections.binarySearch would iterate over a list that is not RandomAccess.
            for (int end = keys.size(); next < end; ) {
                int middle = (next + end) >>> 1;
                if (span.contains(keys.get(middle))) next = middle + 1;
                else end = middle;
            }
        }
        return true;
    }

    /**
     * Returns an allowed span that contains a key, or null if there is none.
     *
     * @param key not lower than that of the previous call
     */
    private @Nullable KeySpan advanceTo(byte[] key) {
        while (true) {
            Position first = positions.peek();
            KeyRangeSet set;
            if (first != null && Arrays.compareUnsigned(first.span.from(), key) <= 0) {
                if (first.span.contains(key)) return first.span;
                set = positions.remove().set;
            } else if (unvisitedRoles.hasNext()) {
                set = keysOfRole.apply(unvisitedRoles.next());
            } else {
                return null;
            }
            KeySpan span = set.ceiling(key);
            if (span != null) positions.add(new Position(set, span));
        }
    }
}
