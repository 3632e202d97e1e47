/**
 * Tests of TLS, certificate and token authentication, origin checks and the redaction of secrets.
 */
package io.quorate.e2e.security;
