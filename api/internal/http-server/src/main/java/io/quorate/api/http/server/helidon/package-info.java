/**
 * Adapters for Helidon's socket, connection context, request and response interfaces, shared by the
 * HTTP/1 and HTTP/2 implementations.
 */
package io.quorate.api.http.server.helidon;
