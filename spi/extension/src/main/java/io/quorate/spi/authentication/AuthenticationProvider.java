package io.quorate.spi.authentication;

import io.quorate.spi.plugin.Plugin;
import io.quorate.spi.plugin.Settings;
import io.quorate.spi.plugin.Stable;

/**
 * An authentication plugin. Loaded with {@link java.util.ServiceLoader} and selected with {@code
 * --authentication-plugin}.
 */
@Stable(since = "1.0")
public interface AuthenticationProvider extends Plugin {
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
     * Opens the authenticator. Called once, on the thread that starts the server, before anything
     * is written to disk. An exception aborts startup, so this method must not contact the identity
     * provider: a member has to start while that is down.
     *
     * @param settings the settings of this plugin
     * @throws IllegalArgumentException if a setting is unknown or invalid
     */
    Authenticator open(Settings settings);
}
