package io.quorate.engine.node.peer;

import io.quorate.engine.node.snapshot.SnapshotFormat;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.Transport;

import java.util.Optional;

import javax.net.ssl.SSLSocketFactory;

/** Where a replica gets its way to the others from, once it knows its own id. */
public interface TransportFactory {
    /**
     * Opens the transport. Called once, by the thread that starts the node; the node closes it.
     *
     * @param clusterId unsigned
     * @param self this member
     * @throws io.quorate.spi.transport.TransportException when an address cannot be bound
     */
    Transport open(long clusterId, Peer self, PeerHandler handler);

    /** Whether members of etcd's own may be among the others; then their rules hold (ADR 24). */
    default boolean supportsEtcdPeers() {
        return false;
    }

    /** The form in which the others send and take snapshots. */
    default SnapshotFormat snapshotFormat() {
        return SnapshotFormat.NATIVE;
    }

    /** Makes the sockets of requests to {@code https} peer URLs; empty for the JVM's own. */
    default Optional<SSLSocketFactory> sslSocketFactory() {
        return Optional.empty();
    }
}
