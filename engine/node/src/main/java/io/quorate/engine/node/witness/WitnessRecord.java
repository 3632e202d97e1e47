package io.quorate.engine.node.witness;

import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.spi.witness.WitnessStore.Versioned;

import org.jspecify.annotations.Nullable;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The record of one configuration, as it was last read or written. Its value is the format version,
 * the state, the writer, a nonce, and the term and index of a committed entry, in hexadecimal, such
 * as {@code 2 held 8e9e05c52164694d 3fa1 7 1c2}. The nonce keeps values, and versions that are
 * derived from them, from recurring. Format 1 has no entry. It is read, but never written.
 *
 * @param writerId the member that wrote it, or 0 if it is absent
 * @param position an entry that a member must have to claim the record, or {@link #NO_POSITION}
 * @param version null if it is absent
 */
record WitnessRecord(State state, long writerId, EntryId position, @Nullable String version) {
    static final EntryId NO_POSITION = new EntryId(0, 0);
    static final WitnessRecord ABSENT = new WitnessRecord(State.ABSENT, 0, NO_POSITION, null);

    private static final Pattern VALUE =
            Pattern.compile(
                    "([12]) (enrolling|enrolled|free|held) (N) N(?: (N) (N))?"
                            .replace("N", "\\p{XDigit}{1,16}"));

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
        if (!value.matches() || value.group(1).equals("1") != (value.group(4) == null)) {
            throw new IllegalArgumentException(
                    "the record is corrupt or has a later format; upgrade this member, or set"
                            + " --witness-url to a new location on both members");
        }
        return new WitnessRecord(
                State.valueOf(value.group(2).toUpperCase(Locale.ROOT)),
                number(value, 3),
                value.group(4) == null
                        ? NO_POSITION
                        : new EntryId(number(value, 4), number(value, 5)),
                stored.version());
    }

    private static long number(Matcher value, int group) {
        return Long.parseUnsignedLong(value.group(group), 16);
    }

    static String format(State state, long writerId, EntryId position, long nonce) {
        String name = state.name().toLowerCase(Locale.ROOT);
        return "2 %s %x %x %x %x"
                .formatted(name, writerId, nonce, position.term(), position.index());
    }

    boolean is(State expectedState, long expectedWriterId) {
        return state == expectedState && writerId == expectedWriterId;
    }
}
