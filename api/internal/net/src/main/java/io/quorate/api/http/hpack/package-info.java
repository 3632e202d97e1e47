/**
 * HPACK header compression (RFC 7541). The decoder limits the size of the decoded header list and
 * validates its fields; it is confined to the reader thread of its connection. The encoder is
 * stateless and never uses the dynamic table, so header blocks can be built on any thread.
 */
package io.quorate.api.http.hpack;
