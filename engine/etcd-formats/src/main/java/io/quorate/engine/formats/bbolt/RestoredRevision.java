package io.quorate.engine.formats.bbolt;

/** The revision at which a restored cluster starts (ADR 57). */
public sealed interface RestoredRevision {
    /** The revision, the history and the leases stay as they are. */
    record Unchanged() implements RestoredRevision {}

    /** The first leader raises the revision to its clock, and ends the history and the leases. */
    record FromClock() implements RestoredRevision {}

    /**
     * The import sets the revision, and marks the history compacted.
     *
     * @param revision must exceed all imported revisions
     */
    record Fixed(long revision) implements RestoredRevision {}
}
