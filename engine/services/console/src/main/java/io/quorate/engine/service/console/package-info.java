/**
 * The HTTP layer of the web console: routing, static assets, same-origin checks, and the
 * authentication, rate limiting and auditing of queries. The console only reads; its writes go
 * through the v3 JSON gateway.
 */
package io.quorate.engine.service.console;
