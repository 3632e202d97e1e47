/**
 * Quorate's own peer protocol: checksummed frames on a byte stream, with a handshake, pings and
 * snapshot transfer. {@link FramedTransport} implements the transport SPI, and a {@link
 * PipeFactory} supplies the byte streams over TCP, HTTP/2 or Hazelcast.
 *
 * <p>Each member dials one persistent connection to each peer for its messages, and a separate
 * connection for each snapshot. Delivery is at most once.
 */
package io.quorate.transport.common.framed;
