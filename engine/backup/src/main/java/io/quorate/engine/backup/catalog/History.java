package io.quorate.engine.backup.catalog;

import static io.quorate.engine.backup.catalog.NameFields.DECIMAL;
import static io.quorate.engine.backup.catalog.NameFields.HEX;

import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * One line of Raft log in a backup store. A cluster that is bootstrapped again keeps its cluster
 * ID, but gets a new history.
 *
 * @param created when the history was started
 * @param clusterId the ID of the cluster, unsigned
 * @param nonce a random number that identifies the history
 * @param encrypted whether all objects are encoded by a storage decorator; otherwise none is
 */
public record History(Instant created, long clusterId, long nonce, boolean encrypted) {
    /** Orders histories from the oldest to the newest. */
    public static final Comparator<History> ORDER =
            Comparator.comparing(History::created).thenComparing(History::path);

    private static final Pattern NAME =
            Pattern.compile(DECIMAL + "-" + HEX + "-" + HEX + "(-encrypted|)");

    // The ID of a new encrypted history begins with "ec0ded", followed by 40 random bits.
    private static final long ENCRYPTED_ID_PREFIX = 0xec0dedL;
    private static final int ENCRYPTED_ID_RANDOM_BITS = 40;

    public History {
        created = NameFields.roundUp(created);
    }

    /** Creates a new history, with an ID that is derived from 64 random bits. */
    public static History start(Instant created, long clusterId, long random, boolean encrypted) {
        long nonce =
                encrypted
                        ? (ENCRYPTED_ID_PREFIX << ENCRYPTED_ID_RANDOM_BITS)
                                | (random >>> (Long.SIZE - ENCRYPTED_ID_RANDOM_BITS))
                        : random >>> 1;
        return new History(created, clusterId, nonce, encrypted);
    }

    /**
     * Returns whether {@link #start} gives this ID only to encrypted histories. An operator who
     * names it expects one, whatever the store now has under that ID.
     */
    public boolean hasEncryptedId() {
        return (nonce >>> ENCRYPTED_ID_RANDOM_BITS) == ENCRYPTED_ID_PREFIX;
    }

    static Optional<History> parse(String name) {
        return NameFields.parse(
                NAME,
                name,
                in -> new History(in.time(), in.hex(), in.hex(), !in.text().isEmpty()),
                History::path);
    }

    /** Returns the ID that operators use: the nonce, as 16 hexadecimal digits. */
    public String id() {
        return NameFields.hex(nonce);
    }

    /** Returns the directory in the store. */
    public String path() {
        return String.join(
                        "-", Long.toString(created.toEpochMilli()), NameFields.hex(clusterId), id())
                + (encrypted ? "-encrypted" : "");
    }
}
