package io.quorate.engine.simulator.cluster;

import java.util.random.RandomGenerator;

/** A fault that leaves a member running and connected, but unable to keep up. */
enum GrayFailure {
    /** No sync completes. */
    STALLED_DISK,
    /** Each sync takes about half an election timeout. */
    SLOW_DISK,
    /** The apply loop waits for the state store. */
    BLOCKED_APPLY_LOOP,
    /** The Raft loop waits for a read of the log. */
    BLOCKED_RAFT_LOOP;

    private static final long SLOW_SYNC_NANOS = 500_000_000;

    /** Returns any of the faults. */
    static GrayFailure random(RandomGenerator random) {
        return values()[random.nextInt(values().length)];
    }

    /** Injects the fault into a running machine for the given time. */
    void inject(Machine machine, long nanos) {
        switch (this) {
            case STALLED_DISK -> machine.disk().stall(nanos);
            case SLOW_DISK -> machine.disk().slowDown(SLOW_SYNC_NANOS, nanos);
            case BLOCKED_APPLY_LOOP -> machine.incarnation().blockLoop("apply", nanos);
            case BLOCKED_RAFT_LOOP -> machine.incarnation().blockLoop("raft", nanos);
        }
    }
}
