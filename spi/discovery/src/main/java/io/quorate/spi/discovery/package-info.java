/**
 * The discovery SPI. A {@link io.quorate.spi.discovery.DiscoveryProvider} resolves the {@link
 * io.quorate.spi.discovery.InitialCluster} when a member starts with an empty data directory.
 * Alternatively, it opens a {@link io.quorate.spi.discovery.MembershipSource}, which selects
 * automatic membership.
 *
 * <p>All initial members must obtain the same membership, because member IDs, the cluster ID and
 * the first Raft log entries are derived from it. See {@link io.quorate.spi.plugin} for the
 * versioning rules.
 */
package io.quorate.spi.discovery;
