package io.quorate.engine.backup.catalog;

/**
 * Identifies one run of one member, so that clones of a member do not overwrite each other's
 * objects.
 *
 * @param memberId the ID of the member, unsigned
 * @param nonce a random number that is chosen at each start
 */
public record WriterId(long memberId, long nonce) {
    static final String PATTERN = NameFields.HEX + "\\." + NameFields.HEX;

    static WriterId parse(NameFields.Fields in) {
        return new WriterId(in.hex(), in.hex());
    }

    @Override
    public String toString() {
        return NameFields.hex(memberId) + "." + NameFields.hex(nonce);
    }
}
