/**
 * The framework for console queries: {@link QueryHandler} handlers, their arguments and user, JSON
 * encoding, and the budget and throttle that limit their cost to the member.
 */
package io.quorate.engine.service.console.query;
