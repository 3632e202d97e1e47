/**
 * Technology compatibility kit (TCK) for discovery plugins. To verify a plugin, extend {@link
 * io.quorate.spi.discovery.tck.DiscoveryContract} in its test sources, or {@link
 * io.quorate.spi.discovery.tck.MembershipSourceContract} if it selects automatic membership. {@link
 * io.quorate.spi.discovery.tck.TestDiscoveryEnv} is available for additional tests.
 */
package io.quorate.spi.discovery.tck;
