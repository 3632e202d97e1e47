package io.quorate.spi.transport;

import io.quorate.spi.plugin.Stable;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * Serves HTTP/1.1 connections that arrive on a peer address. etcd exposes a few HTTP endpoints
 * there, which tools and joining members use.
 */
@Stable(since = "1.0")
public interface HttpFallback {
    /**
     * Serves one connection until it ends. Runs on the calling thread and may block. The transport
     * closes the connection afterwards.
     *
     * @param in the connection's input, starting at its first byte
     * @param out the connection's output
     * @throws IOException if the connection fails
     */
    void serve(InputStream in, OutputStream out) throws IOException;

    /**
     * Like {@link #serve(InputStream, OutputStream)}, but also serves etcd's peer protocol if the
     * server needs it. A transport must call this method to share a cluster with members that use
     * another transport, as during a rolling change.
     *
     * @throws IOException if the connection fails
     */
    default void serve(HttpConnection connection) throws IOException {
        serve(connection.in(), connection.socket().getOutputStream());
    }
}
