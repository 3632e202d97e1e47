package io.quorate.engine.node.witness;

import io.quorate.spi.witness.WitnessStore.Versioned;

import org.jspecify.annotations.Nullable;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The record of one configuration, as it was last read or written. Its value is the format version,
 * the state, the writer and a nonce, such as {@code 1 held 8e9e05c52164694d 3fa1}. The nonce keeps
 * values, and versions that are derived from them, from recurring.
 *
 * @param writerId the member that wrote it, or 0 if it is absent
 * @param version null if it is absent
 */
record WitnessRecord(State state, long writerId, @Nullable String version) {
    static final WitnessRecord ABSENT = new WitnessRecord(State.ABSENT, 0, null);

    private static final Pattern VALUE =
            Pattern.compile("1 (enrolling|enrolled|free|held) (\\p{XDigit}{1,16}) \\p{XDigit}+");

    enum State {
        ABSENT,
        /** The writer has enrolled. */
        ENROLLING,
        /** Both members have enrolled, which proves that they use the same store. */
        ENROLLED,
        /** Both members have every committed entry. */
        FREE,
        /** The writer has every committed entry, and may act alone. */
        HELD
    }

    /**
     * Parses a stored value.
     *
     * @throws IllegalArgumentException if it is malformed
     */
    static WitnessRecord parse(Versioned stored) {
        Matcher value = VALUE.matcher(stored.value());
        if (!value.matches()) {
            throw new IllegalArgumentException(
                    "the record is corrupt or has a later format; upgrade this member, or set"
                            + " --witness-url to a new location on both members");
        }
        return new WitnessRecord(
                State.valueOf(value.group(1).toUpperCase(Locale.ROOT)),
                Long.parseUnsignedLong(value.group(2), 16),
                stored.version());
    }

    static String format(State state, long writerId, long nonce) {
        return "1 %s %x %x".formatted(state.name().toLowerCase(Locale.ROOT), writerId, nonce);
    }

    boolean is(State expectedState, long expectedWriterId) {
        return state == expectedState && writerId == expectedWriterId;
    }
}
