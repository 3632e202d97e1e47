/**
 * The peer transport SPI. A {@link io.quorate.spi.transport.TransportProvider} opens a {@link
 * io.quorate.spi.transport.Transport}, which carries opaque Raft messages and snapshots between
 * members and reports inbound traffic to a {@link io.quorate.spi.transport.TransportHandler}.
 *
 * <p>Message delivery is best-effort, sending never blocks, and memory is bounded per peer. See
 * {@link io.quorate.spi.plugin} for the versioning rules.
 */
package io.quorate.spi.transport;
