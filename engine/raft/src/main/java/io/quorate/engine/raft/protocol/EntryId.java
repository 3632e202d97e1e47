package io.quorate.engine.raft.protocol;

/** Identifies an entry. Entries with the same term and index are identical (Raft §5.3). */
public record EntryId(long term, long index) {
    public static EntryId of(Entry entry) {
        return new EntryId(entry.term(), entry.index());
    }
}
