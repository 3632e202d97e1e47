package io.quorate.engine.service.console.query;

/** A read-only console query that etcd's API cannot serve. Implementations must be thread-safe. */
public interface QueryHandler {
    /**
     * Executes the query against this member's local state. May block.
     *
     * @return a value that {@link JsonEncoder} can encode, containing only what the user is
     *     permitted to see
     */
    Object execute(QueryContext context);
}
