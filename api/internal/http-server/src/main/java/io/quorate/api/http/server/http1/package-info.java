/**
 * The HTTP/1.0 and HTTP/1.1 server connection (RFC 9112), with full-duplex bodies and protocol
 * upgrades.
 *
 * <p>Requests are parsed strictly, to prevent request smuggling. Those that no {@code HttpHandler}
 * accepts are passed to Helidon's routing one at a time. Parsing is confined to the thread of the
 * connection; any thread may write the response.
 */
package io.quorate.api.http.server.http1;
