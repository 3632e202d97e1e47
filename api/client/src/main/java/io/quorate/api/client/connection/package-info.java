/**
 * Client configuration and connection management: endpoints, TLS, one HTTP/2 connection per
 * endpoint, and the diagnosis of connection failures.
 *
 * <p>Applications use {@code ClientConfig}, {@code ClientTlsConfig} and {@code
 * ConnectionException}. Connections are established on demand by background tasks.
 */
package io.quorate.api.client.connection;
