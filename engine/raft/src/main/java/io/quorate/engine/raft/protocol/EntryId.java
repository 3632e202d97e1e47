package io.quorate.engine.raft.protocol;

/** Names one entry: no two entries with the same term and index differ (Raft §5.3). */
public record EntryId(long term, long index) {
    public static EntryId of(Entry entry) {
        return new EntryId(entry.term(), entry.index());
    }
}
