package io.quorate.api.http.server.helidon;

import io.helidon.common.buffers.DataReader;
import io.helidon.common.socket.HelidonSocket;
import io.helidon.webserver.CloseConnectionException;

import java.io.UncheckedIOException;

/** How Helidon's connections read a socket that they have not got from Helidon itself. */
public final class SocketReaders {
    private SocketReaders() {}

    public static DataReader of(HelidonSocket socket) {
        return DataReader.create(() -> readChunk(socket));
    }

    /**
     * The next bytes, or null at the end. A lost connection, or a handshake that fails, is no news
     * to Helidon in these words.
     */
    static byte[] readChunk(HelidonSocket socket) {
        try {
            return socket.get();
        } catch (UncheckedIOException e) {
            throw new CloseConnectionException("connection lost", e);
        }
    }
}
