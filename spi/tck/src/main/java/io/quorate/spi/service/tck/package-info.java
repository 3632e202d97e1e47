/**
 * The TCK for service plugins. Extend {@link io.quorate.spi.service.tck.ServiceContract}, and test
 * the plugin's own behavior on an {@link io.quorate.spi.service.tck.InMemoryCluster}.
 */
package io.quorate.spi.service.tck;
