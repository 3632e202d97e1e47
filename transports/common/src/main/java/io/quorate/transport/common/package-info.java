/**
 * Building blocks for socket-based peer transports: listeners ({@link PeerListeners}), TLS ({@link
 * PeerTls}), URL handling, bounded send queues ({@link MessageQueue}), deadlines and the common
 * {@link TransportSettings}. They are independent of the wire protocol, and thread-safe unless
 * noted.
 */
package io.quorate.transport.common;
