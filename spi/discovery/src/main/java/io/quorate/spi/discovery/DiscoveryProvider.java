package io.quorate.spi.discovery;

import io.quorate.spi.plugin.Plugin;
import io.quorate.spi.plugin.Stable;

/**
 * A discovery plugin, found with {@link java.util.ServiceLoader}: tells a new member who founds the
 * cluster with it. It is asked before anything is written, and never again by a member that has
 * data (CS-03). Laws:
 *
 * <ul>
 *   <li>All members that found a cluster get the same answer but for {@link
 *       InitialCluster#localName}: the ids of the members and of the cluster follow from it (ID-01,
 *       ID-02), and it is what their logs begin with.
 *   <li>The answer holds all founders, or there is none: a member that starts with a part of them
 *       would found a cluster of its own.
 *   <li>Asking again, after a crash or a failure, does no harm.
 *   <li>What was read with {@link io.quorate.spi.plugin.Settings#getSecret} is in no error and in
 *       no log line.
 * </ul>
 */
@Stable(since = "1.0")
public interface DiscoveryProvider extends Plugin {
    /** The version of this SPI; a provider built for another major version is refused. */
    int SPI_MAJOR = 1;

    /** Counts what was added within the major version; one built for a later one is refused. */
    int SPI_MINOR = 0;

    /** {@link #SPI_MAJOR} as it was when the provider was compiled. */
    int spiMajor();

    /**
     * {@link #SPI_MINOR} as it was when the provider was compiled; the first when it is not told.
     */
    default int spiMinor() {
        return 0;
    }

    /**
     * Finds the founders. Called once, by the thread that starts the server; blocks until all of
     * them are known. An interrupt ends the wait with a {@link DiscoveryException}.
     *
     * @throws DiscoveryException when they cannot be found; the message names the next step
     * @throws IllegalArgumentException for a setting that is refused
     */
    InitialCluster discover(DiscoveryEnv env);
}
