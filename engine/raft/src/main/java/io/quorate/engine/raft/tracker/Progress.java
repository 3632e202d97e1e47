package io.quorate.engine.raft.tracker;

/**
 * How far one member has got, as its leader sees it (nextIndex and matchIndex of Raft figure 2,
 * with flow control).
 *
 * <pre>
 * state      leader sends                    leaves it when
 * PROBE      one append per heartbeat round  an append is accepted           -> REPLICATE
 *                                            the log no longer reaches back  -> SNAPSHOT
 * REPLICATE  a window of appends, without    an append is refused, or the
 *            waiting for answers             member is unreachable           -> PROBE
 *                                            the log no longer reaches back  -> SNAPSHOT
 * SNAPSHOT   nothing                         the member acknowledges an index
 *                                            that the log can continue from  -> REPLICATE
 *                                            the snapshot is reported        -> PROBE
 * </pre>
 */
public final class Progress {
    /** How the leader replicates to a member. */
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
    // The highest commit index on its way to the member; falls back when appends may be lost.
    private long sentCommit;
    private boolean learner;
    private boolean recentlyActive;
    private boolean appendsPaused;

    /** A member nothing is known of but that entries from {@code next} on can be tried. */
    public Progress(long id, long next, Inflights inflights, boolean learner) {
        this.id = id;
        this.next = next;
        this.inflights = inflights;
        this.learner = learner;
    }

    /** The same progress under another membership; the window is shared, the rest is copied. */
    public Progress(Progress other) {
        this(other.id, other.next, other.inflights, other.learner);
        state = other.state;
        match = other.match;
        pendingSnapshot = other.pendingSnapshot;
        sentCommit = other.sentCommit;
        recentlyActive = other.recentlyActive;
        appendsPaused = other.appendsPaused;
    }

    public State state() {
        return state;
    }

    /** Index up to which the member's log is known to equal the leader's. */
    public long match() {
        return match;
    }

    /** Index of the next entry to send; {@code match < next}. */
    public long next() {
        return next;
    }

    /** Index of the snapshot on its way in state SNAPSHOT, else 0. */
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

    public boolean isRecentlyActive() {
        return recentlyActive;
    }

    /** Notes that the member was (not) heard of in this check-quorum round. */
    public void setRecentlyActive(boolean active) {
        recentlyActive = active;
    }

    /** Lets one more append through, so that a lost one cannot stall the member for good. */
    public void resumeAppends() {
        appendsPaused = false;
    }

    public void pauseAppends() {
        appendsPaused = true;
    }

    public void becomeProbe() {
        // A member that has the snapshot continues right behind it.
        long afterSnapshot = state == State.SNAPSHOT ? pendingSnapshot + 1 : 0;
        enter(State.PROBE);
        next = Math.max(match + 1, afterSnapshot);
        sentCommit = Math.min(sentCommit, next - 1);
    }

    public void becomeReplicate() {
        enter(State.REPLICATE);
        next = match + 1;
    }

    public void becomeSnapshot(long index) {
        enter(State.SNAPSHOT);
        pendingSnapshot = index;
        next = index + 1;
        sentCommit = index;
    }

    /** The snapshot on its way will not arrive, so probing starts from what is known to match. */
    public void snapshotFailed() {
        pendingSnapshot = 0;
        becomeProbe();
    }

    private void enter(State newState) {
        appendsPaused = false;
        pendingSnapshot = 0;
        state = newState;
        inflights.clear();
    }

    /** An append with so many entries from {@code next} on was sent. */
    public void sentEntries(int entries, long bytes) {
        switch (state) {
            case REPLICATE -> {
                if (entries > 0) {
                    next += entries;
                    inflights.add(next - 1, bytes);
                }
                // What goes out on a full window is a probe; the next waits for a heartbeat.
                appendsPaused = inflights.isFull();
            }
            case PROBE -> {
                if (entries > 0) appendsPaused = true;
            }
            case SNAPSHOT ->
                    throw new IllegalStateException("append sent to a member awaiting a snapshot");
        }
    }

    public void sentCommit(long commit) {
        sentCommit = commit;
    }

    /** Whether telling this commit index may let the member commit more than it was told before. */
    public boolean canBumpCommit(long commit) {
        return commit > sentCommit && sentCommit < next - 1;
    }

    /** Takes an acknowledgement; false when it says nothing new. */
    public boolean maybeUpdate(long acknowledged) {
        if (acknowledged <= match) return false;
        match = acknowledged;
        next = Math.max(next, acknowledged + 1);
        appendsPaused = false;
        return true;
    }

    /**
     * Takes the refusal of an append that followed {@code rejected}; false when it is out of date.
     *
     * @param matchHint the highest index at which the logs may match
     */
    public boolean maybeDecrementTo(long rejected, long matchHint) {
        if (state == State.REPLICATE) {
            if (rejected <= match) return false;
            next = match + 1;
            sentCommit = Math.min(sentCommit, next - 1);
            return true;
        }
        // Probes go one at a time: a refusal of anything but the last one is old.
        if (next - 1 != rejected) return false;
        next = Math.max(Math.min(rejected, matchHint + 1), match + 1);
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

    /** Starts over at a change of term: what the member has is to be found out again. */
    public void reset(long newNext, long newMatch) {
        enter(State.PROBE);
        next = newNext;
        match = newMatch;
        sentCommit = 0;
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
