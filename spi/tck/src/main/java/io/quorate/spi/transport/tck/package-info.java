/**
 * Technology compatibility kit (TCK) for transport plugins. To verify a plugin, extend {@link
 * io.quorate.spi.transport.tck.TransportContract} in its test sources. The tests use real loopback
 * sockets and inject network faults with {@link io.quorate.spi.transport.tck.FaultyLink}.
 */
package io.quorate.spi.transport.tck;
