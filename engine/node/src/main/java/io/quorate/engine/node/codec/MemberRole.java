package io.quorate.engine.node.codec;

/**
 * What a member tells its peers about itself, with each append, heartbeat and response to one (ADR
 * 47). etcd and earlier builds send nothing, which means {@link #DEFAULT}.
 *
 * @param replica whether the member runs with {@code --replica}
 * @param priority its leader priority, from 0 to 100; 0 while it is unfit to lead
 * @param servesRequests whether it serves forwarded requests over the peer transport (ADR 12)
 */
public record MemberRole(boolean replica, int priority, boolean servesRequests) {
    /** The role of a member that sends none. */
    public static final MemberRole DEFAULT = new MemberRole(false, 0, false);

    /** Returns the wire form: the priority in the low seven bits, and the flags above them. */
    int encode() {
        return priority | (replica ? 0x80 : 0) | (servesRequests ? 0x100 : 0);
    }

    /** Ignores the bits that later releases may define. */
    static MemberRole decode(int bits) {
        return new MemberRole((bits & 0x80) != 0, bits & 0x7f, (bits & 0x100) != 0);
    }
}
