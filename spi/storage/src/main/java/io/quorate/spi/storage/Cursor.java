package io.quorate.spi.storage;

import io.quorate.spi.plugin.Stable;

/** A walk over one keyspace. Starts before the first key. */
@Stable(since = "1.0")
public interface Cursor extends AutoCloseable {
    /** Steps to the next key; false at the end. */
    boolean next();

    /** The key stood on; not to be changed. */
    byte[] key();

    /** Its value; not to be changed. */
    byte[] value();

    /**
     * What its value begins and ends with: fills {@code prefix} from its start and {@code suffix}
     * up to its end, and answers how many bytes the value has. A shorter value fills less of them.
     * A backend that keeps long values apart from their keys need not read what lies between.
     */
    default int readPrefixAndSuffix(byte[] prefix, byte[] suffix) {
        byte[] value = value();
        int suffixLength = Math.min(suffix.length, value.length);
        System.arraycopy(value, 0, prefix, 0, Math.min(prefix.length, value.length));
        System.arraycopy(
                value,
                value.length - suffixLength,
                suffix,
                suffix.length - suffixLength,
                suffixLength);
        return value.length;
    }

    @Override
    void close();
}
