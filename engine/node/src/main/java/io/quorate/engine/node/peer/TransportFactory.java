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
     * Returns whether this member is configured to stay compatible with etcd members. If so, it
     * requests cluster protocol version 0 (ADR 24).
     */
    default boolean supportsEtcdPeers() {
        return false;
    }

    /** Returns the snapshot format for cluster protocol version 0. */
    default SnapshotFormat etcdSnapshotFormat() {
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
