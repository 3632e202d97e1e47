package io.quorate.engine.state.model;

import java.util.List;

/**
 * The authenticated identity on whose behalf a request runs; the equivalent of etcd's {@code
 * AuthInfo}.
 *
 * @param user the user name, or empty for an anonymous caller
 * @param authRevision the auth revision at which the user was authenticated, or 0 for an anonymous
 *     caller. If the auth revision has changed since, the caller must authenticate again
 * @param externalRoles the roles that an authentication plugin has assigned (ADR 32), or empty for
 *     a local user. The name of an external user never selects a local user
 */
public record Caller(String user, long authRevision, List<String> externalRoles) {
    /** A caller without credentials. This suffices for every request while auth is disabled. */
    public static final Caller ANONYMOUS = new Caller("", 0);

    /**
     * A v2 API caller that the proposing member has already authorized. As in etcd 3.5, neither
     * permissions nor alarms are checked when its v2 write is applied. It has no other permissions.
     */
    public static final Caller PREAUTHORIZED = new Caller("", -1);

    public Caller {
        externalRoles = List.copyOf(externalRoles);
    }

    /** Creates a local caller, whose roles are those of the stored user. */
    public Caller(String user, long authRevision) {
        this(user, authRevision, List.of());
    }

    /** Returns whether an authentication plugin has authenticated this caller. */
    public boolean isExternal() {
        return !externalRoles.isEmpty();
    }
}
