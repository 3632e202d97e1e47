package io.quorate.engine.service.console.query;

/** One asking of a {@link QueryHandler}: about what, for which user, and at what cost. */
public record QueryContext(QueryArguments arguments, ConsoleUser viewer, QueryBudget budget) {}
