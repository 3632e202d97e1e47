package io.quorate.engine.backup.capture;

/**
 * The history in the store that is closest to this member's log, and what the member may do with
 * it.
 */
sealed interface HistoryMatch {
    /** The store has no history that could be this cluster's. */
    record None() implements HistoryMatch {}

    /** There is such a history. */
    sealed interface Found extends HistoryMatch {
        HistoryEnd head();

        /** Returns whether the history leaves nothing to upload for an applied index. */
        default boolean covers(long appliedIndex) {
            return head().index() >= appliedIndex;
        }
    }

    /**
     * The history ends with an entry of this member's log, so the member may append to it.
     *
     * @param anchor the anchor at the end
     */
    record Verified(HistoryEnd head, LogFingerprint anchor) implements Found {}

    /**
     * The history ends with an entry of this member's log, but it is encrypted and the member is
     * not. The member must not write to it.
     *
     * @param anchor the anchor at the end
     */
    record Encrypted(HistoryEnd head, LogFingerprint anchor) implements Found {}

    /**
     * The history may or may not be this cluster's, because this member or the writer lacks its
     * last request. The member must not write to it.
     *
     * @param anchor this member's anchor at the end, if it has it
     */
    record Unverified(HistoryEnd head, LogFingerprint anchor) implements Found {
        /** An equal index may be a coincidence. */
        @Override
        public boolean covers(long appliedIndex) {
            return head.index() > appliedIndex;
        }
    }
}
