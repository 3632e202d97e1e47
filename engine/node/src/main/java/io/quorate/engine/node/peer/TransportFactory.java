package io.quorate.engine.node.peer;

import com.google.protobuf.ByteString;

import io.quorate.engine.node.snapshot.SnapshotFormat;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.Transport;

import java.time.Duration;
import java.util.function.Supplier;

/** Opens the peer transport and the peer client of a member once its ID is known. */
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
     * Opens the client for requests to peers. Called once, before {@link #open}. The node closes
     * the client.
     *
     * @param clusterId the cluster ID, unsigned
     * @param clusterIdentity supplies the encoded identity (ADR 41), by which a peer that has lost
     *     its data directory recognizes that its hashes are not comparable
     * @param timeout the limit for a request to one peer URL
     */
    default PeerClient openClient(
            long clusterId, Supplier<ByteString> clusterIdentity, Duration timeout) {
        return new StandalonePeerClient();
    }
}
