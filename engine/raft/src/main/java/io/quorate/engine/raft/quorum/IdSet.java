package io.quorate.engine.raft.quorum;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;

/**
 * An immutable set of member IDs in ascending unsigned order; half of etcd's IDs are negative as a
 * {@code long}. Groups are small, so a sorted array is faster than hashing and gives every member
 * the same iteration order.
 */
public final class IdSet {
    public static final IdSet EMPTY = new IdSet(new long[0]);

    private final long[] ids;

    private IdSet(long[] sorted) {
        this.ids = sorted;
    }

    public static IdSet of(long... ids) {
        var set = EMPTY;
        for (long id : ids) set = set.with(id);
        return set;
    }

    static IdSet of(Collection<Long> ids) {
        var set = EMPTY;
        for (long id : ids) set = set.with(id);
        return set;
    }

    public int size() {
        return ids.length;
    }

    public boolean isEmpty() {
        return ids.length == 0;
    }

    /** Returns the ID at a position in ascending order. */
    public long get(int position) {
        return ids[position];
    }

    public boolean contains(long id) {
        for (long element : ids) if (element == id) return true;
        return false;
    }

    public IdSet with(long id) {
        if (contains(id)) return this;
        int position = 0;
        while (position < ids.length && Long.compareUnsigned(ids[position], id) < 0) position++;
        var newIds = new long[ids.length + 1];
        System.arraycopy(ids, 0, newIds, 0, position);
        newIds[position] = id;
        System.arraycopy(ids, position, newIds, position + 1, ids.length - position);
        return new IdSet(newIds);
    }

    public IdSet without(long id) {
        if (!contains(id)) return this;
        var newIds = new long[ids.length - 1];
        int n = 0;
        for (long element : ids) if (element != id) newIds[n++] = element;
        return new IdSet(newIds);
    }

    public IdSet union(IdSet other) {
        var set = this;
        for (long id : other.ids) set = set.with(id);
        return set;
    }

    /** Returns the number of IDs that are in exactly one of the two sets. */
    public int symmetricDifferenceSize(IdSet other) {
        int n = 0;
        for (long id : ids) if (!other.contains(id)) n++;
        for (long id : other.ids) if (!contains(id)) n++;
        return n;
    }

    public List<Long> toList() {
        var list = new ArrayList<Long>(ids.length);
        for (long id : ids) list.add(id);
        return List.copyOf(list);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof IdSet set && Arrays.equals(ids, set.ids);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(ids);
    }

    /** Returns the IDs in hexadecimal, such as {@code (1 2 a)}. */
    @Override
    public String toString() {
        var text = new StringBuilder("(");
        for (long id : ids) {
            if (text.length() > 1) text.append(' ');
            text.append(Long.toHexString(id));
        }
        return text.append(')').toString();
    }
}
