package io.quorate.engine.service.console.query;

import io.quorate.engine.service.policy.AuditTargets;

/** A console query that etcd's API cannot serve. It must be thread-safe. */
public interface QueryHandler {
    /**
     * Executes the query against this member's local state. May block.
     *
     * @return a value that {@link JsonEncoder} can encode, containing only what the user is
     *     permitted to see
     */
    Object execute(QueryContext context);

    /** Returns whether a JWT that predates the last change to users or roles is rejected. */
    default boolean requiresCurrentAuthRevision() {
        return true;
    }

    /**
     * Returns whether the query proposes a command, through {@link QueryContext#request}. It is
     * then audited as a write, and its result stands even if users or roles have changed since.
     */
    default boolean isWrite() {
        return false;
    }

    /** Names what the query is about, besides its key. Must accept malformed arguments. */
    default void addAuditTargets(QueryArguments arguments, AuditTargets targets) {}

    /**
     * Marks a query that reads only users and roles. Like {@code UserGet} and {@code RoleGet}, it
     * accepts an older JWT and authorizes it by the user's current roles. Otherwise, an
     * administrator would have to log in again after each change.
     */
    static QueryHandler aboutAccounts(QueryHandler query) {
        return new QueryHandler() {
            @Override
            public Object execute(QueryContext context) {
                return query.execute(context);
            }

            @Override
            public boolean requiresCurrentAuthRevision() {
                return false;
            }
        };
    }
}
