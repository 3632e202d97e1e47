package io.quorate.api.http.http2;

import java.io.IOException;

/**
 * The destination of a connection's output: a socket, or a buffer in tests.
 *
 * <p>{@link #write} is called by one thread at a time, in order, with no lock held. It may block,
 * which delays only the output of this connection. This module never interrupts a thread in {@code
 * write}.
 */
public interface ByteSink {
    /**
     * Writes all the given bytes. The caller may reuse the array once this method returns.
     *
     * @throws IOException if the peer has disconnected; the connection is then closed and all its
     *     calls are cancelled
     */
    void write(byte[] bytes, int offset, int length) throws IOException;

    /**
     * Closes the connection and unblocks its reader. May be called more than once and from any
     * thread, but never with a lock held.
     */
    void close();

    /**
     * Sends the end of the stream, and lets the reader continue until the peer closes its side.
     * Closing a socket on which input still arrives would reset it, and discard unsent output. The
     * default is {@link #close}.
     */
    default void closeOutput() {
        close();
    }
}
