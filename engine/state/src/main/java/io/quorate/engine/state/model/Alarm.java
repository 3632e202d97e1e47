package io.quorate.engine.state.model;

/**
 * An alarm raised by a member. An alarm of any member affects the whole cluster.
 *
 * @param memberId the unsigned member ID, or 0 if the affected member is unknown
 * @param type {@link #NOSPACE}, {@link #CORRUPT}, or a number that a newer release may define
 */
public record Alarm(long memberId, int type) {
    /** No alarm. In a query, it matches all types. */
    public static final int NONE = 0;

    /** The storage quota is exceeded. Commands that add data are rejected. */
    public static final int NOSPACE = 1;

    /**
     * The members' data has diverged. Commands that modify keys, and lease grants and revocations,
     * are rejected.
     */
    public static final int CORRUPT = 2;

    /** Returns the type as etcd prints it: its name, or its number if it is unknown. */
    public String typeName() {
        return switch (type) {
            case NONE -> "NONE";
            case NOSPACE -> "NOSPACE";
            case CORRUPT -> "CORRUPT";
            default -> Integer.toString(type);
        };
    }

    /** Returns the alarm as it appears in the {@code errors} field of a status response. */
    public String statusText() {
        return "memberID:" + Long.toUnsignedString(memberId) + " alarm:" + typeName();
    }
}
