package io.quorate.api.http.server.http1;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.server.helidon.SocketInputBuffer;
import io.quorate.api.http.server.helidon.SocketReaders;
import io.quorate.api.http.server.helidon.StreamSocket;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.InputStream;
import java.io.OutputStream;
import java.util.concurrent.Semaphore;

@Timeout(60)
final class DisconnectDetectorTest {
    private final Semaphore readsStarted = new Semaphore(0);
    private final Semaphore bytesSent = new Semaphore(0);

    @Test
    void backgroundReadThatOutlastsItsHandlerReceivesTheNextRequest() {
        var socket = new StreamSocket(new ClientInput(), OutputStream.nullOutputStream());
        var input = new SocketInputBuffer(socket, SocketReaders.of(socket), null);
        var detector = new DisconnectDetector(input);
        for (int request = 0; request < 3; request++) {
            detector.endRequest(
                    HttpRequestListener.discardingBody(readsStarted::acquireUninterruptibly));
            assertTrue(detector.isReading());
            bytesSent.release();
            assertTrue(detector.awaitRead());
            assertArrayEquals(new byte[] {'G'}, input.bytes());
            input.consume(1);
        }
    }

    private final class ClientInput extends InputStream {
        @Override
        public int read() {
            readsStarted.release();
            bytesSent.acquireUninterruptibly();
            return 'G';
        }

        @Override
        public int read(byte[] target, int offset, int length) {
            target[offset] = (byte) read();
            return 1;
        }
    }
}
