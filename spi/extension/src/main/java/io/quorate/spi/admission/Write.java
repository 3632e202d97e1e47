package io.quorate.spi.admission;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.spi.plugin.Stable;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * One change to the keys. Immutable and thread-safe: the factory methods take ownership of their
 * arrays, and each accessor returns a new read-only buffer.
 *
 * <p>The key of a v2 in-order creation is not known until it is applied. It is reported as a child
 * of the directory whose name is 20 zeros, which is the length of the generated name.
 */
@Stable(since = "1.0")
public final class Write {
    private static final byte[] EMPTY = {};
    private static final byte[] NO_UPPER_BOUND = {0};

    /** The kinds of change. No constant is added within a major version of the SPI. */
    @Stable(since = "1.0")
    public enum Kind {
        /** Sets the value of a key. */
        PUT,
        /**
         * Changes the lease or TTL of an existing key and keeps its value: a put with {@code
         * ignore_value}, or a v2 refresh.
         */
        TOUCH,
        /** Deletes a key or a range of keys, which need not exist. */
        DELETE,
        /** Creates a v2 directory, which may replace a key. */
        CREATE_DIRECTORY
    }

    private final Kind kind;
    private final byte[] key;
    private final byte[] rangeEnd;
    private final byte[] value;
    private final boolean expires;

    private Write(Kind kind, byte[] key, byte[] rangeEnd, byte[] value, boolean expires) {
        this.kind = kind;
        this.key = key;
        this.rangeEnd = rangeEnd;
        this.value = value;
        this.expires = expires;
    }

    /** Returns a {@link Kind#PUT} of UTF-8 strings that does not expire. */
    public static Write put(String key, String value) {
        return put(key.getBytes(UTF_8), value.getBytes(UTF_8), false);
    }

    /** Returns a {@link Kind#PUT}. */
    public static Write put(byte[] key, byte[] value, boolean expires) {
        return new Write(Kind.PUT, key, EMPTY, value, expires);
    }

    /** Returns a {@link Kind#TOUCH}. */
    public static Write touch(byte[] key, boolean expires) {
        return new Write(Kind.TOUCH, key, EMPTY, EMPTY, expires);
    }

    /** Returns a {@link Kind#DELETE}; see {@link #rangeEnd}. */
    public static Write delete(byte[] key, byte[] rangeEnd) {
        return new Write(Kind.DELETE, key, rangeEnd, EMPTY, false);
    }

    /** Returns a {@link Kind#CREATE_DIRECTORY}. */
    public static Write createDirectory(byte[] key, boolean expires) {
        return new Write(Kind.CREATE_DIRECTORY, key, EMPTY, EMPTY, expires);
    }

    /** Returns the kind of change. */
    public Kind kind() {
        return kind;
    }

    /** Returns the key, or the first key of a range. It is never empty. */
    public ByteBuffer key() {
        return ByteBuffer.wrap(key).asReadOnlyBuffer();
    }

    /**
     * Returns the exclusive end of a deleted range, as in etcd's {@code DeleteRangeRequest}: empty
     * for a single key, and one zero byte for a range without an upper bound.
     */
    public ByteBuffer rangeEnd() {
        return ByteBuffer.wrap(rangeEnd).asReadOnlyBuffer();
    }

    /** Returns the new value of a {@link Kind#PUT}; empty for the other kinds. */
    public ByteBuffer value() {
        return ByteBuffer.wrap(value).asReadOnlyBuffer();
    }

    /**
     * Returns whether this write attaches a lease or sets a TTL. The deletion that follows expiry
     * or revocation is not reviewed, so a controller that protects keys from deletion must also
     * reject these writes. An expiring v2 directory takes all keys below it along.
     */
    public boolean expires() {
        return expires;
    }

    /** Returns whether the key, or any key in the deleted range, starts with a UTF-8 prefix. */
    public boolean affects(String prefix) {
        return affects(prefix.getBytes(UTF_8));
    }

    /** Returns whether the key, or any key in the deleted range, starts with a prefix. */
    public boolean affects(byte[] prefix) {
        if (key.length >= prefix.length
                && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length)) {
            return rangeEnd.length == 0 || endsAfter(key);
        }
        return Arrays.compareUnsigned(key, prefix) < 0 && endsAfter(prefix);
    }

    private boolean endsAfter(byte[] other) {
        return Arrays.equals(rangeEnd, NO_UPPER_BOUND)
                || Arrays.compareUnsigned(other, rangeEnd) < 0;
    }

    /** Returns the kind, the key and the range end. Omits the value. */
    @Override
    public String toString() {
        return kind
                + " "
                + new String(key, UTF_8)
                + (rangeEnd.length == 0 ? "" : " to " + new String(rangeEnd, UTF_8))
                + (expires ? " (expires)" : "");
    }
}
