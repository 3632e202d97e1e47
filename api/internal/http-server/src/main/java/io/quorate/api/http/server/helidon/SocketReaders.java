package io.quorate.api.http.server.helidon;

import io.helidon.common.buffers.DataReader;
import io.helidon.common.socket.HelidonSocket;
import io.helidon.webserver.CloseConnectionException;

import org.jspecify.annotations.Nullable;

import java.io.UncheckedIOException;

/** Creates Helidon readers for sockets that Helidon did not create itself. */
public final class SocketReaders {
    private SocketReaders() {}

    public static DataReader of(HelidonSocket socket) {
        return DataReader.create(() -> readChunk(socket));
    }

    /**
     * Returns the next bytes, or null at end of stream. A lost connection or a failed handshake is
     * reported as {@link CloseConnectionException}, which Helidon treats as routine.
     */
    static byte @Nullable [] readChunk(HelidonSocket socket) {
        try {
            return socket.get();
        } catch (UncheckedIOException e) {
            throw new CloseConnectionException("connection lost", e);
        }
    }
}
