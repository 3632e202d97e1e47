/**
 * HTTP/2 connection logic shared by the client and the server: outbound flow control and write
 * coalescing ({@code Http2Writer}, {@code SendBatch}), keepalive pings and flood protection.
 *
 * <p>Output goes to a {@code ByteSink}, from one thread at a time and with no lock held. The reader
 * thread of a connection never blocks on a write.
 */
package io.quorate.api.http.http2;
