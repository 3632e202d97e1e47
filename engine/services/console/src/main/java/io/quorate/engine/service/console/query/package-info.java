/**
 * The framework for console queries: the {@link QueryHandler} interface, the arguments and user of
 * a query, JSON encoding, and the budget and throttle that limit the cost to the member.
 */
package io.quorate.engine.service.console.query;
