package io.quorate.spi.transport;

import io.quorate.spi.plugin.Stable;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * Serves HTTP/1.1 connections that arrive on a peer address. etcd exposes a few HTTP endpoints
 * there, which tools and joining members use. The server also serves etcd's peer protocol on them,
 * to members that use another transport, as during a rolling change.
 *
 * <p>The server trusts these connections as it trusts a peer's. On a {@linkplain
 * TransportEnv#secure secure} address, the transport must first complete the handshake of {@link
 * TransportTls}. It counts them toward {@link TransportEnv#maxInboundConnections}, and closes them
 * when it is closed.
 */
@Stable(since = "1.0")
public interface HttpFallback {
    /**
     * Serves one connection until it ends. Blocks. The transport closes the connection afterwards,
     * which must end any pending read or write.
     *
     * <p>Other threads may use the streams, one reading while another writes. Reads should not time
     * out: a peer sends nothing while it receives messages, and would have to reconnect.
     *
     * @param in the connection's input, starting at its first byte
     * @param out the connection's output
     * @throws IOException if the connection fails
     */
    void serve(InputStream in, OutputStream out) throws IOException;

    /**
     * Like {@link #serve(InputStream, OutputStream)}, for a transport that has sockets. This saves
     * a thread, and reports whether the client is a member.
     *
     * @throws IOException if the connection fails
     */
    default void serve(HttpConnection connection) throws IOException {
        serve(connection.in(), connection.socket().getOutputStream());
    }
}
