package io.quorate.engine.node.codec;

/**
 * What a member tells the leader about itself, with each response to an append or a heartbeat (ADR
 * 47). etcd and earlier builds send nothing, which means {@link #DEFAULT}.
 *
 * @param replica whether the member runs with {@code --replica}
 * @param priority its leader priority, from 0 to 100; 0 while it is unfit to lead
 */
public record MemberRole(boolean replica, int priority) {
    /** The role of a member with neither flag. */
    public static final MemberRole DEFAULT = new MemberRole(false, 0);

    /** Returns the wire form: the priority in the low seven bits, and the flag above them. */
    int encode() {
        return priority | (replica ? 0x80 : 0);
    }

    /** Ignores the bits that later releases may define. */
    static MemberRole decode(int bits) {
        return new MemberRole((bits & 0x80) != 0, bits & 0x7f);
    }
}
