package io.quorate.engine.service.console.query;

/** The arguments, user and budget of one invocation of a {@link QueryHandler}. */
public record QueryContext(QueryArguments arguments, ConsoleUser user, QueryBudget budget) {}
