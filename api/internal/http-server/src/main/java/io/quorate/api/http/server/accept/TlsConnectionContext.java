package io.quorate.api.http.server.accept;

import io.helidon.common.buffers.DataReader;
import io.helidon.common.buffers.DataWriter;
import io.helidon.common.socket.HelidonSocket;
import io.helidon.common.socket.PeerInfo;
import io.helidon.common.socket.SocketWriter;
import io.helidon.webserver.ConnectionContext;
import io.quorate.api.http.server.helidon.ForwardingConnectionContext;
import io.quorate.api.http.server.helidon.SocketReaders;

/**
 * The context of a connection after TLS termination. It replaces the socket and forwards everything
 * else.
 */
final class TlsConnectionContext extends ForwardingConnectionContext {
    private final HelidonSocket tlsSocket;
    private final DataReader reader;
    private final DataWriter writer;

    TlsConnectionContext(ConnectionContext plainContext, HelidonSocket tlsSocket) {
        super(plainContext);
        this.tlsSocket = tlsSocket;
        this.reader = SocketReaders.of(tlsSocket);
        this.writer = SocketWriter.create(tlsSocket);
    }

    @Override
    public HelidonSocket serverSocket() {
        return tlsSocket;
    }

    @Override
    public DataReader dataReader() {
        return reader;
    }

    @Override
    public DataWriter dataWriter() {
        return writer;
    }

    /** Returns the client, including the certificates that it presented. */
    @Override
    public PeerInfo remotePeer() {
        return tlsSocket.remotePeer();
    }

    @Override
    public PeerInfo localPeer() {
        return tlsSocket.localPeer();
    }

    @Override
    public boolean isSecure() {
        return true;
    }
}
