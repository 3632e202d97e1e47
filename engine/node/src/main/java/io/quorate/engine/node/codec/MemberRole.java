package io.quorate.engine.node.codec;

import org.jspecify.annotations.Nullable;

/**
 * What a member tells its peers about itself, with each append, heartbeat and response to one (ADR
 * 47). etcd sends nothing, which means {@link #DEFAULT}.
 *
 * @param replica whether the member runs with {@code --replica}
 * @param priority its leader priority, from 0 to 100; 0 while it is unfit to lead
 * @param servesRequests whether it serves forwarded requests over the peer transport (ADR 12)
 * @param outOfSpace whether it lacks the disk space or the memory for more data
 * @param stateMib its memory share for the state in MiB, below 2^22; 0 if unknown
 * @param quorumMib from a leader, the largest such share that a quorum has
 */
public record MemberRole(
        boolean replica,
        int priority,
        boolean servesRequests,
        boolean outOfSpace,
        int stateMib,
        int quorumMib) {
    /** The upper bound of {@link #stateMib}. */
    public static final int MAX_STATE_MIB = (1 << 22) - 1;

    /** The role of a member that sends none. */
    public static final MemberRole DEFAULT = new MemberRole(false, 0, false, false, 0, 0);

    /** Returns the wire form: the priority in the low seven bits, then the flags and the shares. */
    long encode() {
        int flags = (replica ? 0x80 : 0) | (servesRequests ? 0x100 : 0) | (outOfSpace ? 0x200 : 0);
        return priority | flags | ((long) stateMib << 10) | ((long) quorumMib << 32);
    }

    /** Runs for each message. A record's generated method is slow until C2 has compiled it. */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof MemberRole role && encode() == role.encode();
    }

    @Override
    public int hashCode() {
        return Long.hashCode(encode());
    }

    /** Ignores the bits that later releases may define. */
    static MemberRole decode(long bits) {
        return new MemberRole(
                (bits & 0x80) != 0,
                (int) bits & 0x7f,
                (bits & 0x100) != 0,
                (bits & 0x200) != 0,
                (int) (bits >>> 10) & MAX_STATE_MIB,
                (int) (bits >>> 32) & MAX_STATE_MIB);
    }
}
