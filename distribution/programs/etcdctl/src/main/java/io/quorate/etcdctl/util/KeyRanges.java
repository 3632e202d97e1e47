package io.quorate.etcdctl.util;

import com.google.protobuf.ByteString;

import io.quorate.api.common.Latin1Strings;

import java.nio.charset.StandardCharsets;

/** Converts keys between bytes and byte strings. */
public final class KeyRanges {
    /**
     * A single zero byte. As a range end it means "no upper bound"; as a key it is the smallest
     * key.
     */
    public static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

    private KeyRanges() {}

    /** Converts a string with one {@code char} per byte to bytes. */
    public static ByteString fromLatin1(String bytes) {
        return ByteString.copyFrom(Latin1Strings.toArray(bytes));
    }

    /** Converts bytes to a string with one {@code char} per byte. */
    public static String toLatin1(ByteString key) {
        return key.toString(StandardCharsets.ISO_8859_1);
    }
}
