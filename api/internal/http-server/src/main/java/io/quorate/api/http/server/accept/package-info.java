/**
 * Admission and setup of connections: the accept loop, TLS termination, protocol detection from the
 * first bytes, and holding connections until the server is ready.
 */
package io.quorate.api.http.server.accept;
