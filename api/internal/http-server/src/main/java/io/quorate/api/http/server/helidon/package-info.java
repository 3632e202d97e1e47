/**
 * Adapters for Helidon's socket and connection context interfaces, shared by the HTTP/1 and HTTP/2
 * implementations.
 */
package io.quorate.api.http.server.helidon;
