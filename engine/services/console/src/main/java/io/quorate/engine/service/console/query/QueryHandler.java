package io.quorate.engine.service.console.query;

/** Something that the pages ask and etcd's API cannot answer. It only reads. Thread-safe. */
public interface QueryHandler {
    /**
     * Answers from this member's own state, in a thread that may wait.
     *
     * @return what {@link JsonEncoder} can write, and no more than the viewer may know
     */
    Object execute(QueryContext context);
}
