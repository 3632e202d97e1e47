package io.quorate.engine.service.console.query;

import io.quorate.engine.service.pipeline.RequestContext;

/** The arguments, user, budget and request of one invocation of a {@link QueryHandler}. */
public record QueryContext(
        QueryArguments arguments, ConsoleUser user, QueryBudget budget, RequestContext request) {}
