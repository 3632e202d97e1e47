package io.quorate.engine.state.model;

/**
 * The authenticated identity on whose behalf a request runs; the equivalent of etcd's {@code
 * AuthInfo}.
 *
 * @param user the user name, or empty for an anonymous caller
 * @param authRevision the auth revision at which the user was authenticated, or 0 for an anonymous
 *     caller. If the auth revision has changed since, the caller must authenticate again
 */
public record Caller(String user, long authRevision) {
    /** A caller without credentials. This suffices for every request while auth is disabled. */
    public static final Caller ANONYMOUS = new Caller("", 0);

    /**
     * A v2 API caller that the proposing member has already authorized. As in etcd 3.5, neither
     * permissions nor alarms are checked when its v2 write is applied. It has no other permissions.
     */
    public static final Caller PREAUTHORIZED = new Caller("", -1);
}
