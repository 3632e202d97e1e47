package io.quorate.engine.server.network;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.spi.transport.HttpConnection;
import io.quorate.spi.transport.HttpFallback;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.SocketTimeoutException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/** Tests that the transport gets its thread back although its stream cannot be aborted. */
final class StreamSocketTest {
    @Test
    void blockedReadTimesOut() {
        assertThrows(SocketTimeoutException.class, () -> serveBlockedStream(1, socket -> {}));
    }

    @Test
    void closeReturnsToTransportDuringBlockedRead() {
        assertDoesNotThrow(() -> serveBlockedStream(0, StreamSocket::close));
    }

    private static void serveBlockedStream(int timeoutMillis, Consumer<StreamSocket> duringRead)
            throws IOException {
        var socket = new AtomicReference<StreamSocket>();
        var end = new CompletableFuture<Integer>();
        var blocked =
                new InputStream() {
                    @Override
                    public int read() {
                        duringRead.accept(socket.get());
                        return end.join();
                    }
                };
        var server =
                new HttpFallback() {
                    @Override
                    public void serve(HttpConnection connection) throws IOException {
                        socket.set((StreamSocket) connection.rawSocket());
                        connection.rawSocket().setSoTimeout(timeoutMillis);
                        HttpFallback.super.serve(connection);
                    }

                    @Override
                    public void serve(InputStream in, OutputStream out) throws IOException {
                        in.transferTo(out);
                    }
                };
        try {
            StreamSocket.serve(blocked, OutputStream.nullOutputStream(), server, Thread::new);
        } finally {
            end.complete(-1);
        }
    }
}
