/**
 * Listeners that serve gRPC, HTTP/2 and HTTP/1 on one TCP port or Unix domain socket, with or
 * without TLS.
 *
 * <p>{@code HttpListener} binds an address with Helidon WebServer, which provides the accept loop
 * and one virtual thread per connection. A request goes to a gRPC service, to an {@code
 * HttpHandler}, or otherwise to Helidon's routing. {@code StreamHttpServer} serves the same routing
 * on connections that were accepted elsewhere.
 */
package io.quorate.api.http.server;
