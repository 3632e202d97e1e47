package io.quorate.engine.raft.tracker;

/**
 * The leader's view of one member's replication progress: nextIndex and matchIndex (Raft figure 2),
 * plus flow control.
 *
 * <pre>
 * state      the leader sends            transitions
 * PROBE      one append per heartbeat    an append is accepted           -> REPLICATE
 *                                        the entries are compacted       -> SNAPSHOT
 * REPLICATE  pipelined appends, up to    an append is rejected, or the
 *            the in-flight limit         member is unreachable           -> PROBE
 *                                        the entries are compacted       -> SNAPSHOT
 * SNAPSHOT   nothing                     the member acknowledges an index
 *                                        from which the log continues    -> REPLICATE
 *                                        the snapshot status is reported -> PROBE
 * </pre>
 */
public final class Progress {
    /** The replication mode for a member. */
    public enum State {
        PROBE("StateProbe"),
        REPLICATE("StateReplicate"),
        SNAPSHOT("StateSnapshot");

        private final String label;

        State(String label) {
            this.label = label;
        }

        @Override
        public String toString() {
            return label;
        }
    }

    public final long id;
    private final Inflights inflights;

    private State state = State.PROBE;
    private long match;
    private long next;
    private long pendingSnapshot;
    // The highest commit index or announced index sent to the member. It is lowered when appends
    // may have been lost.
    private long sentCommit;
    private boolean learner;
    private boolean recentlyActive;
    private boolean appendsPaused;
    private boolean acceptsAnnouncements;

    /** Creates the progress of a member that is to be probed at {@code next}. */
    public Progress(long id, long next, Inflights inflights, boolean learner) {
        this.id = id;
        this.next = next;
        this.inflights = inflights;
        this.learner = learner;
    }

    /**
     * Creates a copy for use in a new configuration. The in-flight window is shared with the
     * original.
     */
    public Progress(Progress other) {
        this(other.id, other.next, other.inflights, other.learner);
        state = other.state;
        match = other.match;
        pendingSnapshot = other.pendingSnapshot;
        sentCommit = other.sentCommit;
        recentlyActive = other.recentlyActive;
        appendsPaused = other.appendsPaused;
        acceptsAnnouncements = other.acceptsAnnouncements;
    }

    public State state() {
        return state;
    }

    /** Returns the highest index up to which the member's log is known to match the leader's. */
    public long match() {
        return match;
    }

    /** Returns the index of the next entry to send; {@code match < next}. */
    public long next() {
        return next;
    }

    /** Returns the index of the snapshot in flight in state SNAPSHOT, and otherwise 0. */
    public long pendingSnapshot() {
        return pendingSnapshot;
    }

    public Inflights inflights() {
        return inflights;
    }

    public boolean isLearner() {
        return learner;
    }

    public void setLearner(boolean learner) {
        this.learner = learner;
    }

    /** Returns whether the member's last acknowledgement said that it acts on announced indexes. */
    public boolean acceptsAnnouncements() {
        return acceptsAnnouncements;
    }

    public void setAcceptsAnnouncements(boolean accepts) {
        acceptsAnnouncements = accepts;
    }

    public boolean isRecentlyActive() {
        return recentlyActive;
    }

    /** Records whether the member has responded in the current check-quorum period. */
    public void setRecentlyActive(boolean active) {
        recentlyActive = active;
    }

    /**
     * Allows another append to be sent, so that a lost append cannot stall replication permanently.
     */
    public void resumeAppends() {
        appendsPaused = false;
    }

    public void pauseAppends() {
        appendsPaused = true;
    }

    public void becomeProbe() {
        // After a snapshot, continue with the entry that follows it.
        long indexAfterSnapshot = state == State.SNAPSHOT ? pendingSnapshot + 1 : 0;
        resetState(State.PROBE);
        next = Math.max(match + 1, indexAfterSnapshot);
        sentCommit = Math.min(sentCommit, next - 1);
    }

    public void becomeReplicate() {
        resetState(State.REPLICATE);
        next = match + 1;
    }

    public void becomeSnapshot(long index) {
        resetState(State.SNAPSHOT);
        pendingSnapshot = index;
        next = index + 1;
        sentCommit = index;
    }

    /** Abandons the pending snapshot and probes from the match index. */
    public void snapshotFailed() {
        pendingSnapshot = 0;
        becomeProbe();
    }

    private void resetState(State newState) {
        appendsPaused = false;
        pendingSnapshot = 0;
        state = newState;
        inflights.clear();
    }

    /**
     * Records that an append with the given number of entries was sent, starting at {@code next}.
     */
    public void sentEntries(int entryCount, long bytes) {
        switch (state) {
            case REPLICATE -> {
                if (entryCount > 0) {
                    next += entryCount;
                    inflights.add(next - 1, bytes);
                }
                // An append sent with a full window is a probe; the next one waits for a heartbeat
                // response.
                appendsPaused = inflights.isFull();
            }
            case PROBE -> {
                if (entryCount > 0) appendsPaused = true;
            }
            case SNAPSHOT ->
                    throw new IllegalStateException("append sent to a member awaiting a snapshot");
        }
    }

    public void sentCommit(long commit) {
        sentCommit = commit;
    }

    /** Returns whether sending this commit index could advance the member's commit index. */
    public boolean canBumpCommit(long commit) {
        return commit > sentCommit && sentCommit < next - 1;
    }

    /** Handles an acknowledgement. Returns false if it is stale. */
    public boolean maybeUpdate(long acknowledgedIndex) {
        if (acknowledgedIndex <= match) return false;
        match = acknowledgedIndex;
        next = Math.max(next, acknowledgedIndex + 1);
        appendsPaused = false;
        return true;
    }

    /**
     * Handles the rejection of an append whose preceding index was {@code rejectedIndex}. Returns
     * false if the rejection is stale.
     *
     * @param matchHint the highest index at which the logs may match
     */
    public boolean maybeDecrementTo(long rejectedIndex, long matchHint) {
        if (state == State.REPLICATE) {
            if (rejectedIndex <= match) return false;
            next = match + 1;
            sentCommit = Math.min(sentCommit, next - 1);
            return true;
        }
        // Only one probe is in flight, so a rejection of any other index is stale.
        if (next - 1 != rejectedIndex) return false;
        next = Math.max(Math.min(rejectedIndex, matchHint + 1), match + 1);
        sentCommit = Math.min(sentCommit, next - 1);
        appendsPaused = false;
        return true;
    }

    public boolean isPaused() {
        return switch (state) {
            case PROBE, REPLICATE -> appendsPaused;
            case SNAPSHOT -> true;
        };
    }

    /** Resets the progress after a change of term or role. */
    public void reset(long newNext, long newMatch) {
        resetState(State.PROBE);
        next = newNext;
        match = newMatch;
        sentCommit = 0;
        acceptsAnnouncements = false;
        recentlyActive = false;
    }

    @Override
    public String toString() {
        var label = new StringBuilder();
        label.append(state).append(" match=").append(match).append(" next=").append(next);
        if (learner) label.append(" learner");
        if (isPaused()) label.append(" paused");
        if (pendingSnapshot > 0) label.append(" pendingSnap=").append(pendingSnapshot);
        if (!recentlyActive) label.append(" inactive");
        if (inflights.count() > 0) {
            label.append(" inflight=").append(inflights.count());
            if (inflights.isFull()) label.append("[full]");
        }
        return label.toString();
    }
}
