package io.quorate.transport.common.framed;

/** What a carrier needs to know of the frames that it carries. */
public final class Preface {
    private Preface() {}

    /** The first bytes of each direction. */
    public static byte[] bytes() {
        return FrameCodec.PREFACE.clone();
    }

    /** Whether this is the head of a preface. */
    public static boolean matches(byte[] prefix) {
        return FrameCodec.isPrefacePrefix(prefix);
    }
}
