package io.quorate.api.client;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;

import io.quorate.api.client.rpc.KeyPrefix;

/** Helpers for keys and key ranges. The API represents a range as {@code [key, range_end)}. */
public final class Keys {
    private static final ByteString ZERO_BYTE = ByteString.copyFrom(new byte[1]);

    private Keys() {}

    /** Returns the UTF-8 encoding of a string. */
    public static ByteString of(String text) {
        return ByteString.copyFromUtf8(requireNonNull(text, "a key or a value is null"));
    }

    /**
     * Returns the {@code key} of the range of all keys with a prefix: the prefix itself, or a
     * single zero byte for the empty prefix.
     */
    public static ByteString prefixStart(ByteString prefix) {
        return prefix.isEmpty() ? ZERO_BYTE : prefix;
    }

    /**
     * Returns the {@code range_end} of the range of all keys with a prefix: the prefix without
     * trailing 0xff bytes, with its last byte incremented. If no byte remains, returns {@link
     * #unboundedEnd}.
     */
    public static ByteString prefixEnd(ByteString prefix) {
        return KeyPrefix.prefixEnd(prefix);
    }

    /**
     * Returns the {@code range_end} that selects all keys greater than or equal to {@code key}: a
     * single zero byte.
     */
    public static ByteString unboundedEnd() {
        return ZERO_BYTE;
    }
}
