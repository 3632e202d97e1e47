package io.quorate.transport.common.framed;

/**
 * The connection preface of the framed protocol, for use by {@link PipeFactory} implementations.
 */
public final class Preface {
    private Preface() {}

    /** Returns the bytes that each side sends first. */
    public static byte[] bytes() {
        return FrameCodec.PREFACE.clone();
    }

    /** Returns whether the given bytes are the start of a preface. */
    public static boolean matches(byte[] prefix) {
        return FrameCodec.isPrefacePrefix(prefix);
    }
}
