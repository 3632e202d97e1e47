package io.quorate.spi.transport;

import io.quorate.spi.plugin.Plugin;
import io.quorate.spi.plugin.Stable;

/** A transport plugin. Loaded with {@link java.util.ServiceLoader}. */
@Stable(since = "1.0")
public interface TransportProvider extends Plugin {
    /**
     * The major version of this SPI. The server rejects a provider built for another major version.
     */
    int SPI_MAJOR = 1;

    /**
     * The minor version of this SPI. The server rejects a provider built for a later minor version.
     */
    int SPI_MINOR = 2;

    /** Returns the value of {@link #SPI_MAJOR} that the provider was compiled against. */
    int spiMajor();

    /**
     * Returns the value of {@link #SPI_MINOR} that the provider was compiled against; 0 by default.
     */
    default int spiMinor() {
        return 0;
    }

    /**
     * Returns whether the transport binds {@link TransportEnv#unixListenUrls()} and can connect to
     * peers at such URLs. If not, the server fails to start when they are configured.
     */
    default boolean supportsUnixSockets() {
        return false;
    }

    /**
     * Returns whether peers may be members that run etcd. If so, the server uses only formats that
     * etcd understands; for example, a snapshot body is an etcd database file. Messages and
     * snapshot headers are always encoded as etcd's {@code raftpb.Message}.
     */
    default boolean supportsEtcdPeers() {
        return false;
    }

    /**
     * Binds the addresses of {@link TransportEnv#listenAddresses()} and starts accepting
     * connections. The handler may be called before this method returns. If it throws, no address
     * remains bound and no thread remains running.
     *
     * @throws TransportException if an address cannot be bound, or if TLS is configured and the
     *     transport does not support it
     * @throws IllegalArgumentException if a setting is unknown or invalid
     */
    Transport open(TransportEnv env, TransportHandler handler);
}
