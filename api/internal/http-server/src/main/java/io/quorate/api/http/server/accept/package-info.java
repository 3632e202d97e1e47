/**
 * Setup of accepted connections: TLS termination, protocol detection from the first bytes, and
 * holding connections until the server is ready. Runs on the thread of each connection.
 */
package io.quorate.api.http.server.accept;
