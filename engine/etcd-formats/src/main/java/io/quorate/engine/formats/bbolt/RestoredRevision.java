package io.quorate.engine.formats.bbolt;

/** The revision at which a restored cluster starts (ADR 57). */
public sealed interface RestoredRevision {
    /** The revision, the history and the leases stay as they are. */
    record Unchanged() implements RestoredRevision {}

    /**
     * The first leader raises the revision to its clock, and ends the history and the leases.
     *
     * @param minBump the least amount by which the revision rises; not negative
     */
    record Raised(long minBump) implements RestoredRevision {}
}
