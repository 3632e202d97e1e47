package io.quorate.engine.state.model;

/**
 * On whose behalf something is done.
 *
 * @param user empty for nobody in particular
 * @param authRevision revision of the users and roles at which the user was recognised; when they
 *     have changed since, the caller must show its credentials again (SE-99); 0 for nobody
 */
public record Caller(String user, long authRevision) {
    /** A caller without credentials. While auth is off all callers may be like this (SE-107). */
    public static final Caller ANONYMOUS = new Caller("", 0);

    /**
     * A caller of the v2 API that the proposing member has let in. Neither rights nor alarms are
     * looked at when its change of the tree is applied, as in etcd 3.5. It has no other right.
     */
    public static final Caller PREAUTHORIZED = new Caller("", -1);
}
