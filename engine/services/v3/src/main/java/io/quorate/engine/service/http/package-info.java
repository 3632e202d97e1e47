/**
 * The plain HTTP endpoints of a member. {@link HttpRoutes} registers them on the client, metrics
 * and peer listeners. Handlers are thread-safe and may block on their request's virtual thread.
 * Paths and response bodies match etcd's wherever etcd has the endpoint.
 */
package io.quorate.engine.service.http;
