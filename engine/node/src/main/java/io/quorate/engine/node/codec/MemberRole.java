package io.quorate.engine.node.codec;

/**
 * What a member tells the leader about itself, with each response to an append or a heartbeat (ADR
 * 47). etcd and earlier builds send nothing, which means {@link #DEFAULT}.
 *
 * @param replica whether the member runs with {@code --replica}
 * @param priority its leader priority, from 0 to 100; 0 while it is unfit to lead
 * @param outOfSpace whether it lacks the disk space or the memory for more data
 * @param stateMib its memory share for the state in MiB, below 2^22; 0 if unknown. The leader's
 *     heartbeats have only this field, with the largest share that a quorum has
 */
public record MemberRole(boolean replica, int priority, boolean outOfSpace, int stateMib) {
    /** The upper bound of {@link #stateMib}. */
    public static final int MAX_STATE_MIB = (1 << 22) - 1;

    /** The role of a member with neither flag. */
    public static final MemberRole DEFAULT = new MemberRole(false, 0, false, 0);

    /** Returns the wire form: the priority in the low seven bits, then the flags and the share. */
    int encode() {
        return priority | (replica ? 0x80 : 0) | (outOfSpace ? 0x100 : 0) | (stateMib << 9);
    }

    /** Ignores the bits that later releases may define. */
    static MemberRole decode(int bits) {
        return new MemberRole(
                (bits & 0x80) != 0, bits & 0x7f, (bits & 0x100) != 0, (bits >>> 9) & MAX_STATE_MIB);
    }
}
