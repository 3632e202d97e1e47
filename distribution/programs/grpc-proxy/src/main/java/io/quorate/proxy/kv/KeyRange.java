package io.quorate.proxy.kv;

import com.google.protobuf.ByteString;

import io.quorate.api.client.Keys;

import java.util.Comparator;
import java.util.Optional;

/**
 * A half-open key range.
 *
 * @param end the exclusive upper bound, or empty if there is none
 */
record KeyRange(ByteString from, Optional<ByteString> end) {
    static final KeyRange ALL = new KeyRange(ByteString.EMPTY, Optional.empty());

    private static final Comparator<ByteString> KEY_ORDER =
            ByteString.unsignedLexicographicalComparator();
    private static final ByteString ZERO_BYTE = ByteString.copyFrom(new byte[1]);

    /** Converts the key and range end of a request. An empty range end selects the single key. */
    static KeyRange of(ByteString key, ByteString rangeEnd) {
        if (rangeEnd.isEmpty()) {
            return new KeyRange(key, Optional.of(key.concat(ZERO_BYTE)));
        }
        return new KeyRange(
                key,
                rangeEnd.equals(Keys.unboundedEnd()) ? Optional.empty() : Optional.of(rangeEnd));
    }

    boolean overlaps(KeyRange other) {
        return isBefore(from, other.end) && isBefore(other.from, end);
    }

    private static boolean isBefore(ByteString key, Optional<ByteString> end) {
        return end.isEmpty() || KEY_ORDER.compare(key, end.get()) < 0;
    }
}
