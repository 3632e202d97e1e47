package io.quorate.engine.formats.datadir;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Tracks which records of an etcd WAL form the current Raft log, with memory for each term and
 * snapshot but not for each entry. Not thread-safe.
 *
 * <p>The WAL is append-only. An entry replaces all earlier entries with the same or a higher index,
 * and a snapshot from the leader replaces all earlier entries. etcd records such a snapshot before
 * the hard state that commits it; if it crashes in between, the record is void.
 */
final class WalIndex {
    /** The runs of the log, by the index of their first entry. */
    private final NavigableMap<Long, Run> runs = new TreeMap<>();

    private final List<WalPosition> snapshots = new ArrayList<>(List.of(WalPosition.START));
    private final List<WalPosition> unconfirmedSnapshots = new ArrayList<>();
    private long lastIndex;
    private long commitIndex;

    /**
     * Entries of one term that were written without a truncation in between.
     *
     * @param address the address of the first record; see {@link EtcdWalReader#address}
     */
    private record Run(long term, long address) {}

    void addEntry(long index, long term, long address) {
        for (WalPosition snapshot : List.copyOf(unconfirmedSnapshots)) {
            if (snapshot.index() == index - 1 && snapshot.term() <= term) confirm(snapshot);
        }
        // The entries before a gap are in files that etcd has purged.
        if (index > lastIndex + 1) runs.clear();
        if (runs.isEmpty() || index <= lastIndex || term != runs.lastEntry().getValue().term) {
            runs.tailMap(index, true).clear();
            runs.put(index, new Run(term, address));
        }
        lastIndex = index;
    }

    void addSnapshot(WalPosition snapshot) {
        if (snapshot.index() <= commitIndex || contains(snapshot)) confirm(snapshot);
        else unconfirmedSnapshots.add(snapshot);
    }

    void setCommitIndex(long index) {
        commitIndex = index;
        for (WalPosition snapshot : List.copyOf(unconfirmedSnapshots)) {
            if (snapshot.index() <= index) confirm(snapshot);
        }
    }

    private void confirm(WalPosition snapshot) {
        unconfirmedSnapshots.remove(snapshot);
        if (snapshot.index() <= snapshots.getLast().index()) return;
        if (snapshot.index() >= firstIndex() && !contains(snapshot)) {
            runs.clear();
            lastIndex = snapshot.index();
        }
        snapshots.add(snapshot);
    }

    private boolean contains(WalPosition position) {
        long index = position.index();
        return firstIndex() <= index && index <= lastIndex && term(index) == position.term();
    }

    /** Returns the index of the first entry, or {@code lastIndex() + 1} if there is none. */
    long firstIndex() {
        return runs.isEmpty() ? lastIndex + 1 : runs.firstKey();
    }

    long lastIndex() {
        return lastIndex;
    }

    /** Returns the term of an entry from {@link #firstIndex} to {@link #lastIndex}. */
    long term(long index) {
        return runs.floorEntry(index).getValue().term;
    }

    /** Returns whether the entry record at an address has not been replaced. */
    boolean isCurrent(long index, long address) {
        return firstIndex() <= index
                && index <= lastIndex
                && runs.floorEntry(index).getValue().address <= address;
    }

    /** Returns the snapshots from which the log continues without a gap, oldest first. */
    List<WalPosition> snapshots() {
        return snapshots.stream().filter(snapshot -> snapshot.index() + 1 >= firstIndex()).toList();
    }
}
