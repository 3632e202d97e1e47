package io.quorate.spi.witness;

import io.quorate.spi.plugin.Experimental;
import io.quorate.spi.plugin.Plugin;
import io.quorate.spi.plugin.Settings;

import java.net.URI;

/**
 * A witness store plugin, loaded with {@link java.util.ServiceLoader}. Its {@linkplain #name name}
 * is the scheme of the URLs that it opens.
 */
@Experimental(until = "1.2")
public interface WitnessStoreProvider extends Plugin {
    /**
     * The major version of this SPI. The server rejects a provider built for another major version.
     */
    int SPI_MAJOR = 1;

    /**
     * The minor version of this SPI. The server rejects a provider built for a later minor version.
     */
    int SPI_MINOR = 1;

    /** Returns the value of {@link #SPI_MAJOR} that the provider was compiled against. */
    int spiMajor();

    /**
     * Returns the value of {@link #SPI_MINOR} that the provider was compiled against; 0 by default.
     */
    default int spiMinor() {
        return 0;
    }

    /**
     * Opens a store. Reads the settings, calls {@link Settings#rejectUnknown()}, and loads the
     * local files that they refer to. Must not access the store itself, so that an unreachable
     * store does not prevent a member from starting.
     *
     * @param url a hierarchical URL with this provider's scheme, and without user information,
     *     query or fragment. A trailing slash makes no difference
     * @throws IllegalArgumentException if the URL or a setting is invalid; the message is shown to
     *     the operator and must not contain secrets
     */
    WitnessStore open(URI url, Settings settings);
}
