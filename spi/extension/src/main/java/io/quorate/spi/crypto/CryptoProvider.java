package io.quorate.spi.crypto;

import io.quorate.spi.plugin.Experimental;
import io.quorate.spi.plugin.Plugin;

import java.security.GeneralSecurityException;
import java.security.Provider;
import java.util.List;

/**
 * A cryptography plugin, loaded with {@link java.util.ServiceLoader} and selected with {@code
 * --crypto-plugin}. Its providers take precedence over the JDK's in the whole process, also for
 * other plugins.
 *
 * <p>A JSSE provider must support engines and layered sockets, ALPN, and the extended key and trust
 * managers. It must not resume a session that a trust manager has {@linkplain
 * javax.net.ssl.SSLSession#invalidate invalidated} during its handshake: a resumed session would
 * skip the revocation check.
 */
@Experimental(until = "1.2")
public interface CryptoProvider extends Plugin {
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
     * Loads the library and creates its providers, without registering them. Called at most once
     * per process, before any key is read. No other method may load native code, because the plugin
     * can be instantiated in several class loaders.
     *
     * @return at least one provider, the preferred one first
     * @throws GeneralSecurityException if the library cannot be used; the process exits with the
     *     message
     */
    List<Provider> createProviders() throws GeneralSecurityException;

    /**
     * Returns whether an algorithm that these providers lack must fail; false by default. If so,
     * the JDK's cryptographic providers are removed, except {@code SUN}, which reads entropy and
     * key stores, and a member reports the cryptography that it performs without a provider.
     */
    default boolean isExclusive() {
        return false;
    }

    /**
     * Returns the bytes of heap and native memory that a TLS connection retains beyond one of the
     * JDK; 0 by default. Client listeners charge them to the memory budget.
     */
    default int connectionBytes() {
        return 0;
    }
}
