/**
 * HTTP/2 framing (RFC 9113 §4 and §6): frame constants and encoders, an incremental frame reader,
 * the assembly of header blocks, and error codes. Readers are confined to the reader thread of
 * their connection and buffer a bounded number of bytes.
 */
package io.quorate.api.http.http2.frame;
