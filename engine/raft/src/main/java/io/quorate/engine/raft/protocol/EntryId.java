package io.quorate.engine.raft.protocol;

/** Identifies an entry. Entries with the same term and index are identical (Raft §5.3). */
public record EntryId(long term, long index) {
    public static EntryId of(Entry entry) {
        return new EntryId(entry.term(), entry.index());
    }

    /** Returns whether a log that ends here is at least as up to date as another (Raft §5.4.1). */
    public boolean isAtLeast(EntryId other) {
        return term > other.term || (term == other.term && index >= other.index);
    }
}
