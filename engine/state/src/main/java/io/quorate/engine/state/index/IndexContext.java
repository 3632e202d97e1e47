package io.quorate.engine.state.index;

/**
 * What the leaves and the entries of one index share.
 *
 * @param cache where entries look for their records
 * @param revisions the codes of the revisions in the pages
 */
record IndexContext(RecordCache cache, RevisionMap revisions) {
    /** Creates the context of an empty index. */
    IndexContext(RecordCache cache) {
        this(cache, new RevisionMap());
    }
}
