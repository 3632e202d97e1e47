package io.quorate.api.http.server.helidon;

import io.helidon.common.buffers.DataReader;
import io.helidon.common.buffers.DataWriter;
import io.helidon.common.socket.HelidonSocket;
import io.helidon.common.socket.PeerInfo;
import io.helidon.common.socket.SocketWriter;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.ListenerContext;
import io.helidon.webserver.Router;

import java.util.concurrent.ExecutorService;

/** The context of a connection that was accepted outside Helidon, or whose I/O is intercepted. */
public class StreamConnectionContext implements ConnectionContext {
    private final HelidonSocket socket;
    private final ListenerContext listenerContext;
    private final Router router;
    private final DataReader reader;
    private final DataWriter writer;

    public StreamConnectionContext(
            HelidonSocket socket, ListenerContext listenerContext, Router router) {
        this(
                socket,
                listenerContext,
                router,
                SocketReaders.of(socket),
                SocketWriter.create(socket));
    }

    protected StreamConnectionContext(
            HelidonSocket socket,
            ListenerContext listenerContext,
            Router router,
            DataReader reader,
            DataWriter writer) {
        this.socket = socket;
        this.listenerContext = listenerContext;
        this.router = router;
        this.reader = reader;
        this.writer = writer;
    }

    @Override
    public HelidonSocket serverSocket() {
        return socket;
    }

    @Override
    public DataReader dataReader() {
        return reader;
    }

    @Override
    public DataWriter dataWriter() {
        return writer;
    }

    @Override
    public ListenerContext listenerContext() {
        return listenerContext;
    }

    @Override
    public ExecutorService executor() {
        return listenerContext.executor();
    }

    @Override
    public Router router() {
        return router;
    }

    @Override
    public PeerInfo remotePeer() {
        return socket.remotePeer();
    }

    @Override
    public PeerInfo localPeer() {
        return socket.localPeer();
    }

    @Override
    public boolean isSecure() {
        return socket.isSecure();
    }

    @Override
    public String socketId() {
        return socket.socketId();
    }

    @Override
    public String childSocketId() {
        return socket.childSocketId();
    }
}
