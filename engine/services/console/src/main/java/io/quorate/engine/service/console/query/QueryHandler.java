package io.quorate.engine.service.console.query;

/**
 * A console query that etcd's API cannot serve. It must be thread-safe and not change the store.
 */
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
