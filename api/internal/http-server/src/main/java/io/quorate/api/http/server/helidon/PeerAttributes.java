package io.quorate.api.http.server.helidon;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.helidon.common.socket.PeerInfo;
import io.helidon.webserver.ConnectionContext;
import io.quorate.api.http.ConnectionAttributes;
import io.quorate.api.http.memory.ConnectionMemory;

import java.security.cert.Certificate;
import java.util.List;

/**
 * Builds the gRPC transport attributes of a connection: addresses, TLS status, client certificates
 * and memory account.
 */
public final class PeerAttributes {
    private PeerAttributes() {}

    /** Returns the transport attributes of the given connection. */
    public static Attributes of(ConnectionContext context) {
        PeerInfo peer = context.remotePeer();
        Attributes.Builder attributes =
                Attributes.newBuilder()
                        .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, peer.address())
                        .set(Grpc.TRANSPORT_ATTR_LOCAL_ADDR, context.localPeer().address())
                        .set(ConnectionAttributes.ENCRYPTED, context.isSecure());
        peer.tlsCertificates()
                .map(List::<Certificate>of)
                .ifPresent(chain -> attributes.set(ConnectionAttributes.CERTIFICATES, chain));
        if (context.serverSocket() instanceof ClientSocket socket) {
            attributes.set(ConnectionMemory.KEY, socket.memory());
        }
        return attributes.build();
    }
}
