package io.quorate.api.client.lock;

import com.google.protobuf.ByteString;

import io.quorate.api.client.Keys;
import io.quorate.api.client.LockInfo;
import io.quorate.api.proto.mvcc.KeyValue;

import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Optional;

/**
 * The value of a lock's key, such as {@code owner=4711@app-1 requested=2027-01-06T05:40:12Z}. It is
 * only for people: no decision about a lock depends on it. Thread-safe.
 */
public final class OwnerLabel {
    private static final String OWNER = "owner=";
    private static final String REQUESTED = " requested=";

    private record Formatted(long second, ByteString value) {}

    private final String owner;

    /** The locks of one second share their value. */
    private volatile Formatted latest = new Formatted(0, ByteString.EMPTY);

    public OwnerLabel(String owner) {
        this.owner = owner;
    }

    /** Returns the value for a lock that is requested now. */
    ByteString now() {
        long second = System.currentTimeMillis() / 1000;
        Formatted current = latest;
        if (current.second != second) {
            current =
                    new Formatted(
                            second,
                            Keys.of(OWNER + owner + REQUESTED + Instant.ofEpochSecond(second)));
            latest = current;
        }
        return current.value;
    }

    /** Describes a key of a queue. Any other value, such as a candidate's, counts as the owner. */
    public static LockInfo.Claim parse(KeyValue kv) {
        String text = kv.getValue().toStringUtf8();
        int ownerEnd = text.startsWith(OWNER) ? text.lastIndexOf(REQUESTED) : -1;
        Optional<Instant> time =
                ownerEnd < 0
                        ? Optional.empty()
                        : parseTime(text.substring(ownerEnd + REQUESTED.length()));
        return new LockInfo.Claim(
                kv.getKey().toStringUtf8(),
                time.isPresent() ? text.substring(OWNER.length(), ownerEnd) : text,
                time,
                kv.getCreateRevision(),
                kv.getLease());
    }

    private static Optional<Instant> parseTime(String text) {
        try {
            return Optional.of(Instant.parse(text));
        } catch (DateTimeParseException e) {
            return Optional.empty();
        }
    }
}
