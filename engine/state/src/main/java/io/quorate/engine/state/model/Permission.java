package io.quorate.engine.state.model;

import java.util.Arrays;

/**
 * A permission on a key or a range of keys; the equivalent of etcd's {@code authpb.Permission}.
 *
 * @param type {@link #READ}, {@link #WRITE} or {@link #READWRITE}; any other number is stored but
 *     grants nothing
 * @param key the first key
 * @param rangeEnd interpreted as in {@link RangeQuery}
 */
public record Permission(int type, byte[] key, byte[] rangeEnd) {
    public static final int READ = 0;
    public static final int WRITE = 1;
    public static final int READWRITE = 2;

    /** Returns the permission in a message, without its unknown fields. */
    public static Permission of(io.quorate.api.proto.auth.Permission message) {
        return new Permission(
                message.getPermTypeValue(),
                ZeroCopyBytes.of(message.getKey()),
                ZeroCopyBytes.of(message.getRangeEnd()));
    }

    public io.quorate.api.proto.auth.Permission toMessage() {
        return io.quorate.api.proto.auth.Permission.newBuilder()
                .setPermTypeValue(type)
                .setKey(ZeroCopyBytes.of(key))
                .setRangeEnd(ZeroCopyBytes.of(rangeEnd))
                .build();
    }

    public boolean allowsReads() {
        return type == READ || type == READWRITE;
    }

    public boolean allowsWrites() {
        return type == WRITE || type == READWRITE;
    }

    /** Returns whether this permission has exactly the given key and range end. */
    public boolean hasRange(byte[] otherKey, byte[] otherEnd) {
        return Arrays.equals(key, otherKey) && Arrays.equals(rangeEnd, otherEnd);
    }

    /**
     * Returns whether the range can be granted: it must be a single key, an unbounded range, or a
     * non-empty range.
     */
    public boolean hasValidRange() {
        if (key.length == 0) return false;
        boolean unbounded = rangeEnd.length == 1 && rangeEnd[0] == 0;
        return rangeEnd.length == 0 || unbounded || Arrays.compareUnsigned(key, rangeEnd) < 0;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Permission that
                && type == that.type
                && hasRange(that.key, that.rangeEnd);
    }

    @Override
    public int hashCode() {
        return 31 * (31 * type + Arrays.hashCode(key)) + Arrays.hashCode(rangeEnd);
    }
}
