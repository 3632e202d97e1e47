package io.quorate.spi.discovery;

import io.quorate.spi.plugin.Plugin;
import io.quorate.spi.plugin.Stable;

import java.util.Optional;

/**
 * A discovery plugin, which resolves the initial cluster membership at bootstrap. Loaded with
 * {@link java.util.ServiceLoader}. The server runs discovery before it writes anything to disk, and
 * never for a member that already has data. Alternatively, a plugin {@linkplain
 * #openMembershipSource selects automatic membership}.
 *
 * <p>Contract:
 *
 * <ul>
 *   <li>All initial members obtain the same result, except for {@link InitialCluster#localName}.
 *       The member IDs, the cluster ID and the first Raft log entries are derived from it.
 *   <li>The result contains all initial members; otherwise the call blocks or fails. A member that
 *       started with a partial list would form a separate cluster. A majority is not enough, even
 *       after a timeout, an interrupt or an outage of the backing service.
 *   <li>Two members with the same name and different peer URLs are never merged, as {@link
 *       InitialCluster#parse} would do. Discovery either fails, or selects the same one of them on
 *       all members. Once there is a result, the other one is a surplus member and replaces no
 *       registration.
 *   <li>Discovery is idempotent: it can be repeated after a crash or a failure. A member gets the
 *       same result if it repeats discovery alone, or after a surplus member has tried to join.
 *   <li>Values read with {@link io.quorate.spi.plugin.Settings#getSecret} never appear in error
 *       messages or logs.
 * </ul>
 */
@Stable(since = "1.0")
public interface DiscoveryProvider extends Plugin {
    /**
     * The major version of this SPI. The server rejects a provider built for another major version.
     */
    int SPI_MAJOR = 1;

    /**
     * The minor version of this SPI. The server rejects a provider built for a later minor version.
     */
    int SPI_MINOR = 3;

    /** Returns the value of {@link #SPI_MAJOR} that the provider was compiled against. */
    int spiMajor();

    /**
     * Returns the value of {@link #SPI_MINOR} that the provider was compiled against; 0 by default.
     */
    default int spiMinor() {
        return 0;
    }

    /**
     * Resolves the initial cluster membership, blocking until all members are known. Called once,
     * on the thread that starts the server.
     *
     * <p>The server sets no deadline. A plugin may wait indefinitely, or fail after a timeout that
     * it reads from its settings.
     *
     * @param env the bootstrapping member and the plugin's settings
     * @throws DiscoveryException if the membership cannot be resolved, or if the thread is
     *     interrupted while it waits; the message must tell the operator what to do next
     * @throws IllegalArgumentException if a setting is unknown or invalid; the message names it
     */
    InitialCluster discover(DiscoveryEnv env);

    /**
     * Selects automatic membership, without blocking. Called at every start of {@code bin/etcd},
     * whether or not the member has data. If it returns a source, {@link #discover} is not called.
     *
     * @param env the member and the plugin's settings. The name defaults to the host name
     * @return empty by default
     * @throws IllegalArgumentException if a setting is unknown or invalid
     * @since 1.1
     */
    default Optional<MembershipSource> openMembershipSource(DiscoveryEnv env) {
        return Optional.empty();
    }
}
