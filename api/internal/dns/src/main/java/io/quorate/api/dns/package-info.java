/**
 * DNS lookups for SRV-based discovery of members and client endpoints (RFC 2782). {@code
 * DnsResolver} uses dnsjava, does not cache, and reports errors with the messages of Go's resolver.
 * All types are thread-safe.
 */
package io.quorate.api.dns;
