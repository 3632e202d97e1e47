package io.quorate.e2e.fault;

import java.time.Duration;

/** The faults of {@link DifferentialFaultIT}. */
enum Fault {
    KILL_LEADER(Kind.KILL, Target.LEADER),
    /** The election takes long enough for the leader's clients to reconnect during it. */
    KILL_LEADER_SLOW_DISKS(Kind.KILL_WITH_SLOW_PEERS, Target.LEADER),
    KILL_FOLLOWER(Kind.KILL, Target.FOLLOWER),
    PAUSE_LEADER(Kind.PAUSE, Target.LEADER),
    PAUSE_FOLLOWER(Kind.PAUSE, Target.FOLLOWER),
    /** Pauses that are longer than the election timeout alternate with short runs. */
    STUTTER_LEADER(Kind.STUTTER, Target.LEADER),
    STUTTER_FOLLOWER(Kind.STUTTER, Target.FOLLOWER),
    /** Clients give up writes on an isolated leader, which returns before those time out. */
    ABANDON_CALLS(Kind.ABANDON_CALLS, Target.LEADER),
    ISOLATE_LEADER(Kind.ISOLATE, Target.LEADER),
    ISOLATE_FOLLOWER(Kind.ISOLATE, Target.FOLLOWER),
    CUT_LEADER_LINK(Kind.CUT_LEADER_LINK, Target.FOLLOWER),
    STALL_LEADER_DISK(Kind.STALL_DISK, Target.LEADER),
    STALL_FOLLOWER_DISK(Kind.STALL_DISK, Target.FOLLOWER),
    SLOW_LEADER_DISK(Kind.SLOW_DISK, Target.LEADER),
    SLOW_ALL_DISKS(Kind.SLOW_DISK, Target.ALL),
    FAIL_LEADER_FSYNC(Kind.FAIL_FSYNC, Target.LEADER),
    FAIL_FOLLOWER_FSYNC(Kind.FAIL_FSYNC, Target.FOLLOWER),
    FILL_LEADER_DISK(Kind.FILL_DISK, Target.LEADER),
    FILL_FOLLOWER_DISK(Kind.FILL_DISK, Target.FOLLOWER),
    LOSE_FOLLOWER_VOLUME(Kind.LOSE_VOLUME, Target.FOLLOWER),
    DELETE_AND_COMPACT(Kind.DELETE_AND_COMPACT, Target.ALL);

    /** What happens. */
    enum Kind {
        KILL,
        KILL_WITH_SLOW_PEERS,
        PAUSE,
        STUTTER,
        ABANDON_CALLS,
        ISOLATE,
        CUT_LEADER_LINK,
        STALL_DISK,
        SLOW_DISK,
        FAIL_FSYNC,
        FILL_DISK,
        LOSE_VOLUME,
        DELETE_AND_COMPACT
    }

    /** The members that it happens to. */
    enum Target {
        LEADER,
        FOLLOWER,
        ALL
    }

    final Kind kind;
    final Target target;

    Fault(Kind kind, Target target) {
        this.kind = kind;
        this.target = target;
    }

    /**
     * Returns how long the fault lasts at least. The clients of a member that keeps running must
     * reach their timeouts; otherwise chance would decide how many watches and leases survive.
     */
    Duration minimumDuration() {
        return switch (kind) {
            case PAUSE, ISOLATE, CUT_LEADER_LINK, STALL_DISK, SLOW_DISK -> Duration.ofSeconds(8);
            case FILL_DISK, STUTTER -> Duration.ofSeconds(8);
            default -> Duration.ZERO;
        };
    }
}
