package io.quorate.engine.node.peer;

import io.quorate.engine.node.snapshot.SnapshotFormat;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.Transport;

import java.util.Optional;

import javax.net.ssl.SSLSocketFactory;

/** Opens the peer transport of a member once its ID is known. */
public interface TransportFactory {
    /**
     * Opens the transport. Called once, on the thread that starts the node. The node closes the
     * transport.
     *
     * @param clusterId the cluster ID, unsigned
     * @param self the local member
     * @throws io.quorate.spi.transport.TransportException if an address cannot be bound
     */
    Transport open(long clusterId, Peer self, PeerHandler handler);

    /**
     * Returns whether peers may be etcd members. If so, the member runs in etcd compatibility mode
     * (ADR 24).
     */
    default boolean supportsEtcdPeers() {
        return false;
    }

    /** Returns the format in which peers exchange snapshots. */
    default SnapshotFormat snapshotFormat() {
        return SnapshotFormat.NATIVE;
    }

    /**
     * Returns the socket factory for requests to {@code https} peer URLs, or empty for the JVM's
     * default.
     */
    default Optional<SSLSocketFactory> sslSocketFactory() {
        return Optional.empty();
    }
}
