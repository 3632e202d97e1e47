package io.quorate.spi.transport;

import io.quorate.spi.plugin.Plugin;
import io.quorate.spi.plugin.Stable;

/** A transport plugin, found with {@link java.util.ServiceLoader}. */
@Stable(since = "1.0")
public interface TransportProvider extends Plugin {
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
     * Whether it binds {@link TransportEnv#unixListenUrls()} and reaches peers at such URLs. If
     * not, the server refuses to start with them.
     */
    default boolean supportsUnixSockets() {
        return false;
    }

    /**
     * Whether members of etcd may be at the other end. The server then keeps to what those
     * understand: the body of a snapshot, for one, is a database file of etcd. Messages and the
     * headers of snapshots are etcd's {@code raftpb.Message} in any case.
     */
    default boolean supportsEtcdPeers() {
        return false;
    }

    /**
     * Binds the addresses of {@link TransportEnv#listenAddresses()} and starts to accept. What
     * comes in may reach the handler before this returns. Nothing is bound or running when it
     * throws.
     *
     * @throws TransportException for an address that cannot be bound
     * @throws IllegalArgumentException for a setting that is refused
     */
    Transport open(TransportEnv env, TransportHandler handler);
}
