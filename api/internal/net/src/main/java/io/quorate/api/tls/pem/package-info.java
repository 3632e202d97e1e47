/**
 * Reads certificates and keys from PEM files (RFC 7468), accepting the same formats as Go, and
 * provides the minimal DER support that this requires. All methods are stateless.
 */
package io.quorate.api.tls.pem;
